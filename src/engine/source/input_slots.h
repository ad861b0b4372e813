// Lets an update add, drop and reorder the inputs of a job. The logs of the sources know an input by its slot, which
// never changes. When all kMaxInputs slots have been used, that of a dropped input is given to a new one
// (docs/internals/design/updates.md#jobs-with-weights-or-views).
#pragma once

#include <cstdint>
#include <set>

#include "engine/graph.h"

namespace rs {

inline uint32_t slot_of_input(const Graph& graph, size_t input) {
  return graph.input_slots.empty() ? static_cast<uint32_t>(input) : graph.input_slots.at(input);
}
inline uint32_t slot_count(const Graph& graph) {
  return static_cast<uint32_t>(graph.inputs() + graph.dropped_inputs.size());
}
inline uint32_t generation_of_slot(const Graph& graph, size_t slot) {
  return graph.slot_uses.empty() ? 0 : graph.slot_uses[slot].generation;
}

// Returns the slots of the inputs that an update adds or replays.
std::set<uint32_t> new_slots(const Graph& before, const Graph& after);

// Returns the graph that the tasks run. The number of each input is its slot, and the dropped inputs fill the gaps.
// Graph::input_slots stays as it was.
Graph in_slot_order(Graph graph);

}  // namespace rs
