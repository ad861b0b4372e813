#include "control/layout.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/graph_fields.h"

namespace rs {
namespace {
constexpr uint32_t kMostTasks = 1024;  // of a stage, as at submission

// A job's tasks by group, and who shares a process with whom.
struct Shape {
  struct Group {
    uint32_t first = 0, size = 0;  // tasks
    uint32_t host = 0;             // the group whose tasks have the processes that its own live in
  };
  std::vector<Group> groups;
  std::vector<uint32_t> group_of;  // by task

  explicit Shape(const SubmittedJob& job) {
    for (const uint32_t size : group_sizes(job.graph)) {
      const auto group = static_cast<uint32_t>(groups.size());
      groups.push_back({static_cast<uint32_t>(group_of.size()), size, group});
      group_of.insert(group_of.end(), size, group);
    }
    for (const std::vector<TaskId>& process : job.processes)
      for (const TaskId task : process) groups[group_of[task.value]].host = group_of[process[0].value];
  }
  uint32_t receiver(const Graph& graph, const OutputSpec& output) const {
    return group_of[graph.channels[output.channels[0].value].to.value];
  }
  // The group of a stage: those that have processes of their own, in their order.
  std::optional<uint32_t> of_stage(uint32_t stage) const {
    for (uint32_t group = 0; group < groups.size(); ++group)
      if (groups[group].host == group && stage-- == 0) return group;
    return std::nullopt;
  }
};

Status can_change(const SubmittedJob& job, const Shape& shape, std::optional<uint32_t> group, uint32_t tasks) {
  const auto refused = [](std::string_view why) {
    return make_error(
        ErrorId::kBadParallel, std::string(why),
        {{"next", "rainstorm tasks JOB lists the stages; stop the job and submit it again with other numbers"}});
  };
  if (tasks == 0 || tasks > kMostTasks) return refused(absl::StrCat("a stage has 1 to ", kMostTasks, " tasks"));
  if (!group) return refused("the job has no such stage");
  const TaskSpec& task = job.graph.tasks[shape.groups[*group].first];
  if (task.kind == TaskKind::kSource) return refused("the number of tasks that read the input stays");
  if (task.kind == TaskKind::kSink) return refused("one task brings the output in order");
  if (task.fold && task.fold->fold == AggregateSpec::Fold::kTop) return refused("top is one task");
  if (task.fold && task.fold->is_total()) return refused("a total is one task");
  for (const TaskSpec& sender : job.graph.tasks)
    for (const OutputSpec& output : sender.outputs)
      if (shape.receiver(job.graph, output) == *group && output.routing == Routing::kOne)
        return refused("the stage was submitted as one task, and its lines have no key to spread them by");
  return Ok();
}

// Connects each task with all of the group that its output leads to, or with the one that shares its process.
void connect(const SubmittedJob& before, const Shape& old, const Shape& now, Graph* graph) {
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) {
    const uint32_t group = now.group_of[id], number = id - now.groups[group].first;
    const std::vector<OutputSpec>& like = before.graph.tasks[old.groups[group].first].outputs;
    for (size_t o = 0; o < like.size(); ++o) {
      const uint32_t to = old.receiver(before.graph, like[o]);
      const bool is_paired = old.groups[to].host == old.groups[group].host;
      for (uint32_t i = is_paired ? number : 0; i < (is_paired ? number + 1 : now.groups[to].size); ++i) {
        const ChannelId channel(static_cast<uint32_t>(graph->channels.size()));
        const TaskId receiver(now.groups[to].first + i);
        graph->channels.push_back({TaskId(id), receiver});
        graph->tasks[id].outputs[o].channels.push_back(channel);
        graph->tasks[receiver.value].in.push_back(channel);
      }
    }
  }
}
}  // namespace

std::vector<uint32_t> group_sizes(const Graph& graph) {
  std::vector<uint32_t> sizes;
  for (const TaskSpec& task : graph.tasks) {
    if (sizes.empty() || begins_group(task)) sizes.push_back(0);
    ++sizes.back();
  }
  return sizes;
}

StatusOr<SubmittedJob> with_tasks(const SubmittedJob& job, uint32_t stage, uint32_t tasks) {
  const Shape old(job);
  const std::optional<uint32_t> changed = old.of_stage(stage);
  RS_RETURN_IF_ERROR(can_change(job, old, changed, tasks));
  SubmittedJob next = job;
  next.former = group_sizes(job.graph);
  next.graph.tasks.clear();
  next.graph.channels.clear();
  next.processes.clear();
  std::vector<size_t> first_process(old.groups.size());
  for (uint32_t g = 0; g < old.groups.size(); ++g) {
    const Shape::Group& group = old.groups[g];
    const uint32_t size = group.host == *changed ? tasks : group.size;
    if (group.host == g) first_process[g] = next.processes.size();
    if (group.host == g) next.processes.resize(next.processes.size() + size);
    for (uint32_t i = 0; i < size; ++i) {
      next.processes[first_process[group.host] + i].emplace_back(static_cast<uint32_t>(next.graph.tasks.size()));
      // Those that write files of their own share the files that are there.
      TaskSpec& task = next.graph.tasks.emplace_back(job.graph.tasks[group.first + i % group.size]);
      task.name = absl::StrCat(task.name.substr(0, task.name.rfind('.')), ".", i);
      task.in.clear();
      for (OutputSpec& output : task.outputs) output.channels.clear();
    }
  }
  connect(job, old, Shape(next), &next.graph);
  RS_CHECK(is_sound(next.graph) && next.graph.sources == job.graph.sources, "a layout is a job that can run");
  return next;
}

FormerStage former_stage(const SubmittedJob& job, TaskId task, Epoch begins_behind) {
  if (begins_behind.value == 0) return {};
  const Shape shape(job);
  const uint32_t group = shape.group_of[task.value];
  FormerStage former{
      .last = begins_behind, .number = task.value - shape.groups[group].first, .tasks = shape.groups[group].size};
  auto first = static_cast<uint32_t>(job.graph.tasks.size());
  for (uint32_t before = 0; before < group; ++before) first += job.former[before];
  for (uint32_t i = 0; i < job.former[group]; ++i) former.logs.emplace_back(first + i);
  return former;
}
}  // namespace rs
