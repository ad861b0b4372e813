// Tells which node has the views of a job, and removes the files of those that this node no longer has (V2). Belongs to
// the node's loop.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "control/known_jobs.h"
#include "node/jobs/job_files.h"

namespace rs {
struct ViewPlace {
  std::string job;  // Its id.
  Uuid node;
};

class ViewPlaces {
 public:
  // Removes all that `folder` holds. REQUIRES: the node has not started a task yet.
  ViewPlaces(const Uuid& self, std::string folder, const KnownJobs* jobs, const files::Deps* files,
             io::Directory* directory);

  // Returns nothing while the job's plan is being read. Errors: kNoJob, kNoView, kViewsAway.
  std::optional<StatusOr<ViewPlace>> find(const std::string& id_or_name);
  std::string directory(const std::string& job) const { return folder_ + "/" + job; }
  const std::set<std::string>& jobs_here() const { return jobs_here_; }  // Their directories existed a moment ago.
  void step();

 private:
  struct Plan {
    Uuid spec = {};
    std::unique_ptr<WholeFile> reading = nullptr;
    std::optional<StatusOr<std::optional<size_t>>> process = {};  // The one that keeps the views, if any does.
  };
  bool may_be_here(const std::string& job);

  const Uuid self_;
  const std::string folder_;
  const KnownJobs& jobs_;
  const files::Deps& files_;
  io::Directory& directory_;
  std::map<std::string, Plan> plans_;
  std::set<std::string> jobs_here_;
  io::Revision swept_at_;
  int64_t sweep_ns_ = 0;
};
}  // namespace rs
