// The plans of releases before 0.5.0 have no definition (plan/stored/stored_plan.h), so their text is parsed again.
#pragma once
#include "base/status.h"
#include "control/submitted_job.h"
#include "plan/job.h"

namespace rs {
StatusOr<JobSpec> parse_definition(const SubmittedJob& job);  // Errors: kUpdateRefused.
// A stage that the graph runs as a program stays one, although this version has a verb of that name.
void keep_stored_programs(const Graph& graph, JobSpec* job);
}  // namespace rs
