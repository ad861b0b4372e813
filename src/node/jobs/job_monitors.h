// The monitors of all jobs, while this node leads. Those of the jobs that ended last are kept, so that people can still
// look at them.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "control/leader.h"
#include "node/jobs/job_monitor.h"

namespace rs {
constexpr size_t kMaxEndedMonitors = 20;

class JobMonitors {
 public:
  // Observes each job once a second, and with every piece of news while its layout changes or when it has ended.
  // Returns when it is due next.
  int64_t step(const KnownJobs& jobs, const Leader& leader, int64_t now_ns, int64_t wall_ns, bool has_news);
  void note_decision(const std::string& job, RescaleEvent decision);
  const JobMonitor* find(const std::string& job) const;  // Null if the job has not run while this node has led.

 private:
  struct Entry {
    JobMonitor monitor;
    bool ended = false;
  };
  std::map<std::string, Entry> entries_;
  std::deque<std::string> ended_;  // The jobs of the entries that have ended, oldest first.
  int64_t due_ns_ = 0;
};
}  // namespace rs
