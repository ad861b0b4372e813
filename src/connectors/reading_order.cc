#include "connectors/reading_order.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"
#include "connectors/capture/planned_settings.h"

namespace rs {
namespace {
using Inputs = std::vector<size_t>;  // In the order of reading, without repeats.

void append_inputs(const Inputs& more, Inputs* inputs) {
  for (const size_t input : more)
    if (std::ranges::count(*inputs, input) == 0) inputs->push_back(input);
}

// `of_tasks` has the inputs of the senders.
Inputs inputs_behind(std::span<const ChannelId> channels, const Graph& graph, const std::vector<Inputs>& of_tasks) {
  Inputs inputs;
  for (const ChannelId channel : channels) {
    const size_t from = graph.channels[channel.value].from.value;
    RS_CHECK(from < of_tasks.size(), "a channel begins at a task of the graph");
    for (const OutputSpec& output : graph.tasks[from].outputs) {
      if (output.refused || std::ranges::count(output.channels, channel) == 0) continue;
      append_inputs(graph.tasks[from].kind == TaskKind::kSource ? Inputs{output.input} : of_tasks[from], &inputs);
    }
  }
  return inputs;
}
}  // namespace

std::vector<uint64_t> ranks_of_inputs(const Graph& graph, const std::vector<uint64_t>& sizes) {
  RS_CHECK(sizes.size() == graph.inputs(), "each input has a size");
  if (std::ranges::none_of(graph.tasks, &TaskSpec::stores_right)) return {};
  const auto largest = [&sizes](const Inputs& inputs) {
    uint64_t most = 0;
    for (const size_t input : inputs) most = std::max(most, sizes[input]);
    return most;
  };
  std::vector<Inputs> of_tasks(graph.tasks.size());
  Inputs order;
  for (size_t index = 0; index < graph.tasks.size(); ++index) {  // A task comes after its senders.
    const TaskSpec& task = graph.tasks[index];
    Inputs first = inputs_behind(std::span(task.in).first(task.right_from), graph, of_tasks),
           second = inputs_behind(std::span(task.in).subspan(task.right_from), graph, of_tasks);
    if (task.stores_right || largest(second) < largest(first)) std::swap(first, second);
    append_inputs(second, &first);
    of_tasks[index] = std::move(first);
    if (task.sink) append_inputs(of_tasks[index], &order);
  }
  std::vector<uint64_t> ranks;
  for (size_t input = 0; input < sizes.size(); ++input)
    ranks.push_back(static_cast<uint64_t>(std::ranges::find(order, input) - order.begin()));
  return ranks;
}

std::vector<size_t> tables_before(const Graph& graph, size_t input) {
  // The tables of one database share a connection, which stalls unless all of them are read.
  if (!reports_caught_up(graph) || reads_database(graph.source_of(input).connector)) return {};
  std::vector<Inputs> of_tasks(graph.tasks.size());
  Inputs events, tables;
  for (size_t index = 0; index < graph.tasks.size(); ++index) {
    const TaskSpec& task = graph.tasks[index];
    of_tasks[index] = inputs_behind(task.in, graph, of_tasks);
    if (!awaits_table(task)) continue;
    const Inputs left = inputs_behind(std::span(task.in).first(task.right_from), graph, of_tasks);
    append_inputs(left, &events);
    if (std::ranges::count(left, input) > 0)
      append_inputs(inputs_behind(std::span(task.in).subspan(task.right_from), graph, of_tasks), &tables);
  }
  std::erase_if(tables, [&events](size_t table) { return std::ranges::count(events, table) > 0; });
  return tables;
}
}  // namespace rs
