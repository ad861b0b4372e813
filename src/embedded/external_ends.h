// The source and the sink of a `rainstorm run` that lie in other systems: what they resolve to when the job first
// starts, and the end of the sink's writer. The threads of each function have ended when it returns, unless a signal
// has interrupted it (kCancelled), so a guardian can still be forked.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "connectors/external/resolve.h"
#include "io/clock.h"
#include "plan/sample/external_table.h"

namespace rs {
struct StateJob;

class ExternalEnds {
 public:
  // `name` is that of the job or its state. `only_checks` is for `check --connect`, which tries more than a start does.
  ExternalEnds(std::string name, bool only_checks, io::Clock* clock, io::Random* random);

  void continue_job(const Uuid& id) { job_.id = id; }                 // See ExternalEnd::job.
  StatusOr<ExternalTable> resolve(const JobSpec& job, size_t input);  // Each source is asked only once.
  Status check_source(const JobSpec& job, size_t input);              // Also tests what the job will need later.
  StatusOr<ExternalTable> resolve(const SourceSpec& only_source) { return resolve({.source = only_source}, 0); }
  // With `only_checks`, nothing is created.
  StatusOr<std::string> resolve_sink(const JobSpec& job, uint32_t branch,
                                     bool only_checks);  // REQUIRES: the job's tables have been recognized.

 private:
  io::Random& random_;
  ExternalJob job_;
  std::map<size_t, ExternalTable> inputs_;
};

ExternalAccess own_access(io::CallThreads* threads);  // With the user's own connections.
// From now on, every lookup of those connections fails with `why`. REQUIRES: the process has only one thread.
void forbid_connections(Status why);

// For TableServers::database, with those connections.
StatusOr<std::string> read_database_rows(const SourceSpec& source, size_t most_bytes);

// Removes what the server keeps for the sink of a job that will never write again. `sink_config` is that of any sink.
// A failure goes to `warn`, which may be null.
void end_external_sink(const std::string& sink_config, const std::function<void(const std::string&)>& warn);
// The same for the sources of a job that will never read again, such as their replication slots.
void end_external_sources(const StateJob& job, const std::function<void(const std::string&)>& warn);
}  // namespace rs
