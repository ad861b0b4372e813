#include "embedded/sole_path.h"

#include <algorithm>
#include <vector>

#include "base/check.h"

namespace rs {
bool is_on_every_path(const Graph& graph, TaskId task) {
  RS_CHECK(task.value < graph.tasks.size(), "the task belongs to the graph");
  std::vector<bool> is_reached(graph.tasks.size());  // By a path that avoids `task`.
  for (uint32_t id = 0; id < graph.tasks.size(); ++id) {
    const TaskSpec& spec = graph.tasks[id];
    const auto brings_input = [&](ChannelId channel) -> bool {
      const TaskId from = graph.channels[channel.value].from;
      RS_CHECK(from.value < id || is_quarantine(spec), "a task comes after its senders");
      return is_reached[from.value];
    };
    is_reached[id] = id != task.value && (spec.kind == TaskKind::kSource || std::ranges::any_of(spec.in, brings_input));
    if (is_reached[id] && spec.sink && !is_quarantine(spec)) return false;
  }
  return true;
}
}  // namespace rs
