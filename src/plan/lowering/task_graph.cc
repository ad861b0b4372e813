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
    graph->tasks.push_back({.name = absl::StrCat(name, ".", number), .kind = kind, .number = number});
  }
  return group;
}

void link_groups(const PipelineEnd& from, const PipelineEnd& to, const OutputSpec& shape, Graph* graph) {
  RS_CHECK(!from.tasks.empty() && !to.tasks.empty(), "a channel has a sender and a receiver");
  for (const TaskId sender : from.tasks) {
    OutputSpec output = shape;
    output.input = from.input;
    output.fork = from.fork;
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
  for (const TaskId id : end.tasks) chain_of(graph->tasks[id.value], chain_number(end.input, end.fork)).push_back(spec);
}

PipelineEnd add_fork(const PipelineEnd& end, Graph* graph) {
  for (const TaskId id : end.tasks) graph->tasks[id.value].forks.push_back({end.input, end.fork});
  return {end.tasks, end.input, static_cast<uint32_t>(graph->tasks[end.tasks.at(0).value].forks.size())};
}

void add_quarantine_sink(SinkSpecPhysical sink, Graph* graph) {
  PipelineEnd all;
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) all.tasks.emplace_back(id);
  link_groups(all, add_group(TaskKind::kSink, 1, "quarantine", graph), {.refused = true}, graph);
  sink.refused = true;
  graph->tasks.back().sink = std::move(sink);
}

void add_sinks(const std::vector<PipelineEnd>& last, bool paired, const std::function<SinkSpecPhysical(size_t)>& sinks,
               Graph* graph, std::vector<std::vector<TaskId>>* processes) {
  RS_CHECK(!paired || last.size() == 1, "a sink is paired with one task");
  const PipelineEnd added =
      add_group(TaskKind::kSink, paired ? static_cast<uint32_t>(last[0].tasks.size()) : 1, "sink", graph);
  for (size_t i = 0; i < added.tasks.size(); ++i) {
    graph->tasks[added.tasks[i].value].sink = sinks(i);
    for (PipelineEnd from : last) {
      if (paired) from.tasks = {from.tasks[i]};
      link_groups(from, {{added.tasks[i]}}, {}, graph);
    }
    (paired ? processes->at(last[0].tasks[i].value) : processes->emplace_back()).push_back(added.tasks[i]);
  }
}
}  // namespace rs
