#include "lifecycle/missed_slots.h"

#include <algorithm>
#include <span>

namespace rs {
void add_missed_slots(std::set<uint32_t> slots, const std::vector<TaskId>& tasks, Graph* graph) {
  const std::vector<uint32_t>& known = graph->tasks[tasks[0].value].missed_slots;
  const std::vector<uint32_t>& used = graph->input_slots;
  slots.insert(known.begin(), known.end());
  std::erase_if(slots, [&used](uint32_t slot) { return !used.empty() && std::ranges::count(used, slot) == 0; });
  for (const TaskId task : tasks) graph->tasks[task.value].missed_slots.assign(slots.begin(), slots.end());
}

void continue_missed_slots(const GroupGraph& before, const GroupGraph& groups,
                           const std::vector<std::optional<uint32_t>>& origins, Graph* after) {
  for (uint32_t group = 0; group < groups.size(); ++group) {
    if (!origins[group]) continue;
    const std::vector<uint32_t>& missed = before.task(*origins[group]).missed_slots;
    add_missed_slots({missed.begin(), missed.end()}, groups.tasks(group), after);
  }
}

std::set<uint32_t> all_missed_slots(const Graph& graph) {
  std::set<uint32_t> slots;
  for (const TaskSpec& task : std::span(graph.tasks).subspan(graph.sources.size()))
    slots.insert(task.missed_slots.begin(), task.missed_slots.end());
  return slots;
}
}  // namespace rs
