#include "lifecycle/past_rows.h"

#include "engine/source/input_slots.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/stored_results.h"

namespace rs {

void PastRows::Gap::add(const Gap& other) {
  slots.insert(other.slots.begin(), other.slots.end());
  has_deletions |= other.has_deletions;
  has_table |= other.has_table;
  missed.insert(other.missed.begin(), other.missed.end());
}

PastRows::PastRows(const GroupGraph& graph, std::vector<bool> has_state, uint32_t first_new_slot)
    : graph_(graph), has_state_(std::move(has_state)), first_new_slot_(first_new_slot), slots_(graph.size()) {
  for (uint32_t group = 0; group < graph.size(); ++group) {
    const GroupEdges edges = graph.edges_into(group);
    for (const GroupEdge* edge : edges) {
      if (edge->from == 0) slots_[group].insert(slot_of(*edge));
      slots_[group].insert(slots_[edge->from].begin(), slots_[edge->from].end());
    }
    gaps_.push_back(gap(edges));
  }
}

uint32_t PastRows::slot_of(const GroupEdge& edge) const { return slot_of_input(graph_.graph(), edge.output->input); }

PastRows::Way PastRows::way(const GroupEdge& edge) const {
  const TaskSpec &sender = graph_.task(edge.from), &receiver = graph_.task(edge.to);
  if (weighted::takes_weights(sender)) {
    using weighted::StoredResult;
    const StoredResult stored = has_state_[edge.from] ? weighted::stored_result_of(sender) : StoredResult::kNone;
    return stored == StoredResult::kLines ? Way::kLines : stored == StoredResult::kInput ? Way::kInput : Way::kComputed;
  }
  if (sender.kind == TaskKind::kTransparent && graph_.has_weights(edge)) return Way::kComputed;
  const VerbFacts facts = facts_of(sender.fold);
  const bool has_totals = has_state_[edge.from] && facts.aggregates != nullptr && facts.timing == nullptr &&
                          sender.emit_changes && facts_of(receiver.fold).takes_upserts;
  return has_totals ? Way::kTotals : Way::kNone;
}

PastRows::Gap PastRows::gap(const GroupEdge& edge) const {
  const Way how = way(edge);
  const std::vector<uint32_t>& missed = graph_.task(edge.from).missed_slots;
  if (how != Way::kNone && how != Way::kComputed) return {.missed = {missed.begin(), missed.end()}};
  Gap found = gaps_.at(edge.from);
  if (how == Way::kComputed) {
    found.has_deletions |=
        (has_state_[edge.from] || graph_.task(edge.from).kind == TaskKind::kTransparent) && !found.slots.empty();
    return found;
  }
  found.slots = edge.from == 0 ? std::set{slot_of(edge)} : slots_[edge.from];
  std::erase_if(found.slots, [this](uint32_t slot) { return slot >= first_new_slot_; });
  found.has_deletions = !found.slots.empty() && graph_.has_weights(edge);
  return found;
}

PastRows::Gap PastRows::gap(const GroupEdges& edges) const {
  Gap all;
  for (const GroupEdge* edge : edges) all.add(gap(*edge));
  return all;
}

}  // namespace rs
