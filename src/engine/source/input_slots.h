// Lets an update add, drop and reorder the inputs of a job. The logs of the sources know an input by its slot, which
// never changes. When all kMaxInputs slots have been used, that of a dropped input is given to a new one
// (docs/internals/design/updates.md#jobs-with-weights-or-views).
//
// From then on, Graph::input_slots has the SlotUse of each slot after the slots of the inputs. Only the functions of
// this header know that layout.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "engine/graph.h"

namespace rs {

struct SlotUse {
  uint32_t generation = 0;  // It grows whenever a new input gets the slot.
  // The input's place among those that share a replication slot. Without a SlotUse, they are in the order of their
  // slots.
  uint32_t place = 0;
};

inline uint32_t slot_of_input(const Graph& graph, size_t input) {
  return graph.input_slots.empty() ? static_cast<uint32_t>(input) : graph.input_slots.at(input);
}
inline uint32_t slot_count(const Graph& graph) {
  return static_cast<uint32_t>(graph.inputs() + graph.dropped_inputs.size());
}

std::span<const uint32_t> slots_of_inputs(const Graph& graph);  // It is empty until an update changes the inputs.

std::vector<SlotUse> slot_uses(const Graph& graph);  // By slot. It is empty until a slot has been reused.
// REQUIRES: `uses` is empty, or it has kMaxInputs entries and the inputs have their slots.
void set_slot_uses(std::span<const SlotUse> uses, Graph* graph);
uint32_t generation_of_slot(const Graph& graph, size_t slot);

// Returns the slots of the inputs that an update adds or replays.
std::set<uint32_t> new_slots(const Graph& before, const Graph& after);

// Returns the graph that the tasks run. The number of each input is its slot, and the dropped inputs fill the gaps.
// Graph::input_slots stays as it was.
Graph in_slot_order(Graph graph);

}  // namespace rs
