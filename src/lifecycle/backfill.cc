#include "lifecycle/backfill.h"

#include <algorithm>

#include "connectors/remaining_input.h"
#include "engine/source/input_slots.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/result_history.h"
#include "lifecycle/row_order.h"
#include "lifecycle/served_rows.h"
#include "operators/ends/gate/gate.h"
#include "operators/ends/views/views.h"
#include "plan/group_graph.h"

namespace rs {
namespace {
// What the results after an edge expect of the earlier rows.
struct HistoryNeeds {
  bool wanted = false, forbidden = false;
};

uint32_t last_backfill(const Graph& graph, uint32_t slot) {
  const std::vector<Backfill>& backfills = graph.tasks[0].backfills;
  const auto found = std::ranges::find(backfills, slot, &Backfill::slot);
  return found != backfills.end() ? found->id : 0;
}

// Returns the id of the old view whose rows this one has, if there is such a view, and otherwise its own.
uint64_t id_of_rows(const Graph& after, size_t place) {
  const uint64_t id = views_of(after).at(place).id;
  const std::vector<ViewFill::Copy> copies = view_fill_of(after).copies;
  const auto copy = std::ranges::find(copies, id, &ViewFill::Copy::to);
  return copy != copies.end() ? copy->from : id;
}

class BackfillPlanner {
 public:
  BackfillPlanner(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, const Graph& after)
      : origins_(origins),
        old_(before),
        groups_(after),
        old_prints_(old_),
        prints_(groups_),
        old_views_(views_of(before)),
        needs_(groups_.size()) {
    for (uint32_t group = groups_.size(); group-- > 1;) {
      const TaskSpec& task = groups_.task(group);
      needs_[group].wanted |= task.fold || is_clock_task(task) || (task.program && task.program->framed);
      for (const GroupEdge* edge : groups_.edges_into(group)) {
        const HistoryNeeds own = needs_of(*edge);
        needs_[edge->from] = {needs_[edge->from].wanted || own.wanted, needs_[edge->from].forbidden || own.forbidden};
      }
    }
  }

  const GroupGraph& groups() const { return groups_; }

  HistoryNeeds needs_of(const GroupEdge& edge) const {
    const TaskSpec& task = groups_.task(edge.to);
    if (edge.output->refused) return {};
    if (edge.to == groups_.views()) {
      const bool is_kept =
          std::ranges::count(old_views_, id_of_rows(groups_.graph(), place_of(edge)), &views::Definition::id) > 0;
      return {!is_kept, is_kept};
    }
    if (const weighted::Gate* const gate = weighted::gate_of(task)) {
      const uint32_t sink = groups_.sinks_of_gate(edge.to).at(place_of(edge));
      if (gate->sinks.at(place_of(edge)).lines == weighted::GatedSink::Lines::kOrdered)
        return {.wanted = false, .forbidden = origins_[sink].has_value()};
      // The fill takes back the whole old result of a changed sink, so that sink needs all rows of the new one.
      const bool is_kept = origins_[sink] && old_prints_.of_edges(old_.edges_of_sink(*origins_[sink])) ==
                                                 prints_.of_edges(groups_.edges_of_sink(sink));
      return {!is_kept, is_kept};
    }
    if (origins_[edge.to]) return {.wanted = false, .forbidden = true};
    return task.sink ? HistoryNeeds() : needs_[edge.to];
  }

 private:
  const std::vector<std::optional<uint32_t>>& origins_;
  const GroupGraph old_, groups_;
  const Fingerprints old_prints_, prints_;
  const std::vector<views::Definition> old_views_;
  std::vector<HistoryNeeds> needs_;  // By group.
};

// Returns the old edges from the source that this one may continue.
GroupEdges former_edges(const GroupGraph& old, const GroupGraph& groups, const GroupEdge& edge, uint32_t origin) {
  if (edge.to != groups.views()) return old.edges_into(origin);
  const std::vector<views::Definition> views = views_of(old.graph());
  const auto same = std::ranges::find(views, id_of_rows(groups.graph(), place_of(edge)), &views::Definition::id);
  return same != views.end() ? old.edges_of_view(static_cast<size_t>(same - views.begin())) : GroupEdges();
}
}  // namespace

std::set<uint32_t> slots_with_history(const Graph& before, const Graph& after) {
  std::set<uint32_t> slots;
  for (size_t input = 0; input < before.inputs() && after.isolates_failures; ++input)
    if (has_history(before.source_of(input))) slots.insert(slot_of_input(before, input));
  return slots;
}

std::set<uint32_t> slots_of_late_views(const Graph& graph) {
  const GroupGraph groups(graph);
  const std::vector<views::Definition> views = views_of(graph);
  std::set<uint32_t> slots;
  for (size_t view = 0; view < views.size(); ++view)
    for (const GroupEdge* edge : began_with_all_rows(views[view]) ? GroupEdges() : groups.edges_of_view(view))
      if (!groups.has_weights(*edge)) slots.merge(trace_result(groups, {edge}).slots);
  return slots;
}

std::set<uint32_t> add_backfills(const Graph& before, const std::vector<std::optional<uint32_t>>& origins,
                                 const std::set<uint32_t>& slots, Graph* after) {
  const BackfillPlanner planner(before, origins, *after);
  const GroupGraph& groups = planner.groups();
  std::set<uint32_t> used;
  for (uint32_t group = 1; group < groups.size(); ++group) {
    for (const GroupEdge* edge : groups.edges_into(group)) {
      if (edge->from != 0 || !planner.needs_of(*edge).wanted) continue;
      const uint32_t slot = slot_of_input(*after, edge->output->input);
      if (!slots.contains(slot)) continue;
      const bool has_changes = groups.has_weights(*edge) || facts_of(groups.task(group).fold).takes_upserts;
      if (has_changes || planner.needs_of(*edge).forbidden) return {};
      for (OutputSpec* const output : groups.outputs_of(*edge, after))
        output->backfill = last_backfill(before, slot) + 1;
      used.insert(slot);
    }
  }
  for (const uint32_t slot : used) after->tasks[0].backfills.push_back({slot, last_backfill(before, slot) + 1});
  return used;
}

void set_backfill_config(uint32_t slot, const std::string& config, Graph* graph) {
  std::ranges::find(graph->tasks[0].backfills, slot, &Backfill::slot)->config = config;
}

void continue_backfills(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, Graph* after) {
  if (before.tasks[0].backfills.empty()) return;
  const GroupGraph old(before), groups(*after);
  for (uint32_t group = 1; group < groups.size(); ++group) {
    for (const GroupEdge* edge : origins[group] ? groups.edges_into(group) : GroupEdges()) {
      if (edge->from != 0 || edge->output->refused) continue;
      for (const GroupEdge* former : former_edges(old, groups, *edge, origins[group].value())) {
        if (former->from != 0 || former->is_right != edge->is_right ||
            slot_of_input(before, former->output->input) != slot_of_input(*after, edge->output->input))
          continue;
        for (OutputSpec* const output : groups.outputs_of(*edge, after))
          output->backfill = std::max(output->backfill, former->output->backfill);
      }
    }
  }
  const std::set<uint32_t> added = new_slots(before, *after);
  for (const Backfill& backfill : before.tasks[0].backfills)
    if (last_backfill(*after, backfill.slot) == 0 && !added.contains(backfill.slot))
      after->tasks[0].backfills.push_back(backfill);
}

void mark_unordered_backfills(Graph* graph) {
  if (graph->tasks[0].backfills.empty()) return;
  const GroupGraph groups(*graph);
  std::set<uint32_t> awaited;  // T9: a temporal join takes an input whose live rows are current for a complete one.
  for (uint32_t group = 1; group < groups.size(); ++group)
    if (awaits_table(groups.task(group))) awaited.merge(trace_result(groups, groups.edges_into(group)).groups);
  for (uint32_t group = 1; group < groups.size(); ++group)
    for (const GroupEdge* edge : groups.edges_into(group))
      if (edge->output->backfill != 0 && !awaited.contains(group) && gives_results_in_any_order(groups, *edge))
        for (OutputSpec* const output : groups.outputs_of(*edge, graph)) output->takes_any_order = true;
}

bool reads_history(const Graph& before, const Graph& after) {
  const std::set<uint32_t> added = new_slots(before, after);
  for (size_t input = 0; input < after.inputs() && after.isolates_failures; ++input)
    if (added.contains(slot_of_input(after, input)) && has_history(after.source_of(input))) return true;
  return begins_backfill(before, after);
}

std::vector<std::string> views_that_read_history(const Graph& before, const Graph& after) {
  if (!reads_history(before, after)) return {};
  const GroupGraph groups(after);
  const std::set<uint32_t> added = new_slots(before, after);
  const auto reads_it = [&](const GroupEdge* edge) {
    if (edge->from != 0) return false;
    const uint32_t slot = slot_of_input(after, edge->output->input);
    return added.contains(slot) ? has_history(after.source_of(edge->output->input))
                                : edge->output->backfill > last_backfill(before, slot);
  };
  const std::vector<views::Definition> views = views_of(after);
  std::vector<std::string> names;
  for (size_t view = 0; view < views.size(); ++view) {
    GroupEdges edges = groups.edges_of_view(view);
    for (const uint32_t group : trace_result(groups, edges).groups) edges.append_range(groups.edges_into(group));
    if (views[view].name != views::kIdleView && std::ranges::any_of(edges, reads_it)) names.push_back(views[view].name);
  }
  return names;
}

bool begins_backfill(const Graph& before, const Graph& after) {
  return std::ranges::any_of(after.tasks[0].backfills,
                             [&](const Backfill& each) { return each.id > last_backfill(before, each.slot); });
}
}  // namespace rs
