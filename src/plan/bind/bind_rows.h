// Compiles the stages that work on rows into programs, and says where those run
// (docs/internals/design/rows.md#row-programs).
#pragma once
#include "base/status.h"
#include "plan/bind/bind.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
// Sets the operators of the nodes that work on rows, the layout of the sink, and the columns, keys and times of all
// edges. A stage on plain lines gets no verb here.
Status bind_rows(const JobSpec& job, const BindOptions& options, LogicalPlan* plan);
}  // namespace rs
