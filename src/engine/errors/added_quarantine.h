// Adds a quarantine, or the channels from the sinks to it, to a job that may already have run without them (E19, E21,
// docs/internals/design/programs.md#resuming-past-bad-or-missing-input). Pure.
#pragma once
#include "engine/graph.h"

namespace rs {
// Appends the quarantine's sink as the last task, and a channel to it as the last output of every task that is not a
// sink. All existing task ids, channel ids and output indexes stay valid, and so do the tasks' logs.
void add_quarantine(SinkSpecPhysical sink, Graph* graph);

// Gives each sink that rejects rows a channel to the quarantine, after that task's other channels. Returns false and
// changes nothing if there is no such sink, if the channels exist, or if the job does not quarantine bad lines.
bool quarantine_rejected_rows(Graph* graph);
bool quarantines_rejected_rows(const Graph& graph);

// The planner puts a quarantine before the sinks of the result, so only an added one is the last task.
inline bool has_added_quarantine(const Graph& graph) { return is_quarantine(graph.tasks.back()); }
inline bool is_added_quarantine(const Graph& graph, TaskId task) {
  return task.value + 1 == graph.tasks.size() && has_added_quarantine(graph);
}

}  // namespace rs
