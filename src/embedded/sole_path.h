// Finds out whether the results of a job depend on its input only through one task.
#pragma once
#include "engine/graph.h"

namespace rs {
// True if every path from a source to a sink other than the quarantine leads through this task.
bool is_on_every_path(const Graph& graph, TaskId task);
}  // namespace rs
