#include <algorithm>
#include <variant>

#include "base/rules.h"
#include "connectors/changes.h"
#include "operators/weighted/specs.h"
#include "plan/group_graph.h"
#include "plan/lowering/gates.h"
#include "plan/released/known_faults.h"

namespace rs {
namespace {
bool has_combining_output(const Graph& graph, bool (*matches)(const OutputSpec&)) {
  const auto is_match = [matches](const OutputSpec& output) { return output.combine && matches(output); };
  return std::ranges::any_of(graph.tasks,
                             [&](const TaskSpec& task) { return std::ranges::any_of(task.outputs, is_match); });
}

bool can_miss_some_windows(const OutputSpec& output) {
  const rows::Program* const program = output.combine->row_input().program;
  return output.clock && program != nullptr && std::ranges::any_of(program->steps, [](const rows::Step& step) {
           const auto* const time = std::get_if<rows::EventTime>(&step);
           return time != nullptr && time->windows && time->windows->overlap();
         });
}

bool stops_filling_total(const JobSpec& job) {
  const auto fills = [](const StageSpec& stage) {
    const std::string line = stage.type() == VerbType::kWindow ? stage_line(stage) : "";
    return line.contains(" fill=") && !line.contains(" for=");
  };
  const auto sets_key = [](const StageSpec& stage) { return stage.type() == VerbType::kKey; };
  return std::ranges::any_of(job.stages, fills) && std::ranges::none_of(job.stages, sets_key);
}

bool sends_history_of_messages(const OutputSpec& output) {
  const auto* const upserts = options_of<weighted::UpsertsToWeights>(*output.combine);
  return upserts != nullptr && upserts->emits_history && upserts->input.messages;
}

bool sends_deleting_versions(const OutputSpec& output) {
  const auto* const input = options_of<weighted::WeightedJoinInput>(*output.combine);
  return input != nullptr && input->deletes;
}

bool sends_unchanged_rows(const JobSpec& job, const Graph& graph) {
  if (!job.any_sink([](const SinkSpec& sink) { return change_format_of(sink.settings) == ChangeFormat::kWeights; }))
    return false;
  const GroupGraph groups(graph);
  for (uint32_t sink = 1; sink < groups.size(); ++sink) {
    const TaskSpec& task = groups.task(sink);
    if (!task.sink || task.sink->refused || is_view_sink(task) || groups.converter_of(sink)) continue;
    const GroupEdges edges = groups.edges_of_sink(sink);
    for (const GroupEdge* edge : edges)
      if (groups.has_weights(*edge) && (edges.size() > 1 || can_repeat_rows(groups.task(edge->from), edge->operators)))
        return true;
  }
  return false;
}
}  // namespace

std::vector<std::string> known_time_faults(const JobSpec& job, const Graph& graph) {
  const Rules& rules = graph.rules();
  std::vector<std::string> faults;
  if (!rules.fills_open_windows && has_combining_output(graph, can_miss_some_windows))
    faults.emplace_back("a row that is late for one hopping or cumulative window is missing from the open ones too");
  if (!rules.ends_versions_at_deletion && has_combining_output(graph, sends_history_of_messages) &&
      has_combining_output(graph, sends_deleting_versions))
    faults.emplace_back("a temporal join loses the last version of a deleted row, even for events before the deletion");
  if (!rules.omits_unchanged_rows && sends_unchanged_rows(job, graph))
    faults.emplace_back("a sink with changes=weights can get the deletion and the insertion of an unchanged row");
  if (!rules.refuses_misleading_jobs && stops_filling_total(job))
    faults.emplace_back("a result without a key is filled for only 1000 windows");
  return faults;
}
}  // namespace rs
