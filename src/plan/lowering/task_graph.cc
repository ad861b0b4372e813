#include "plan/lowering/task_graph.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs {
PipelineEnd add_group(TaskKind kind, uint32_t count, const std::string& name, Graph* graph) {
  RS_CHECK(count > 0, "a group has a task");
  PipelineEnd group;
  for (uint32_t number = 0; number < count; ++number) {
    group.tasks.emplace_back(static_cast<uint32_t>(graph->tasks.size()));
    graph->tasks.push_back({.name = absl::StrCat(name, ".", number), .kind = kind});
  }
  return group;
}

void link_groups(const PipelineEnd& from, const PipelineEnd& to, const OutputSpec& shape, Graph* graph) {
  RS_CHECK(!from.tasks.empty() && !to.tasks.empty(), "a channel has a sender and a receiver");
  for (const TaskId sender : from.tasks) {
    OutputSpec output = shape;
    output.input = from.input;
    for (const TaskId receiver : to.tasks) {
      const ChannelId channel(static_cast<uint32_t>(graph->channels.size()));
      graph->channels.push_back({sender, receiver});
      output.channels.push_back(channel);
      graph->tasks[receiver.value].in.push_back(channel);
    }
    graph->tasks[sender.value].outputs.push_back(std::move(output));
  }
}

void append_operator(const PipelineEnd& end, const OperatorSpecPtr& spec, Graph* graph) {
  for (const TaskId id : end.tasks) {
    TaskSpec& task = graph->tasks[id.value];
    RS_CHECK(end.input <= task.joined_chains.size(), "only a source has several chains");
    (end.input == 0 ? task.chain : task.joined_chains[end.input - 1]).push_back(spec);
  }
}

void add_quarantine_sink(SinkSpecPhysical sink, Graph* graph) {
  PipelineEnd all;
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) all.tasks.emplace_back(id);
  link_groups(all, add_group(TaskKind::kSink, 1, "quarantine", graph), {.refused = true}, graph);
  sink.refused = true;
  graph->tasks.back().sink = std::move(sink);
}

std::vector<std::vector<TaskId>> add_cluster_sinks(const PipelineEnd& last, bool paired,
                                                   const std::function<SinkSpecPhysical(size_t)>& sinks, Graph* graph) {
  std::vector<std::vector<TaskId>> processes;
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) processes.push_back({TaskId(id)});
  const PipelineEnd added =
      add_group(TaskKind::kSink, paired ? static_cast<uint32_t>(last.tasks.size()) : 1, "sink", graph);
  for (size_t i = 0; i < added.tasks.size(); ++i) {
    graph->tasks[added.tasks[i].value].sink = sinks(i);
    link_groups(paired ? PipelineEnd{{last.tasks[i]}} : last, {{added.tasks[i]}}, {}, graph);
    (paired ? processes[last.tasks[i].value] : processes.emplace_back()).push_back(added.tasks[i]);
  }
  return processes;
}
}  // namespace rs
