// Compiles the stages that work on rows into programs, and says where those run (docs/design/0045-rows.md).
#pragma once
#include "base/status.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
// Sets the operators of the nodes that work on rows, the layout of the sink, and the columns, keys and times of all
// edges. A stage on plain lines gets no verb here. With `no_chain`, no two stages share a program.
Status bind_rows(const JobSpec& job, bool no_chain, LogicalPlan* plan);
}  // namespace rs
