// Builds the report of a process from the job's graph and the counters of its tasks. Task processes use it, and so does
// a job that runs in one process.
#pragma once
#include <cstdint>

#include "control/process_report.h"
#include "control/submitted_job.h"

namespace rs {
// Returns the parts of a report that follow from the plan: stage, number, operation and outputs. A task and its sink
// count as one task. Of `job` it reads only `id`, `graph` and `processes`.
ProcessReport describe_process(const SubmittedJob& job, ProcessId process);

// Adds the counters of one task to a result of describe_process(). Call it for each task of the process, in order.
void add_counters(TaskId task, const TaskCounters& counters, int64_t now_ns, int64_t wall_ns, ProcessReport* report);
// The same for a further member of the circuit whose task was added last. That task has counted the commits.
void add_member_counters(TaskId task, const TaskCounters& counters, int64_t now_ns, ProcessReport* report);
// Call it after all counters. In a job that isolates failures, one process runs several stages of the plan. This adds
// the outputs that leave the process from its later tasks.
void add_later_outputs(const SubmittedJob& job, ProcessReport* report);
}  // namespace rs
