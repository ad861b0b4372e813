#include "lifecycle/backfill.h"

#include <algorithm>

#include "connectors/remaining_input.h"
#include "engine/source/input_slots.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/result_history.h"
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

class BackfillPlanner {
 public:
  BackfillPlanner(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, const Graph& after)
      : origins_(origins),
        old_(before),
        groups_(after),
        old_prints_(old_),
        prints_(groups_),
        old_views_(views_of(before)),
        views_(views_of(after)),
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
      const bool is_kept = std::ranges::count(old_views_, views_.at(place_of(edge)).id, &views::Definition::id) > 0;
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
  const std::vector<views::Definition> old_views_, views_;
  std::vector<HistoryNeeds> needs_;  // By group.
};

// Returns the old edges from the source that this one may continue.
GroupEdges former_edges(const GroupGraph& old, const GroupGraph& groups, const GroupEdge& edge, uint32_t origin) {
  if (edge.to != groups.views()) return old.edges_into(origin);
  const std::vector<views::Definition> views = views_of(old.graph());
  const auto same = std::ranges::find(views, views_of(groups.graph()).at(place_of(edge)).id, &views::Definition::id);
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

bool reads_history(const Graph& before, const Graph& after) {
  const std::set<uint32_t> added = new_slots(before, after);
  for (size_t input = 0; input < after.inputs() && after.isolates_failures; ++input)
    if (added.contains(slot_of_input(after, input)) && has_history(after.source_of(input))) return true;
  return begins_backfill(before, after);
}

bool begins_backfill(const Graph& before, const Graph& after) {
  return std::ranges::any_of(after.tasks[0].backfills,
                             [&](const Backfill& each) { return each.id > last_backfill(before, each.slot); });
}
}  // namespace rs
