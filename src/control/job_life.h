// What happens to a job's record after the job has ended: its state is kept, it is resumed, or it is discarded (rule
// L9, docs/internals/design/cluster.md#resuming-a-job). Pure: the caller writes each result with one compare-and-swap.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "control/job_record.h"
#include "control/placement.h"

namespace rs {
constexpr uint64_t kDefaultKeepStateMs = uint64_t{7} * 24 * 3600 * 1000;

// Makes the job resumable that has just failed or was stopped. `running` is its record before that. With `older_nodes`
// in the cluster, a job that they can read ends for good instead, because they have to see its end.
void keep_state(const JobRecord& running, bool older_nodes, JobRecord* ended);

// The record decides, not the clock: a job can be resumed until the leader has discarded its state.
inline bool is_resumable(const JobRecord& record) { return record.kept.has_value(); }
// True while a process has failed and has not made progress since. The job is shown as WAITING.
inline bool is_retrying(const JobRecord& record) { return !has_ended(record.state) && !record.reason.empty(); }
// True for a finite job that was drained before the end of its input.
inline bool is_partial(const JobRecord& record) {
  return record.state == JobState::kFinished && !record.reason.empty();
}

// Fences the sinks of a job that has ended. No process ever gets this incarnation.
inline Incarnation fence_incarnation(const JobRecord& record) { return Incarnation(record.minted + 1); }

struct AmendedPlan {  // Replaces the plan of the current layout, whose logs stay.
  Uuid spec;
  uint32_t processes = 0;
};
// Restarts every process with a new incarnation and no failures. A job that ended while draining drains again. An
// amended plan cancels a pending layout change, which was planned without the amendment. `running` counts the processes
// of all other jobs. REQUIRES: it has not ended or is_resumable(), and `usable` is not empty.
void resume_job(JobRecord* record, const std::optional<AmendedPlan>& amended, const std::vector<Uuid>& usable,
                ProcessCounts running);

// Hides an ended job, and makes its state and its record due for deletion by a leader of any release.
void remove_job(JobRecord* record);
bool is_removed(const JobRecord& record);
}  // namespace rs
