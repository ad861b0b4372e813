#include "engine/circuit/members.h"

#include "base/check.h"
#include "engine/time/time_paths.h"

namespace rs {
namespace {
bool can_be_member(const Graph& graph, uint32_t id, TaskId last) {
  const TaskSpec& task = graph.tasks[id];
  const bool is_alone = begins_group(task) && (id + 1 == graph.tasks.size() || begins_group(graph.tasks[id + 1]));
  if (!is_alone || last.value >= graph.tasks.size() || graph.tasks[last.value].circuit != last) return false;
  if (is_view_sink(task)) return id > last.value && task.in.size() == 1 && running_ends(graph, task.in[0]).from == last;
  const auto has_clock = [](const OutputSpec& output) { return output.clock.has_value(); };
  return id <= last.value && task.kind == TaskKind::kDurable && task.fold && task.emit_changes &&
         std::ranges::none_of(task.outputs, has_clock) && timing_of(task).kind == ResultTiming::Kind::kOther &&
         !receives_partitions(graph, task);
}
}  // namespace

std::vector<TaskId> members_of(const Graph& graph, TaskId task) {
  if (!graph.tasks[task.value].circuit) return {task};
  std::vector<TaskId> members;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (graph.tasks[id].circuit == task) members.emplace_back(id);
  return members;
}

std::vector<TaskId> running_tasks(const Graph& graph) {
  std::vector<TaskId> tasks;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (running_task(graph, TaskId(id)) == TaskId(id)) tasks.emplace_back(id);
  return tasks;
}

TaskSpec task_of_circuit(const Graph& graph, TaskId task) {
  const TaskSpec& last = graph.tasks[task.value];
  RS_CHECK(last.circuit == task, "the task runs a circuit");
  TaskSpec whole{.name = last.name, .kind = TaskKind::kDurable, .fold = last.fold, .emit_changes = true};
  whole.circuit = task;
  for (const TaskId id : members_of(graph, task)) {
    const TaskSpec& member = graph.tasks[id.value];
    for (const ChannelId in : member.in)
      if (running_ends(graph, in).from != task) whole.in.push_back(in);
    for (const OutputSpec& output : member.outputs)
      if (running_ends(graph, output.channels.at(0)).to != task) whole.outputs.push_back(output);
  }
  std::ranges::sort(whole.outputs, {}, [](const OutputSpec& output) { return output.channels[0]; });
  return whole;
}

// Each channel from a member leads to a sink, or to a task that runs with its circuit or after it.
bool are_circuits_sound(const Graph& graph) {
  const auto lacks_rows = [](const TaskSpec& task) { return task.unstored_sides != 0 && !task.circuit; };
  if (std::ranges::any_of(graph.tasks, lacks_rows)) return false;
  if (!has_circuit(graph)) return true;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (const std::optional<TaskId> last = graph.tasks[id].circuit)
      if (!can_be_member(graph, id, *last)) return false;
  return std::ranges::all_of(graph.channels, [&graph](const ChannelSpec& channel) {
    const std::optional<TaskId> last = graph.tasks[channel.from.value].circuit;
    if (!last || graph.tasks[channel.to.value].sink) return true;
    return channel.from < channel.to && running_task(graph, channel.to) >= *last;
  });
}
}  // namespace rs
