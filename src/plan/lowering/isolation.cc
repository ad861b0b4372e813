#include "plan/lowering/isolation.h"

#include <algorithm>

#include "base/error.h"
#include "io/clock.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/specs.h"
#include "plan/group_graph.h"
#include "views/definition.h"

namespace rs {
namespace {

ErrorHandling handling_of(const TaskSpec& task) {
  if (!task.fold) return ErrorHandling::kNone;
  const bool has_own_errors = weighted::takes_weights(task) || weighted::enriches_from_table(task);
  return has_own_errors ? ErrorHandling::kByOperator : ErrorHandling::kByTask;
}

// On a cluster, the streams and files lie in the same store as the log that would hold their backlog.
bool needs_backlog(const TaskSpec& task, bool is_on_cluster) {
  if (!task.sink || task.sink->refused || task.sink->mode != SinkMode::kToken) return false;
  return writes_to_cluster(task) ? !is_on_cluster : rejects_rows(task) || task.sink->connector == "s3";
}

// An error that no deletion takes back may reach a sink only if an update can replace that sink's whole result.
bool takes_lasting_errors(const GroupGraph& groups, const GroupEdge& edge, const std::vector<bool>& passes_them) {
  if (const weighted::Gate* const gate = weighted::gate_of(groups.task(edge.to)))
    return groups.has_weights(edge) && gate->sinks.at(place_of(edge)).lines != weighted::GatedSink::Lines::kOrdered;
  return edge.to == groups.views() || passes_them[edge.to];
}

// The later changes of a table's row may depend on the one that has failed, so such an error stops the table instead.
AppendedErrors errors_of_edge(const GroupGraph& groups, const GroupEdge& edge) {
  const TaskSpec& receiver = groups.task(edge.to);
  const VerbFacts facts = facts_of(receiver.fold);
  if (groups.has_weights(edge) || (edge.from == 0 && facts.takes_upserts)) return AppendedErrors::kFail;
  const bool can_be_repaired = edge.to == groups.views() || (facts.aggregates != nullptr && facts.timing == nullptr);
  return edge.from == 0 && can_be_repaired ? AppendedErrors::kKept : AppendedErrors::kCounted;
}

void route_lasting_errors(const GroupGraph& groups, Graph* graph) {
  const bool has_quarantine = std::ranges::any_of(graph->tasks, is_quarantine) && !graph->quarantines_only_late_rows;
  std::vector<bool> passes_them(groups.size(), true);
  for (uint32_t group = groups.size(); group-- > 1;) {
    const TaskSpec& task = groups.task(group);
    if (task.sink || task.program || weighted::gate_of(task) != nullptr) passes_them[group] = false;
    const ErrorHandling handling = group == groups.views() ? ErrorHandling::kLinesOnly
                                   : passes_them[group]    ? handling_of(task)
                                                           : ErrorHandling::kNone;
    for (const TaskId id : groups.tasks(group)) graph->tasks[id.value].error_handling = handling;
    for (const GroupEdge* edge : groups.edges_into(group)) {
      const bool takes_them = takes_lasting_errors(groups, *edge, passes_them);
      if (!takes_them) passes_them[edge->from] = false;
      const AppendedErrors errors = errors_of_edge(groups, *edge);
      if (!takes_them || (errors == AppendedErrors::kFail && !groups.has_weights(*edge))) continue;
      for (OutputSpec* const output : groups.outputs_of(*edge, graph)) {
        output->error_owner = place_of(*edge) + 1;
        output->appended_errors = errors;
        output->prefers_quarantine =
            errors != AppendedErrors::kFail &&
            (has_quarantine || (edge->from == 0 && graph->source_of(output->input).quarantines));
      }
    }
  }
}

void note_views_of_channels(const GroupGraph& groups, Graph* graph) {
  TaskSpec& task = graph->tasks[views_task(*graph).value().value];
  task.in_views.resize(task.in.size());
  for (const GroupEdge* edge : groups.edges_into(groups.views().value()))
    for (const OutputSpec* const output : groups.outputs_of(*edge, graph))
      task.in_views.at(static_cast<size_t>(std::ranges::find(task.in, output->channels.at(0)) - task.in.begin())) =
          place_of(*edge);
}

std::vector<uint64_t> inputs_of_results(const GroupGraph& groups) {
  std::vector<uint64_t> inputs;
  for (uint32_t group = 1, views = 0; group < groups.size(); ++group) {
    const TaskSpec& task = groups.task(group);
    if (!task.sink || task.sink->refused) continue;
    const GroupEdges edges = is_view_sink(task) ? groups.edges_of_view(views++) : groups.edges_of_sink(group);
    if (!is_view_sink(task) || task.sink->path != views::kIdleView) inputs.push_back(groups.inputs_before(edges));
  }
  return inputs;
}

}  // namespace

bool has_quarantining_table(const Graph& graph) {
  return graph.source.quarantines ||
         std::ranges::any_of(graph.joined, [](const JoinedInput& input) { return input.source.quarantines; });
}

Status check_quarantining_tables(const Graph& graph) {
  if (graph.isolates_failures || !has_quarantining_table(graph)) return Ok();
  return make_error(ErrorId::kBadSource, "on_error= needs a live job that serves views and has one source task",
                    {{"next", "remove that setting, and start the job with --on-error quarantine"}});
}

void isolate_failures(bool is_on_cluster, Graph* graph) {
  if (!serves_views(*graph) || graph->sources.size() > 1) return;
  const GroupGraph groups(*graph);
  graph->isolates_failures = true;
  graph->result_inputs = inputs_of_results(groups);
  route_lasting_errors(groups, graph);
  note_views_of_channels(groups, graph);
  for (uint32_t group = 1; group < groups.size(); ++group)
    if (needs_backlog(groups.task(group), is_on_cluster) && groups.tasks(group).size() == 1)
      add_backlog(groups.tasks(group)[0], graph);
}

// The sink needs an epoch to log its progress and to pass on rejected rows, even while no input comes.
void add_backlog(TaskId sink, Graph* graph) {
  constexpr int64_t kBacklogTickNs = 250 * kMillisecond;
  graph->tasks[sink.value].sink.value().keeps_backlog = true;
  int64_t& tick_ns = graph->policy.tick_ns;
  tick_ns = tick_ns == 0 ? kBacklogTickNs : std::min(tick_ns, kBacklogTickNs);
}

}  // namespace rs
