#include "lifecycle/row_order.h"

#include "operators/aggregate/stats/specs.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/unordered_rows.h"

namespace rs {
namespace {
bool sums_rows_in_any_order(const TaskSpec& task) {
  if (task.fold && weighted::is_distinct_rows(*task.fold)) return true;
  const VerbFacts facts = facts_of(task.fold);
  return facts.aggregates != nullptr && facts.timing == nullptr && task.emit_changes &&
         !facts.aggregates->follows_order();
}
}  // namespace

bool takes_rows_in_any_order(const GroupGraph& graph, const GroupEdge& edge) {
  const TaskSpec& task = graph.task(edge.to);
  if (edge.output->clock || !task.fold) return false;
  if (const weighted::Gate* const gate = weighted::gate_of(task))
    return gate->sinks.at(place_of(edge)).lines == weighted::GatedSink::Lines::kWeights;
  return edge.to == graph.views() || sums_rows_in_any_order(task) || weighted::keeps_rows_in_any_order(*task.fold);
}

// Totals replace each other, so only a converter can take them. Without measures, each key is one appended row.
bool can_compute_totals(const GroupGraph& graph, uint32_t group) {
  if (!sums_rows_in_any_order(graph.task(group))) return false;
  const StatsSpec* const stats = facts_of(graph.task(group).fold).aggregates;
  const bool has_measures = stats != nullptr && !stats->aggregations.empty();
  for (uint32_t later = group + 1; later < graph.size(); ++later)
    for (const GroupEdge* edge : graph.edges_into(later))
      if (edge->from == group &&
          !(has_measures ? facts_of(graph.task(later).fold).takes_upserts : takes_rows_in_any_order(graph, *edge)))
        return false;
  return true;
}

bool gives_results_in_any_order(const GroupGraph& graph, const GroupEdge& edge) {
  return takes_rows_in_any_order(graph, edge) &&
         (!sums_rows_in_any_order(graph.task(edge.to)) || can_compute_totals(graph, edge.to));
}
}  // namespace rs
