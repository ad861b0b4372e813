#include "plan/lowering/circuits.h"

#include <algorithm>
#include <span>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/rules.h"
#include "engine/circuit/members.h"
#include "engine/time/time_paths.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/join_paths.h"
#include "operators/weighted/specs.h"
#include "plan/lowering/shared_processes.h"
#include "plan/query.h"

namespace rs {
uint64_t forced_cut_seed = 0;

namespace {
// A circuit passes on the lowest watermark of all its inputs, so no task after a member may follow event time.
std::vector<bool> possible_members(const Graph& graph) {
  std::vector<bool> is_member(graph.tasks.size());
  const auto ignores_time = [&](const OutputSpec& output) {
    const TaskId receiver = graph.channels[output.channels.at(0).value].to;
    return !output.clock && (is_member[receiver.value] || graph.tasks[receiver.value].sink);
  };
  const std::optional<TaskId> views = views_task(graph);
  for (size_t id = graph.tasks.size(); id-- > 0;) {
    const TaskSpec& task = graph.tasks[id];
    const bool is_alone = begins_group(task) && (id + 1 == graph.tasks.size() || begins_group(graph.tasks[id + 1]));
    const bool is_end = (views && views->value == id) || weighted::gate_of(task) != nullptr;
    is_member[id] = is_alone && task.emit_changes && (is_end || suits_circuit(task.fold)) &&
                    std::ranges::all_of(task.outputs, ignores_time) && !receives_partitions(graph, task);
  }
  return is_member;
}

void mark_members(uint64_t cut_seed, Graph* graph) {
  constexpr uint64_t kMembersBetweenCuts = 3;
  const std::vector<bool> is_member = possible_members(*graph);
  std::optional<TaskId> last;
  for (size_t id = graph->tasks.size(); id-- > 0;) {
    if (!is_member[id]) continue;
    const uint64_t draw = hash64(absl::StrCat(id, "/", graph->tasks.size()), cut_seed);
    if (!last || (cut_seed != 0 && draw % kMembersBetweenCuts == 0)) last = TaskId(static_cast<uint32_t>(id));
    graph->tasks[id].circuit = last;
  }
  const std::optional<TaskId> views = views_task(*graph);
  for (TaskSpec& task : graph->tasks)
    if (is_view_sink(task)) task.circuit = graph->tasks[views.value().value].circuit;
  for (uint32_t id = 0; id < graph->tasks.size(); ++id)
    if (graph->tasks[id].circuit == TaskId(id) && members_of(*graph, TaskId(id)).size() == 1)
      graph->tasks[id].circuit.reset();
  RS_CHECK(are_circuits_sound(*graph), "only sinks and other members follow a member");
}

void describe_member(const TaskSpec& task, PlannedStage* stage) {
  stage->is_in_circuit = task.circuit.has_value();
  const bool finds_left = weighted::is_unstored(task.unstored_sides, kLeftSide);
  const bool finds_right = weighted::is_unstored(task.unstored_sides, kRightSide);
  if (finds_left && finds_right)
    stage->time = {"keeps no rows, and finds them through the indexes of tables"};
  else if (finds_left || finds_right)
    stage->time = {absl::StrCat("keeps all rows of its ", finds_left ? "right" : "left",
                                " input, and finds the others through the indexes of tables")};
}
}  // namespace

bool wants_circuit(const JobSpec& job, const LogicalPlan& logical, const PlanOptions& options) {
  if (!options.has_circuit.value_or(job.rules().has_circuits) || options.no_chain) return false;
  if (script_parallelism(job) > 0) return false;
  const auto has_own_tasks = [&](const LogicalNode& node) {
    if (node.kind != LogicalNode::Kind::kStage) return false;
    const auto gives_weights = [&](size_t input) { return logical.nodes[input].output.has_weights; };
    const bool has_weights = node.output.has_weights || std::ranges::any_of(node.inputs, gives_weights);
    const bool has_number = node.stage.parallel > 0 && !node.stage.by_default;
    return node.stage.parallel_most > 0 || (has_weights && has_number);
  };
  return (!options.cluster || job.any_sink(&SinkSpec::is_view)) && std::ranges::none_of(logical.nodes, has_own_tasks);
}

bool suits_circuit(const OperatorSpecPtr& fold) {
  return fold != nullptr && weighted::takes_weights({.fold = fold}) && !weighted::follows_watermark(*fold);
}

void form_circuits(const PlanOptions& options, JobPlan* plan) {
  for (Graph& graph : plan->segments) {
    mark_members(options.cut_seed != 0 ? options.cut_seed : forced_cut_seed, &graph);
    weighted::choose_unstored_sides(&graph);
    const std::vector<TaskId> starts = group_starts(graph);
    const size_t end = &graph == &plan->segments.back() ? plan->stages.size() : (&graph + 1)->stages_before;
    for (PlannedStage& stage : std::span(plan->stages).first(end).subspan(graph.stages_before))
      if (stage.durable) describe_member(graph.tasks[starts.at(stage.group).value], &stage);
  }
  if (options.cluster && has_circuit(plan->segments[0]))
    plan->processes = shared_processes(plan->segments[0], options.cluster->nodes);
}
}  // namespace rs
