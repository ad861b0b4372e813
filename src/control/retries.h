// When a process that failed through its own fault is tried again, and when its job gives up (L3). Pure. Everything
// that has to outlive a leader is in the job's record; a new leader only restarts the current pause.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.h"
#include "control/job_record.h"
#include "control/process_report.h"

namespace rs {
constexpr uint32_t kMostFailures = 4;  // Attempts without progress, if the failure is not retried for a time.
constexpr int64_t kLongestRetryPauseNs = 5 * kSecond;
constexpr int64_t kIdleRecoveryNs = 10 * kSecond;

// For how long transient failures are retried; UINT64_MAX means without limit. nullopt: kMostFailures applies.
std::optional<uint64_t> retry_limit_ms(const JobRecord& record);

struct Retry {
  Assignment counted;     // The process's assignment with this failure counted.
  bool gives_up = false;  // The job fails.
  bool waits = false;     // The job is shown as WAITING until the process recovers.
  int64_t pause_ns = 0;   // From the exit to the next attempt.
};
// REQUIRES: `report` is the exit of `process` through its own fault.
Retry retry_after(const JobRecord& record, const Assignment& process, const ProcessReport& report, int64_t wall_ns);

// True if a process that had failed has since committed an epoch, or has been running for kIdleRecoveryNs with nothing
// to do. `running_ns` is how long its report has had its present state.
bool has_recovered(const JobRecord& record, const std::vector<const ProcessReport*>& reports, size_t process,
                   int64_t running_ns);
}  // namespace rs
