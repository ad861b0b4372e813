// Lets an update add, drop and reorder the inputs of a job. The logs of the sources know an input by its slot, which
// never changes and is never given to another input (docs/internals/design/updates.md#jobs-with-weights-or-views).
#pragma once

#include <cstdint>

#include "engine/graph.h"

namespace rs {

inline uint32_t slot_of_input(const Graph& graph, size_t input) {
  return graph.input_slots.empty() ? static_cast<uint32_t>(input) : graph.input_slots.at(input);
}
inline uint32_t slot_count(const Graph& graph) {
  return static_cast<uint32_t>(graph.inputs() + graph.dropped_inputs.size());
}

// Returns the graph that the tasks run. The number of each input is its slot, and the dropped inputs fill the gaps.
// Graph::input_slots stays as it was.
Graph in_slot_order(Graph graph);

}  // namespace rs
