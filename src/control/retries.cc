#include "control/retries.h"

#include <algorithm>

#include "base/check.h"
#include "engine/task/lost_commits.h"

namespace rs {
namespace {
constexpr uint64_t kNoRetryLimit = UINT64_MAX;

// The first retry is immediate. The pauses after it are 0.2 s, 0.4 s, 0.8 s and so on.
int64_t retry_pause_ns(uint32_t failures) {
  RS_CHECK(failures > 0, "a pause follows a failure");
  if (failures == 1) return 0;
  return std::min(kLongestRetryPauseNs, (100 * kMillisecond) << std::min(failures - 1, 10U));
}
}  // namespace

std::optional<uint64_t> retry_limit_ms(const JobRecord& record) {
  if (record.retry_for_ms) return record.retry_for_ms;
  return record.endless ? std::optional(kNoRetryLimit) : std::nullopt;
}

Retry retry_after(const JobRecord& record, const Assignment& process, const ProcessReport& report, int64_t wall_ns) {
  RS_CHECK(report.state == ProcessReport::State::kExited && report.own_failure, "lost nodes and kills do not count");
  Retry retry{.counted = process};
  Assignment& counted = retry.counted;
  // A source that is stuck at its input still closes empty epochs for the timers of operators.
  const bool stuck = report.failure_kind == FailureKind::kEveryLine ||
                     (report.failure_kind == FailureKind::kPermanent && report.stage == 0);
  const bool progressed = report.epoch > process.epoch && !stuck;
  counted.failures = progressed ? 1 : process.failures + 1;
  counted.epoch = std::max(process.epoch, report.epoch);
  const std::optional<uint64_t> limit_ms = retry_limit_ms(record);
  if (!limit_ms || report.failure_kind != FailureKind::kTransient) {
    retry.gives_up = counted.failures >= kMostFailures || report.failure.starts_with(kLostCommits);
    return retry;
  }
  retry.waits = true;
  retry.pause_ns = retry_pause_ns(counted.failures);
  if (*limit_ms == kNoRetryLimit) return retry;  // Without a time, older nodes can still read the record.
  if (counted.failures == 1 || counted.failing_since_wall_ns == 0) counted.failing_since_wall_ns = wall_ns;
  const int64_t failing_ms = std::max<int64_t>(0, wall_ns - counted.failing_since_wall_ns) / kMillisecond;
  retry.gives_up = static_cast<uint64_t>(failing_ms) >= *limit_ms;
  return retry;
}

bool has_recovered(const JobRecord& record, const std::vector<const ProcessReport*>& reports, size_t process,
                   int64_t running_ns) {
  RS_CHECK(process < reports.size() && reports.size() == record.processes.size(), "each process has a report or none");
  const ProcessReport* own = reports[process];
  if (own != nullptr && own->state == ProcessReport::State::kFinished) return true;
  if (own == nullptr || own->state != ProcessReport::State::kRunning) return false;
  if (own->epoch > record.processes[process].epoch) return true;
  const auto has_no_work_for_it = [own](const ProcessReport* other) {
    return other != nullptr && other->epoch <= own->epoch && other->lag_bytes == 0;
  };
  return record.endless && running_ns >= kIdleRecoveryNs && std::ranges::all_of(reports, has_no_work_for_it);
}
}  // namespace rs
