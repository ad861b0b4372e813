// Sends rows that a sink has rejected (E21) to that sink again, as a job that has a state and no stages.
#pragma once
#include <cstddef>

#include "engine/errors/quarantine_row.h"
#include "plan/job.h"

namespace rs {
// The rows of one such job have at most this size, unless there is only one. They then form one split, and therefore
// one epoch, which the sink commits whole or not at all.
constexpr size_t kSinkReplayBytes = kSplitBytes / 2;

// Returns a job that reads rows like `row` from standard input and gives them the same key as before. Errors:
// kReplayRefused.
StatusOr<JobSpec> sink_replay_job(const SinkSpec& sink, const QuarantineRow& row);
bool can_share_replay(const QuarantineRow& a, const QuarantineRow& b);  // True if both need the same job.

// True if the row was rejected because the table takes its key for another. A new job may not notice that.
bool may_replace_other_key(const QuarantineRow& row);

// True for a row of a changing result, which a later change of its key may have overtaken.
bool is_rejected_upsert(const QuarantineRow& row);
// True if a job writes endless rows to a table, and no window or `dedup` makes their keys unique. Any row with a key
// may then have been overtaken too.
bool repeats_keys(const JobSpec& job);
bool has_sink_key(const QuarantineRow& row);          // Also true for each upsert.
bool is_rejected_deletion(const QuarantineRow& row);  // No replay may write such a row.

// True if such a job has failed on one of its rows, which proves that it has committed none.
bool failed_on_row(const Status& failure);
}  // namespace rs
