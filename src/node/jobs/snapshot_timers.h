// Runs `rainstorm snapshot` for the jobs that have a schedule and whose pacer is on this node. Snapshots are due at the
// multiples of their interval since 1970, so a task that moves keeps the rhythm. Belongs to the node's loop.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "control/known_jobs.h"
#include "control/submitted_job.h"
#include "io/child.h"

namespace rs {
class SnapshotTimers {
 public:
  struct Options {
    Uuid node;
    std::string own_path, cluster, name, connections;  // See JobHostOptions.
  };
  SnapshotTimers(Options options, io::Children* children) : options_(std::move(options)), children_(*children) {}

  void add(const SubmittedJob& job, int64_t wall_ns);  // Its pacer starts here.
  void step(const KnownJobs& jobs, int64_t wall_ns);   // Call it at least once a second.

 private:
  struct Timer {
    SnapshotSchedule schedule;
    int64_t period = 0;  // The number of the last interval for which a snapshot was begun or was not due.
    std::unique_ptr<io::Child> child = nullptr;
  };
  void start(const std::string& job, Timer* timer);

  const Options options_;
  io::Children& children_;
  std::map<std::string, Timer> timers_;
};
}  // namespace rs
