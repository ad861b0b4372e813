#include "control/job_life.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr uint64_t kLongestKeepStateMs = uint64_t{100} * 365 * 24 * 3600 * 1000;  // Keeps the deadline in range.
constexpr int64_t kRemovedWallNs = -1;  // As an end time, it is long enough ago for the record to be deleted.
}  // namespace

void keep_state(const JobRecord& running, bool older_nodes, JobRecord* ended) {
  RS_CHECK(!has_ended(running.state) && !running.kept, "the job was running until now");
  RS_CHECK(ended->state == JobState::kFailed || ended->state == JobState::kCanceled, "a finished job is final");
  if (older_nodes && !needs_current_release(running)) return;
  const uint64_t ms = running.keep_state_ms == 0
                          ? (has_written_tables(running) ? kLongestKeepStateMs : kDefaultKeepStateMs)
                          : std::min(running.keep_state_ms, kLongestKeepStateMs);
  ended->kept = KeptState{.until_wall_ns = ended->ended_wall_ns + static_cast<int64_t>(ms) * kMillisecond,
                          .draining = running.state == JobState::kDraining,
                          .former_tuples_out = running.totals.tuples_out};
}

void resume_job(JobRecord* record, const std::optional<AmendedPlan>& amended, const std::vector<Uuid>& usable,
                ProcessCounts running) {
  RS_CHECK(is_resumable(*record) || !has_ended(record->state), "only a job that has its state resumes");
  if (const std::optional<KeptState> kept = std::exchange(record->kept, std::nullopt)) {
    record->state = kept->draining && !broken(Variant::kResumeForgetsDrain) ? JobState::kDraining : JobState::kRunning;
    record->totals = {record->former_tuples_in, kept->former_tuples_out, record->former_bytes_in,
                      record->totals.duplicates_rejected};
    record->minted = fence_incarnation(*record).value;
    ++record->former_processes;  // The fence is not a restart.
  }
  record->reason.clear();
  if (stops_for_snapshot(*record)) record->next.reset();
  const size_t before = std::exchange(record->processes, {}).size();
  record->former_processes += before;
  if (amended) {
    RS_CHECK(amended->spec != Uuid() && amended->processes > 0, "a plan is stored before a record names it");
    record->spec = amended->spec;
    record->first_spec_amended |= record->layout == 1;
    record->next.reset();
  }
  assign_processes(record, amended ? amended->processes : before, usable, std::move(running));
}

void remove_job(JobRecord* record) {
  RS_CHECK(has_ended(record->state), "a job is stopped before it is removed");
  record->kept.reset();
  record->ended_wall_ns = kRemovedWallNs;
}

bool is_removed(const JobRecord& record) { return has_ended(record.state) && record.ended_wall_ns == kRemovedWallNs; }
}  // namespace rs
