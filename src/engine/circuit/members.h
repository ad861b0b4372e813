// The members of the circuits of a graph, and the one task that stands for each circuit in the protocol (R10).
#pragma once
#include <algorithm>
#include <vector>

#include "engine/graph.h"

namespace rs {
inline bool has_circuit(const Graph& graph) {
  return std::ranges::any_of(graph.tasks, [](const TaskSpec& task) { return task.circuit.has_value(); });
}

// Returns the tasks whose work `task` does, in the order of their ids. Outside a circuit that is only itself.
std::vector<TaskId> members_of(const Graph& graph, TaskId task);
std::vector<TaskId> running_tasks(const Graph& graph);  // All but those whose work another one does.

// Returns the channel with the ends between which its messages travel. They are equal for one within a circuit.
inline ChannelSpec running_ends(const Graph& graph, ChannelId channel) {
  const ChannelSpec& spec = graph.channels[channel.value];
  return {running_task(graph, spec.from), running_task(graph, spec.to)};
}

// Returns the task that runs a circuit, with the channels that enter or leave the circuit, and without any chain. Its
// outputs are in the order of their channels, so those of a quarantine that is added later come last (E19).
TaskSpec task_of_circuit(const Graph& graph, TaskId task);

// True if each member is alone in its group and needs no event time, and no path leaves a circuit and enters it again.
// REQUIRES: the channels of the graph are sound.
bool are_circuits_sound(const Graph& graph);
}  // namespace rs
