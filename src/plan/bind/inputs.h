// The inputs of a job with joins, and the order in which rows pass through its stages.
#pragma once
#include <cstddef>
#include <cstdint>

#include "base/status.h"
#include "plan/job.h"

namespace rs {
// The index of the stage that gets the rows of this one, or the number of stages if the sink does.
size_t next_stage(const JobSpec& job, size_t index);

// One input as a job of its own, for recognizing its table: its source and its stages, and the job's sink.
JobSpec input_job(const JobSpec& job, size_t input);

// Sets the table of each source from its options, in which the submitter has written what it recognized.
Status read_table_options(JobSpec* job);

// Refuses a job that reads standard input twice, or that would read its own output.
Status check_inputs(const JobSpec& job);
}  // namespace rs
