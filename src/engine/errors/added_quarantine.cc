#include "engine/errors/added_quarantine.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
void add_channel_to_quarantine(TaskId from, TaskId quarantine, Graph* graph) {
  const ChannelId channel(static_cast<uint32_t>(graph->channels.size()));
  graph->channels.push_back({from, quarantine});
  graph->tasks[from.value].outputs.push_back({.channels = {channel}, .refused = true});
  graph->tasks[quarantine.value].in.push_back(channel);
}
}  // namespace

void add_quarantine(SinkSpecPhysical sink, Graph* graph) {
  RS_CHECK(std::ranges::none_of(graph->tasks, is_quarantine), "a job has at most one quarantine");
  const TaskId id(static_cast<uint32_t>(graph->tasks.size()));
  sink.refused = true;
  graph->tasks.push_back({.name = "quarantine.0", .kind = TaskKind::kSink, .sink = std::move(sink)});
  for (uint32_t from = 0; from < id.value; ++from)
    if (!graph->tasks[from].sink) add_channel_to_quarantine(TaskId(from), id, graph);
  graph->read_line_bytes = kLargestLineLimitBytes;  // A line must be read whole to be quarantined.
}

bool quarantine_rejected_rows(Graph* graph) {
  const auto found = std::ranges::find_if(graph->tasks, is_quarantine);
  if (found == graph->tasks.end() || graph->quarantines_only_late_rows || quarantines_rejected_rows(*graph))
    return false;
  const TaskId quarantine(static_cast<uint32_t>(found - graph->tasks.begin()));
  for (uint32_t from = 0; from < graph->tasks.size(); ++from)
    if (rejects_rows(graph->tasks[from])) add_channel_to_quarantine(TaskId(from), quarantine, graph);
  return quarantines_rejected_rows(*graph);
}

bool quarantines_rejected_rows(const Graph& graph) {
  return std::ranges::any_of(graph.tasks, [](const TaskSpec& task) { return task.sink && !task.outputs.empty(); });
}

}  // namespace rs
