// Adds the one task that keeps all views of a job, so that they change together.
#pragma once
#include <vector>

#include "plan/lowering/finish_segment.h"

namespace rs {
// The rows of the view: sinks then go to that task, and the sinks follow it. Other sinks stay as they are.
void add_views_task(std::vector<PlannedSink>* sinks, Graph* graph);
}  // namespace rs
