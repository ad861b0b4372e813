// Adds a quarantine to a job that has already run without one (E19, docs/design/0042-getting-unstuck.md). Pure.
#pragma once
#include "engine/graph.h"

namespace rs {
// Appends the quarantine's sink as the last task, and a channel to it as the last output of every task that is not a
// sink. All existing task ids, channel ids and output indexes stay valid, and so do the tasks' logs.
void add_quarantine(SinkSpecPhysical sink, Graph* graph);

// The planner puts a quarantine before the sinks of the result, so only an added one is the last task.
inline bool has_added_quarantine(const Graph& graph) {
  return graph.tasks.back().sink && graph.tasks.back().sink->refused;
}
inline bool is_added_quarantine(const Graph& graph, TaskId task) {
  return task.value + 1 == graph.tasks.size() && has_added_quarantine(graph);
}

// The last sink of the job's result.
const TaskSpec& result_sink(const Graph& graph);
}  // namespace rs
