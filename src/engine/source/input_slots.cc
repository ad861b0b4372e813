#include "engine/source/input_slots.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {

constexpr size_t kSlotUseNumbers = 2 * kMaxInputs;

std::span<const uint32_t> slot_use_numbers(const Graph& graph) {
  return std::span(graph.input_slots).last(graph.input_slots.size() > kSlotUseNumbers ? kSlotUseNumbers : 0);
}

void move_chains(const Graph& graph, TaskSpec* task) {
  std::vector<std::vector<OperatorSpecPtr>> chains(slot_count(graph));
  for (size_t input = 0; input < graph.inputs(); ++input)
    chains[graph.input_slots[input]] = std::move(chain_of(*task, input));
  task->chain = std::move(chains[0]);
  task->joined_chains.assign(chains.begin() + 1, chains.end());
  for (Fork& fork : task->forks) fork.input = graph.input_slots[fork.input];
  for (OutputSpec& output : task->outputs)
    if (!output.refused) output.input = graph.input_slots[output.input];
}

}  // namespace

std::span<const uint32_t> slots_of_inputs(const Graph& graph) {
  return std::span(graph.input_slots).first(graph.input_slots.size() - slot_use_numbers(graph).size());
}

std::vector<SlotUse> slot_uses(const Graph& graph) {
  const std::span<const uint32_t> numbers = slot_use_numbers(graph);
  std::vector<SlotUse> uses;
  for (size_t i = 0; i < numbers.size(); i += 2) uses.push_back({numbers[i], numbers[i + 1]});
  return uses;
}

void set_slot_uses(std::span<const SlotUse> uses, Graph* graph) {
  RS_CHECK(uses.empty() || (uses.size() == kMaxInputs && !graph->input_slots.empty()), "all slots have been used");
  graph->input_slots.resize(slots_of_inputs(*graph).size());
  for (const SlotUse& use : uses) graph->input_slots.insert(graph->input_slots.end(), {use.generation, use.place});
}

uint32_t generation_of_slot(const Graph& graph, size_t slot) {
  const std::span<const uint32_t> numbers = slot_use_numbers(graph);
  return numbers.empty() ? 0 : numbers[2 * slot];
}

std::set<uint32_t> new_slots(const Graph& before, const Graph& after) {
  std::set<uint32_t> slots;
  for (size_t input = 0; input < after.inputs(); ++input) slots.insert(slot_of_input(after, input));
  for (size_t input = 0; input < before.inputs(); ++input) slots.erase(slot_of_input(before, input));
  return slots;
}

Graph in_slot_order(Graph graph) {
  if (graph.input_slots.empty()) return graph;
  for (const TaskId source : graph.sources) move_chains(graph, &graph.tasks[source.value]);
  graph.joined.insert(graph.joined.begin(), {graph.source, graph.files, graph.find_logs});
  const std::span<const uint32_t> slots = slots_of_inputs(graph);
  std::vector<JoinedInput> inputs;
  for (auto dropped = graph.dropped_inputs.begin();
       inputs.size() < graph.joined.size() + graph.dropped_inputs.size();) {
    const auto input = std::ranges::find(slots, inputs.size());
    const bool is_dropped = input == slots.end();
    inputs.push_back(is_dropped ? *dropped++ : graph.joined[static_cast<size_t>(input - slots.begin())]);
    inputs.back().source.is_dropped = is_dropped;
  }
  graph.source = std::move(inputs[0].source);
  graph.files = std::move(inputs[0].files);
  graph.find_logs = std::move(inputs[0].find_logs);
  graph.joined.assign(inputs.begin() + 1, inputs.end());
  graph.dropped_inputs.clear();
  return graph;
}

}  // namespace rs
