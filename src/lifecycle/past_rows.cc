#include "lifecycle/past_rows.h"

#include <utility>

#include "engine/source/input_slots.h"
#include "lifecycle/row_order.h"
#include "lifecycle/served_rows.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/stored_results.h"

namespace rs {

void PastRows::Gap::add(const Gap& other) {
  slots.insert(other.slots.begin(), other.slots.end());
  has_deletions |= other.has_deletions;
  has_table |= other.has_table;
  missed.insert(other.missed.begin(), other.missed.end());
}

PastRows::PastRows(const GroupGraph& graph, std::vector<bool> has_state)
    : PastRows(graph, std::move(has_state), {}, {}) {}

PastRows::PastRows(const GroupGraph& graph, std::vector<bool> has_state, std::set<uint32_t> new_slots,
                   Inherited inherited)
    : graph_(graph),
      has_state_(std::move(has_state)),
      new_slots_(std::move(new_slots)),
      inherited_(std::move(inherited)),
      kept_slots_(graph.size()),
      slots_(graph.size()) {
  const std::optional<uint32_t> views = graph.views();
  for (uint32_t group = 0; group < graph.size(); ++group) {
    const GroupEdges edges = graph.edges_into(group);
    for (const GroupEdge* edge : edges) {
      if (edge->from == 0) slots_[group].insert(slot_of(*edge));
      slots_[group].insert(slots_[edge->from].begin(), slots_[edge->from].end());
      const std::set<uint32_t>& kept = has_state_[edge->from] ? slots_[edge->from] : kept_slots_[edge->from];
      kept_slots_[group].insert(kept.begin(), kept.end());
    }
    gaps_.push_back(group == views ? Gap() : gap(edges));  // Nothing is computed from what that task emits.
    if (has_rows_for_totals(group)) computed_totals_.insert(group);
  }
}

// The current rows of a sender with weights are not all those that it has sent.
bool PastRows::has_rows_for_totals(uint32_t group) const {
  if (inherited_.served == nullptr || has_state_[group] || !gaps_[group].slots.empty()) return false;
  bool has_rows = false;
  for (const GroupEdge* edge : graph_.edges_into(group)) {
    const Way how = way(*edge);
    if (how != Way::kNone && how != Way::kServed && !computes_totals(edge->from)) return false;
    has_rows |= how != Way::kNone;
  }
  return has_rows && can_compute_totals(graph_, group);
}

uint32_t PastRows::slot_of(const GroupEdge& edge) const { return slot_of_input(graph_.graph(), edge.output->input); }

std::set<uint32_t> PastRows::lacking_slots(uint32_t group) const {
  std::set<uint32_t> slots = slots_[group];
  std::erase_if(slots, [&](uint32_t slot) {
    return new_slots_.contains(slot) ||
           (inherited_.backfilled.contains(slot) && !has_state_[group] && !kept_slots_[group].contains(slot));
  });
  return slots;
}

PastRows::Way PastRows::way(const GroupEdge& edge) const {
  const TaskSpec &sender = graph_.task(edge.from), &receiver = graph_.task(edge.to);
  if (weighted::takes_weights(sender)) {
    using weighted::StoredResult;
    const StoredResult stored = has_state_[edge.from] ? weighted::stored_result_of(sender) : StoredResult::kNone;
    return stored == StoredResult::kLines ? Way::kLines : stored == StoredResult::kInput ? Way::kInput : Way::kComputed;
  }
  if (sender.kind == TaskKind::kTransparent && graph_.has_weights(edge)) return Way::kComputed;
  if (computes_totals(edge.from)) return Way::kComputed;
  // A new converter could not tell when the keys of a kept state expire, unless their time to live begins now.
  const VerbFacts facts = facts_of(sender.fold);
  if (has_state_[edge.from] && facts.aggregates != nullptr && sender.emit_changes &&
      facts_of(receiver.fold).takes_upserts &&
      (facts.timing == nullptr || inherited_.gaining_expiry.contains(edge.from)))
    return Way::kTotals;
  // A served row may be spelled otherwise than the one in a kept state, whose deletions would then match nothing (R3).
  const bool has_other_rows =
      has_state_[edge.to] && edge.to != graph_.views() && weighted::gate_of(receiver) == nullptr;
  const bool is_served =
      inherited_.served != nullptr && !has_other_rows && inherited_.served->route_of(edge) != nullptr;
  return is_served ? Way::kServed : Way::kNone;
}

PastRows::Gap PastRows::gap(const GroupEdge& edge) const {
  const Way how = way(edge);
  if (how == Way::kServed && edge.from == 0) return {};
  const std::vector<uint32_t>& missed = graph_.task(edge.from).missed_slots;
  if (how != Way::kNone && how != Way::kComputed) return {.missed = {missed.begin(), missed.end()}};
  Gap found = gaps_.at(edge.from);
  if (how == Way::kComputed) {
    found.has_deletions |=
        (has_state_[edge.from] || graph_.task(edge.from).kind == TaskKind::kTransparent) && !found.slots.empty();
    return found;
  }
  found.slots = lacking_slots(edge.from);
  if (edge.from == 0 && !new_slots_.contains(slot_of(edge)) && !inherited_.backfilled.contains(slot_of(edge)))
    found.slots = {slot_of(edge)};
  found.has_deletions = !found.slots.empty() && graph_.has_weights(edge);
  return found;
}

PastRows::Gap PastRows::gap(const GroupEdges& edges) const {
  Gap all;
  for (const GroupEdge* edge : edges) all.add(gap(*edge));
  return all;
}

}  // namespace rs
