// The states of releases before 0.5.0 have no definition (plan/stored/stored_plan.h), so their line is parsed again.
#pragma once
#include "base/status.h"
#include "embedded/state_record.h"
#include "plan/job.h"

namespace rs {
inline StatusOr<JobSpec> parse_recorded_line(const StateJob& record) { return parse_job(record.line); }
}  // namespace rs
