#include "plan/lowering/table_layouts.h"

#include <algorithm>
#include <map>
#include <string>

#include "engine/task/first_readers.h"
#include "operators/weighted/table_rows.h"

namespace rs {
namespace {
// `layout_of` gets the input and the first task of a table, and returns nothing to leave that as it is.
template <class LayoutOf>
void set_table_layouts(Graph* graph, LayoutOf layout_of) {
  const auto receiver = [graph](ChannelId channel) { return &graph->tasks[graph->channels[channel.value].to.value]; };
  for (const TaskId source : graph->sources) {
    for (OutputSpec& output : graph->tasks[source.value].outputs) {
      if (weighted::table_layout_of(output.combine) == nullptr) continue;
      const std::optional<std::vector<std::string>> layout = layout_of(output.input, *receiver(output.channels.at(0)));
      if (!layout) continue;
      output.combine = weighted::with_table_layout(*output.combine, *layout);
      for (const ChannelId channel : output.channels) receiver(channel)->fold = output.combine;
    }
  }
}

std::map<std::optional<uint32_t>, std::vector<std::string>> layouts_by_input(const Graph& graph) {
  std::map<std::optional<uint32_t>, std::vector<std::string>> layouts;
  for (const OutputSpec& output : graph.tasks[graph.sources.at(0).value].outputs)
    if (const auto* const layout = weighted::table_layout_of(output.combine)) layouts.emplace(output.input, *layout);
  return layouts;
}
}  // namespace

void choose_table_layouts(Graph* graph) {
  constexpr uint64_t kTableEpochBytes = 4U << 20;
  if (layouts_by_input(*graph).empty()) return;
  set_table_layouts(graph, [](uint32_t, const TaskSpec& task) { return weighted::members_read(first_readers(task)); });
  graph->policy.epoch_bytes = std::min(graph->policy.epoch_bytes, kTableEpochBytes);
}

void keep_table_layouts(const Graph& before, const std::vector<std::optional<uint32_t>>& inputs, Graph* after) {
  const auto layouts = layouts_by_input(before);
  set_table_layouts(after, [&](uint32_t input, const TaskSpec&) {
    const auto found = layouts.find(inputs.at(input));
    return found != layouts.end() ? std::optional(found->second) : std::nullopt;
  });
}
}  // namespace rs
