#include "engine/graph_check.h"

#include <algorithm>
#include <set>

#include "base/rules.h"
#include "engine/circuit/members.h"

namespace rs {
namespace {
bool is_fork_of_input(const TaskSpec& task, uint32_t fork, uint32_t input) {
  return fork == 0 || (fork <= task.forks.size() && task.forks[fork - 1].input == input);
}

bool is_sound(const Graph& graph, uint32_t id) {
  const TaskSpec& task = graph.tasks[id];
  if (task.number != 0 && (id == 0 || task.number != graph.tasks[id - 1].number + 1)) return false;
  for (uint32_t earlier = 0; const Fork& fork : task.forks)
    if (fork.input > task.joined_chains.size() || fork.from > earlier++ ||
        !is_fork_of_input(task, fork.from, fork.input))
      return false;
  const auto known = [&](ChannelId channel) { return channel.value < graph.channels.size(); };
  for (const ChannelId in : task.in)
    if (!known(in) || graph.channels[in.value].to != TaskId(id)) return false;
  for (const OutputSpec& output : task.outputs) {
    if (output.channels.empty() || output.channels.size() > kKeyGroups) return false;
    if (output.input > task.joined_chains.size() || output.hold_back_micros < 0) return false;
    if (output.clock && (!graph.has_watermarks || output.clock->delay_micros < 0 || output.clock->idle_micros < 0))
      return false;
    if (output.combine && output.routing != Routing::kHash) return false;
    if (!is_fork_of_input(task, output.fork, output.input)) return false;
    for (const ChannelId out : output.channels)
      if (!known(out) || graph.channels[out.value].from != TaskId(id)) return false;
  }
  if (task.joined_chains.size() != (task.kind == TaskKind::kSource ? graph.joined.size() : 0)) return false;
  if (task.right_from != 0 && (!task.fold || task.right_from >= task.in.size())) return false;
  switch (task.kind) {
    case TaskKind::kSource:
      return task.in.empty();
    case TaskKind::kTransparent:
      return !task.in.empty();
    case TaskKind::kDurable:
      return !task.in.empty() && !(task.fold && task.program) &&
             (!is_clock_task(task) || graph.rules().has_partition_clocks);
    case TaskKind::kSink:
      return !task.in.empty() && task.sink.has_value();
  }
  return false;
}
}  // namespace

bool is_sound(const Graph& graph) {
  if (graph.sources.empty() || graph.window_epochs == 0 || graph.credit_bytes == 0) return false;
  if (graph.inputs() > kMaxInputs) return false;
  const size_t slots = graph.inputs() + graph.dropped_inputs.size();
  const std::set<uint32_t> used(graph.input_slots.begin(), graph.input_slots.end());
  if (graph.input_slots.empty() ? !graph.dropped_inputs.empty()
                                : slots > kMaxInputs || graph.input_slots.size() != graph.inputs() ||
                                      used.size() != graph.inputs() || *used.rbegin() >= slots)
    return false;
  const auto is_beyond = [slots](SlotUse use) { return use.place >= slots; };
  if (!graph.slot_uses.empty() &&
      (slots != kMaxInputs || graph.slot_uses.size() != slots || std::ranges::any_of(graph.slot_uses, is_beyond)))
    return false;
  const size_t groups = group_starts(graph).size();
  if (std::ranges::any_of(graph.stage_groups, [groups](uint32_t group) { return group >= groups; })) return false;
  for (const TaskId source : graph.sources)
    if (source.value >= graph.tasks.size() || graph.tasks[source.value].kind != TaskKind::kSource) return false;
  for (const ChannelSpec& channel : graph.channels)
    if (channel.from.value >= graph.tasks.size() || channel.to.value >= graph.tasks.size()) return false;
  for (uint32_t task = 0; task < graph.tasks.size(); ++task)
    if (!is_sound(graph, task)) return false;
  if (!are_circuits_sound(graph)) return false;
  const uint64_t sources = static_cast<uint64_t>(std::count_if(
      graph.tasks.begin(), graph.tasks.end(), [](const TaskSpec& task) { return task.kind == TaskKind::kSource; }));
  return sources == graph.sources.size() && graph.policy.split_bytes > 0 && graph.policy.combine_splits > 0;
}
}  // namespace rs
