// The command samples the tables of a job. These functions check that the job will read what it has seen.
#pragma once
#include "base/status.h"
#include "plan/job.h"

namespace rs {
// The error for a request that was compiled or sampled by later rules than its job has.
Status prepared_for_later_rules();
Status check_sampled_by_rules(const JobSpec& job);

// An Avro source keeps the reader's schema of its first start, so a field that has been renamed since keeps its old
// name. If the new sample has both lost and gained columns, *job keeps those of `old`, which is a stored definition.
// Fails with kUpdateRefused if it begins to use one of the gained ones.
Status keep_reader_columns(const JobSpec& old, JobSpec* job);
}  // namespace rs
