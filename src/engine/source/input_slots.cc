#include "engine/source/input_slots.h"

#include <algorithm>
#include <utility>

namespace rs {
namespace {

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
  const std::vector<uint32_t>& slots = graph.input_slots;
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
