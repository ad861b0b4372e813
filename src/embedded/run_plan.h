// Describes a planned job for `--plan`.
#pragma once
#include "embedded/run.h"
#include "embedded/run_inputs.h"
#include "embedded/run_site.h"
#include "plan/plan.h"

namespace rs {
Plan plan_for_people(const RunOptions& options, const RunSite& site, const RunInputs& inputs, const JobPlan& planned);
}  // namespace rs
