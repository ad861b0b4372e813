#include "lifecycle/served_rows.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "engine/source/input_slots.h"
#include "lifecycle/result_history.h"
#include "lifecycle/row_order.h"
#include "lifecycle/served_values.h"
#include "operators/ends/views/views.h"
#include "plan/lowering/isolation.h"

namespace rs {
namespace {

// A row on which a view has failed must leave a trace in that view (I1). A quarantine would take it without one.
bool reports_all_failed_rows(const Graph& graph) {
  return graph.isolates_failures && !has_quarantining_table(graph) &&
         (graph.quarantines_only_late_rows || std::ranges::none_of(graph.tasks, is_quarantine));
}

// The id of a renamed view no longer tells, but the task of the views knows each input whose rows any view lacks.
bool lacks_no_rows(const GroupGraph& graph, const views::Definition& view, const GroupEdges& edges) {
  const std::vector<uint32_t>& missed = graph.task(graph.views().value()).missed_slots;
  const std::set<uint32_t> slots = trace_result(graph, edges).slots;
  return began_with_all_rows(view) || std::ranges::none_of(missed, [&](uint32_t slot) { return slots.contains(slot); });
}

}  // namespace

bool began_with_all_rows(const views::Definition& view) {
  return view.id % 2 == 0 || view.id == (hash64(view.name) | 1);
}

ServedRows::ServedRows(Plan before, Plan after, const std::vector<std::optional<uint32_t>>& origins, bool is_allowed)
    : old_(before),
      new_(after),
      origins_(origins),
      is_allowed_(is_allowed && reports_all_failed_rows(before.graph.graph()) &&
                  reports_all_failed_rows(after.graph.graph())) {}

bool ServedRows::has_all_rows_for_totals(uint32_t group) const {
  const auto has_route = [this](const GroupEdge* edge) { return route_of(*edge) != nullptr; };
  return std::ranges::all_of(new_.graph.edges_into(group), has_route) && can_compute_totals(new_.graph, group);
}

const std::vector<ServedRows::Candidate>& ServedRows::candidates() const {
  if (candidates_) return *candidates_;
  candidates_.emplace();
  const std::vector<views::Definition> views = views_of(old_.graph.graph());
  for (size_t place = 0; place < views.size(); ++place) {
    const GroupEdges edges = old_.graph.edges_of_view(place);
    const bool is_complete = lacks_no_rows(old_.graph, views[place], edges);
    if (is_complete && edges.size() != 1) continue;  // The rows of a union do not say by which edge they have come.
    const std::vector<DataType> types = views::columns_of(views[place]).value();
    for (const GroupEdge* edge : edges) {
      if (old_.graph.has_weights(*edge)) continue;
      ViewTerms terms = terms_of_view(*edge);
      const ValueOrigins origins = value_origins(old_.graph, *edge);
      std::erase_if(terms.columns, [&](const ViewTerms::Column& column) {
        return is_complete && !can_restore_values(column, types.at(column.place), origins);
      });
      candidates_->push_back({views[place], edge, is_complete, std::move(terms)});
    }
  }
  return *candidates_;
}

// The sender must continue the very state that has fed the view, so that a window is either served or still open.
bool ServedRows::has_same_sender(const GroupEdge& edge, const GroupEdge& old) const {
  if (origins_.at(edge.from) != old.from) return false;
  if (edge.from != 0) return new_.prints.of_group(edge.from) == old_.prints.of_group(old.from);
  return slot_of_input(new_.graph.graph(), edge.output->input) == slot_of_input(old_.graph.graph(), old.output->input);
}

// A plan does not say which view a query has named. If it could be one that began without earlier rows, the rows of
// another view would contradict it.
std::optional<ServedRoute> ServedRows::find_route(const GroupEdge& edge) const {
  std::optional<ServedRoute> route;
  for (const Candidate& candidate : candidates()) {
    if ((route && candidate.is_complete) || !has_same_sender(edge, *candidate.edge)) continue;
    std::optional<RewrittenEdge> rewritten = rewritten_edge(edge, candidate.terms);
    if (!rewritten) continue;
    if (!candidate.is_complete) return std::nullopt;
    route = {candidate.view, *std::move(rewritten)};
  }
  return route;
}

const ServedRoute* ServedRows::route_of(const GroupEdge& edge) const {
  if (!is_allowed_ || new_.graph.has_weights(edge) || !takes_rows_in_any_order(new_.graph, edge)) return nullptr;
  const auto [found, is_new] = routes_.try_emplace(&edge);
  if (is_new) found->second = find_route(edge);
  return found->second ? &*found->second : nullptr;
}

}  // namespace rs
