// Binds the verbs on tables as the releases before 0.3.0 did. It serves only jobs that those releases have started, and
// clusters that still have their nodes. Replays compare its output, so it must never change.
#pragma once
#include "base/status.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
// Takes the place of bind_rows(), and refuses what those releases lack. The edges get no columns or keys.
Status bind_released_tables(const JobSpec& job, LogicalPlan* plan);
}  // namespace rs
