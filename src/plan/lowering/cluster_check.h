// Whether a cluster could run a job, as far as its words tell: asked before its inputs are sent there.
#pragma once
#include "base/status.h"
#include "plan/job.h"
#include "plan/plan.h"

namespace rs {
// Plans the job with a stand-in for its input, so only the errors, the notes and the result of the plan are meaningful.
StatusOr<JobPlan> check_cluster_job(JobSpec job, bool classic, bool emit_changes, uint32_t tasks = 1);

// The first line of a csv: sink, or nothing for another sink. Errors: those of bind_job().
StatusOr<std::string> sink_header(const JobSpec& job, uint32_t branch = 0);
}  // namespace rs
