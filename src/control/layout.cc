#include "control/layout.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/circuit/members.h"
#include "engine/errors/added_quarantine.h"
#include "engine/graph_check.h"
#include "engine/task/repair.h"
#include "lifecycle/kept_measures.h"
#include "plan/lowering/shared_processes.h"

namespace rs {
namespace {
constexpr uint32_t kMostTasks = 1024;  // of a stage, as at submission
// A process costs its node four descriptors, and a channel is a connection that every start has to log in.
constexpr size_t kMostProcessesPerNode = 64, kMostChannelsPerNode = 1024;
constexpr size_t kMostProcesses = 1024;  // the record, one value of the meta store, lists them all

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
  uint32_t sender(const Graph& graph, uint32_t group) const {  // Of a join: that of its left input.
    return group_of[graph.channels[graph.tasks[groups[group].first].in[0].value].from.value];
  }
  // The group of a stage: those that have processes of their own, in their order.
  std::optional<uint32_t> of_stage(uint32_t stage) const {
    for (uint32_t group = 0; group < groups.size(); ++group)
      if (groups[group].host == group && stage-- == 0) return group;
    return std::nullopt;
  }
};

constexpr const char* kUnchainHint =
    "list the stages with rainstorm tasks JOB; to give a chained stage its own tasks, submit it with a range: "
    "1-16x grep";

Status refused_rescale(std::string_view why, const char* next = "choose another stage from rainstorm tasks JOB") {
  return make_error(ErrorId::kBadParallel, std::string(why), {{"next", next}});
}

// The pacer must be able to deal any split to any source task, and those must keep nothing from one epoch to the next.
Status check_sources_rescalable(const Graph& graph, const TaskSpec& task) {
  const auto refused = [](const std::string& which) {
    return refused_rescale("source tasks cannot be rescaled if " + which, kUnchainHint);
  };
  if (!has_endless_input(graph)) return refused("the input is finite");
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    if (source.connector != "stream") return refused("they read " + source.connector + ":");
    if (!source.multiline.empty()) return refused("records span several lines");
  }
  if (graph.policy.rate > 0) return refused("the job has a rate");
  if (std::ranges::any_of(task.outputs, [](const OutputSpec& output) { return output.clock.has_value(); }))
    return refused("they follow event time");
  if (std::ranges::any_of(task.outputs, &OutputSpec::carries_partitions))
    return refused("their rows reach a window or another stream without an aggregate");
  return Ok();
}

Status can_change(const SubmittedJob& job, const Shape& shape, std::optional<uint32_t> group, uint32_t tasks) {
  if (tasks == 0 || tasks > kMostTasks)
    return refused_rescale(absl::StrCat("a stage must have 1 to ", kMostTasks, " tasks"),
                           "specify a number in that range");
  if (has_circuit(job.graph) ||
      std::ranges::any_of(job.processes, [&](const auto& process) { return is_shared_process(job.graph, process); }))
    return refused_rescale(
        "the stages of a job with views share processes, and cannot be rescaled",
        "update it with SET parallelism = 4 in its script, or with a number before a verb, as in 4x stats");
  if (!group) return refused_rescale("the job has no such stage", kUnchainHint);
  return check_rescalable(job.graph, job.graph.tasks[shape.groups[*group].first]);
}

// Do the lines that a group sends carry keys? `by` sets them, and an aggregate or a program drops them.
bool sends_keys(const Graph& graph, const Shape& shape, uint32_t group) {
  const TaskSpec& task = graph.tasks[shape.groups[group].first];
  for (const OperatorSpecPtr& step : task.chain)
    if (step->traits().keys == KeyEffect::kSets) return true;
  return task.kind == TaskKind::kTransparent && sends_keys(graph, shape, shape.sender(graph, group));
}

// A stage that was planned as one task got everything. Now it gets the routing that the planner gives several.
void spread_over(const Shape& shape, uint32_t group, SubmittedJob* job) {
  RS_CHECK(group > 0, "the sources have no input");
  const Routing classic =
      sends_keys(job->graph, shape, shape.sender(job->graph, group)) ? Routing::kHash : Routing::kSpread;
  for (TaskSpec& sender : job->graph.tasks)
    for (OutputSpec& output : sender.outputs)
      if (output.routing == Routing::kOne && shape.receiver(job->graph, output) == group)
        output.routing = job->classic ? classic : Routing::kRotate;
}

// Sink i writes output i. A part file that no sink had is looked up anew, since it may have been removed meanwhile.
void add_part_files(const Shape::Group& sinks, uint32_t before, std::string_view folder, SubmittedJob* job) {
  RS_CHECK(job->graph.tasks[sinks.first].sink, "the group are the sinks of the result");
  job->outputs.resize(std::max<size_t>(job->outputs.size(), sinks.size));
  for (uint32_t i = before; i < sinks.size; ++i) {
    job->outputs[i] = {.name = absl::StrCat(std::string(folder), "part-", absl::Dec(i + 1, absl::kZeroPad5))};
    job->graph.tasks[sinks.first + i].sink->path = job->outputs[i].name;
  }
}

bool feeds_right_input(const Graph& graph, const OutputSpec& output) {
  const TaskSpec& receiver = graph.tasks[graph.channels[output.channels[0].value].to.value];
  return receiver.right_from > 0 &&
         std::ranges::find(receiver.in, output.channels[0]) - receiver.in.begin() >= receiver.right_from;
}

// Connects each task with all of the group that its output leads to, or with the one that shares its process.
void connect(const SubmittedJob& before, const Shape& old, const Shape& now, Graph* graph) {
  std::vector<std::vector<ChannelId>> right_inputs(graph->tasks.size());
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) {
    const uint32_t group = now.group_of[id], number = id - now.groups[group].first;
    const std::vector<OutputSpec>& like = before.graph.tasks[old.groups[group].first].outputs;
    for (size_t o = 0; o < like.size(); ++o) {
      const uint32_t to = old.receiver(before.graph, like[o]);
      const bool is_paired = now.groups[to].host == now.groups[group].host;
      const bool is_right = feeds_right_input(before.graph, like[o]);
      for (uint32_t i = is_paired ? number : 0; i < (is_paired ? number + 1 : now.groups[to].size); ++i) {
        const ChannelId channel(static_cast<uint32_t>(graph->channels.size()));
        const TaskId receiver(now.groups[to].first + i);
        graph->channels.push_back({TaskId(id), receiver});
        graph->tasks[id].outputs[o].channels.push_back(channel);
        (is_right ? right_inputs[receiver.value] : graph->tasks[receiver.value].in).push_back(channel);
      }
    }
  }
  for (uint32_t id = 0; id < graph->tasks.size(); ++id) {
    TaskSpec& task = graph->tasks[id];
    task.right_from = right_inputs[id].empty() ? 0 : static_cast<uint32_t>(task.in.size());
    task.in.insert(task.in.end(), right_inputs[id].begin(), right_inputs[id].end());
  }
}

uint32_t first_former_id(const SubmittedJob& job, uint32_t origin) {
  RS_CHECK(origin < job.former.size(), "an origin is a group of the previous layout");
  return std::accumulate(job.former.begin(), job.former.begin() + origin,
                         static_cast<uint32_t>(job.graph.tasks.size()));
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

void set_former_layout(const Graph& before, SubmittedJob* job) {
  job->former = group_sizes(before);
  job->former_circuits.clear();
  if (!has_circuit(before)) return;
  for (const TaskId first : group_starts(before))
    job->former_circuits.push_back(before.tasks[first.value].circuit.value_or(TaskId(0)).value);
}

Status check_rescalable(const Graph& graph, const TaskSpec& task) {
  if (task.kind == TaskKind::kSource) return check_sources_rescalable(graph, task);
  if (task.kind == TaskKind::kSink) return refused_rescale("the task that orders the output cannot be rescaled");
  if (is_clock_task(task)) return refused_rescale("the task that keeps the clocks cannot be rescaled");
  const char* const alone = task.fold ? task.fold->traits().one_task : nullptr;
  if (task.program && task.program->whole_input)
    return refused_rescale("sort and the programs after it always run as one task");
  if (alone != nullptr) return refused_rescale(absl::StrCat(alone, " always runs as one task"));
  return Ok();
}

StatusOr<SubmittedJob> with_tasks(const SubmittedJob& job, uint32_t stage, uint32_t tasks, std::string_view output) {
  Shape old(job);
  const std::optional<uint32_t> changed = old.of_stage(stage);
  RS_RETURN_IF_ERROR(can_change(job, old, changed, tasks));
  // One last task shares its process with the sink. Behind several, the sink moves out and keeps the file in order.
  const auto last = static_cast<uint32_t>(old.groups.size() - (has_added_quarantine(job.graph) ? 2 : 1));
  Shape::Group& sinks = old.groups[last];
  if (sinks.host == *changed && sinks.size == 1 && tasks > 1 && !job.classic && !output.ends_with('/'))
    sinks.host = last;
  SubmittedJob next = job;
  set_former_layout(job.graph, &next);
  next.origins.clear();
  next.removed_sinks.clear();
  next.filled.clear();
  next.first_fill = 0;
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
      TaskSpec& task = next.graph.tasks.emplace_back(job.graph.tasks[group.first + i % group.size]);
      task.name = absl::StrCat(task.name.substr(0, task.name.rfind('.')), ".", i);
      task.number = i;
      task.in.clear();
      for (OutputSpec& sent : task.outputs) sent.channels.clear();
    }
  }
  const Shape now(next);
  connect(job, old, now, &next.graph);
  next.graph.sources.clear();
  for (uint32_t source = 0; source < now.groups[0].size; ++source) next.graph.sources.emplace_back(source);
  if (tasks > 1 && *changed > 0) spread_over(now, *changed, &next);
  if (output.ends_with('/')) add_part_files(now.groups[last], sinks.size, output, &next);
  remove_repairs(&next.graph);
  RS_CHECK(is_sound(next.graph), "a layout is a job that can run");
  return next;
}

Status check_layout_size(const SubmittedJob& next, const SubmittedJob& before, size_t nodes) {
  const auto check = [nodes](const char* what, size_t wanted, size_t present, size_t most) {
    if (wanted <= std::max(present, most)) return Ok();
    return make_error(ErrorId::kBadParallel,
                      absl::StrCat("the job would have ", wanted, " ", what, "; on ", nodes,
                                   nodes == 1 ? " node" : " nodes", " it can grow to ", most),
                      {{"next", "request fewer tasks"}});
  };
  RS_RETURN_IF_ERROR(check("tasks", next.processes.size(), before.processes.size(),
                           std::min(kMostProcesses, nodes * kMostProcessesPerNode)));
  return check("channels between its tasks", next.graph.channels.size(), before.graph.channels.size(),
               nodes * kMostChannelsPerNode);
}

StatusOr<std::vector<Scaling::Range>> plan_ranges(const SubmittedJob& job, const std::vector<StageSpec>& stages,
                                                  const std::vector<PlannedStage>& planned, std::string_view output,
                                                  size_t nodes) {
  RS_CHECK(stages.size() == planned.size(), "each stage was planned");
  std::vector<Scaling::Range> ranges;
  for (size_t i = 0; i < stages.size(); ++i) {
    const uint32_t number = planned[i].group;
    if (stages[i].parallel_most == 0) continue;
    const Status possible = with_tasks(job, number, stages[i].parallel_most, output).status();
    if (!possible.ok() && !job.classic) return possible;
    if (possible.ok()) ranges.push_back({number, job.classic ? 1 : stages[i].parallel, stages[i].parallel_most});
  }
  for (;;) {
    SubmittedJob largest = job;
    for (const Scaling::Range& range : ranges) largest = with_tasks(largest, range.stage, range.most, output).value();
    const Status fits = check_layout_size(largest, job, nodes);
    if (fits.ok()) return ranges;
    if (!job.classic) return fits;
    for (Scaling::Range& range : ranges) range.most = (range.most + 1) / 2;
  }
}

uint32_t origin_of(const SubmittedJob& job, uint32_t group) {
  if (job.origins.empty() || broken(Variant::kUpdateMapsByPosition))
    return group < job.former.size() ? group : kNewGroup;
  RS_CHECK(group < job.origins.size(), "each group has an origin");
  return job.origins[group];
}

void insert_new_group(SubmittedJob* job, uint32_t group) {
  if (job->former.empty()) return;
  if (job->origins.empty()) {
    job->origins.resize(job->former.size());
    std::iota(job->origins.begin(), job->origins.end(), 0U);
  }
  RS_CHECK(group > 0 && group <= job->origins.size(), "a new group follows the sources");
  job->origins.insert(job->origins.begin() + group, kNewGroup);
}

FormerStage former_stage(const SubmittedJob& job, TaskId task, Epoch begins_behind) {
  if (begins_behind.value == 0) return {};
  const Shape shape(job);
  const uint32_t group = shape.group_of[task.value], origin = origin_of(job, group);
  FormerStage former{
      .last = begins_behind, .number = task.value - shape.groups[group].first, .tasks = shape.groups[group].size};
  former.is_sink = keeps_backlog(job.graph.tasks[task.value]);
  if (const auto filled = std::ranges::find(job.filled, group); filled != job.filled.end())
    former.fill = TaskId(first_former_id(job, job.first_fill + static_cast<uint32_t>(filled - job.filled.begin())));
  if (origin == kNewGroup || (former.fill && fill_replaces_state(job.graph.tasks[task.value]))) return former;
  const uint32_t first = first_former_id(job, origin);
  const auto offset = static_cast<uint32_t>(job.graph.tasks.size());
  if (origin < job.former_circuits.size() && job.former_circuits[origin] != 0) {
    former.logs = {TaskId(offset + job.former_circuits[origin])};
    former.member = TaskId(first - offset);
    return former;
  }
  for (uint32_t i = 0; i < job.former[origin]; ++i) former.logs.emplace_back(first + i);
  return former;
}

std::array<TaskId, 2> continued_logs(const SubmittedJob& job) {
  return {former_stage(job, views_task(job.graph).value(), Epoch(1)).logs.at(0),
          TaskId(first_former_id(job, static_cast<uint32_t>(job.former.size()) - 1))};
}

TaskId first_fill_log(const SubmittedJob& next, const Graph& before) {
  const auto groups = static_cast<uint32_t>(group_sizes(before).size());
  return TaskId(kFirstFillLog.value + std::max(next.first_fill, groups) - groups);
}

// The kind of a group that no present one continues is not stored, so it is assumed to have had logs.
std::vector<FormerTask> former_tasks(const SubmittedJob& job) {
  const Shape shape(job);
  std::vector<const TaskSpec*> successors(job.former.size());
  for (uint32_t group = 0; group < shape.groups.size(); ++group)
    if (const uint32_t origin = origin_of(job, group); origin != kNewGroup)
      successors[origin] = &job.graph.tasks[shape.groups[group].first];
  std::vector<FormerTask> tasks;
  for (uint32_t i = shape.groups[0].size; !job.former.empty() && i < job.former[0]; ++i)
    tasks.push_back({TaskId(first_former_id(job, 0) + i), 0, i});
  for (uint32_t origin = 1; origin < job.former.size(); ++origin) {
    const TaskSpec* const successor = successors[origin];
    if (successor != nullptr && successor->kind == TaskKind::kTransparent) continue;
    const TaskSpec* const sink = successor != nullptr && successor->sink ? successor : nullptr;
    const uint32_t first = first_former_id(job, origin);
    for (uint32_t i = 0; i < job.former[origin]; ++i) tasks.push_back({TaskId(first + i), origin, i, sink});
  }
  return tasks;
}
}  // namespace rs
