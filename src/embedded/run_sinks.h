// Keeps the sinks of a `rainstorm run` in its record: their ids, what their connectors have resolved, and their logs.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "embedded/cluster_ends.h"
#include "embedded/run_site.h"
#include "embedded/state_record.h"
#include "plan/plan.h"

namespace rs {
class RunSinks {
 public:
  // All arguments must outlive this.
  RunSinks(const RunOptions& options, const RunSite& site, ClusterEnds* cluster, io::Random* random, StateJob* record)
      : options_(options), site_(site), cluster_(*cluster), random_(*random), record_(*record) {}

  std::vector<RunSite::Output> added_branches() const;  // Those of the site's job that the record lacks.
  // Creates the remote outputs of those branches, and gives each an id. `job` is the site's, with its tables.
  Status resolve_branches(const JobSpec& job);
  Status resolve_last(const JobSpec& job);
  std::map<uint32_t, ResolvedSink> resolved(const JobSpec& job) const;  // For PlanOptions::sinks.

  // Writes the sinks and the plan into the record, and returns the sinks that it no longer has. `graph` is planned from
  // the site's job, and record->layout is its layout.
  std::vector<StateSink> record_plan(Graph graph);
  // Puts the definition of the site's job beside the record's plan, which stays as it is.
  void record_definition();

 private:
  std::shared_ptr<const JobSpec> definition() const;
  const StateSink* find(const std::string& identity) const;
  std::string identity_of(const JobSpec& job, uint32_t branch) const;

  const RunOptions& options_;
  const RunSite& site_;
  ClusterEnds& cluster_;
  io::Random& random_;
  StateJob& record_;
  std::vector<StateSink> added_;  // They are resolved, and not yet in the record.
};
}  // namespace rs
