#include "plan/lowering/shared_processes.h"

#include <algorithm>
#include <iterator>

#include "engine/circuit/members.h"

namespace rs {

// Neighbouring groups mostly belong to one view, so each process gets a run of them. The tasks of a group are spread.
std::vector<std::vector<TaskId>> shared_processes(const Graph& graph, uint32_t nodes) {
  const TaskId views = views_task(graph).value();
  const auto may_share = [&](const TaskSpec& task) {
    return task.kind != TaskKind::kSource && !task.sink && !task.program && &task != &graph.tasks[views.value] &&
           (!task.circuit || &task == &graph.tasks[task.circuit->value]);
  };
  const auto groups = static_cast<size_t>(
      std::ranges::count_if(graph.tasks, [&](const TaskSpec& task) { return may_share(task) && begins_group(task); }));
  const size_t first_shared = graph.sources.size() + 1;
  std::vector<std::vector<TaskId>> processes(first_shared + nodes);
  size_t group = 0;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id) {
    const TaskSpec& task = graph.tasks[id];
    if (running_task(graph, TaskId(id)) != TaskId(id)) continue;
    if (may_share(task)) {
      group += begins_group(task) ? 1 : 0;
      processes[first_shared + ((group - 1) * nodes / groups + task.number) % nodes].emplace_back(id);
    } else if (task.kind == TaskKind::kSource || id == views.value || is_view_sink(task)) {
      processes[std::min<size_t>(id, first_shared - 1)].emplace_back(id);
    } else {
      processes.push_back({TaskId(id)});
    }
  }
  for (std::vector<TaskId>& process : processes)
    for (const TaskId task : std::vector(process))
      std::ranges::remove_copy(members_of(graph, task), std::back_inserter(process), task);
  std::erase_if(processes, [](const std::vector<TaskId>& process) { return process.empty(); });
  return processes;
}

bool is_shared_process(const Graph& graph, const std::vector<TaskId>& process) {
  return std::ranges::count_if(process, [&](TaskId task) {
           return !graph.tasks[task.value].sink && running_task(graph, task) == task;
         }) > 1;
}

}  // namespace rs
