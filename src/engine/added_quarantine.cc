#include "engine/added_quarantine.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
void add_quarantine(SinkSpecPhysical sink, Graph* graph) {
  const auto is_quarantine = [](const TaskSpec& task) { return task.sink && task.sink->refused; };
  RS_CHECK(std::ranges::none_of(graph->tasks, is_quarantine), "a job has at most one quarantine");
  const TaskId id(static_cast<uint32_t>(graph->tasks.size()));
  sink.refused = true;
  TaskSpec quarantine{.name = "quarantine.0", .kind = TaskKind::kSink, .sink = std::move(sink)};
  for (uint32_t from = 0; from < id.value; ++from) {
    if (graph->tasks[from].sink) continue;
    const ChannelId channel(static_cast<uint32_t>(graph->channels.size()));
    graph->channels.push_back({TaskId(from), id});
    graph->tasks[from].outputs.push_back({.channels = {channel}, .refused = true});
    quarantine.in.push_back(channel);
  }
  graph->tasks.push_back(std::move(quarantine));
  graph->read_line_bytes = kLargestLineLimitBytes;  // A line must be read whole to be quarantined.
}

const TaskSpec& result_sink(const Graph& graph) {
  const TaskSpec& task = graph.tasks[graph.tasks.size() - (has_added_quarantine(graph) ? 2 : 1)];
  RS_CHECK(task.sink && !task.sink->refused, "the sinks of the result follow all stages");
  return task;
}
}  // namespace rs
