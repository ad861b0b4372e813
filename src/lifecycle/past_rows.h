// Tells how the rows that have so far passed an edge of a plan can be produced again from the states of its tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "plan/group_graph.h"

namespace rs {

class ServedRows;

class PastRows {
 public:
  enum class Way : uint8_t {
    kNone,   // There are none, or they are lost.
    kLines,  // See weighted::StoredResult for these two.
    kInput,
    kTotals,    // They are the results of `stats` on appended rows, which replace each other.
    kComputed,  // The sender's operator computes them from the past rows of its own edges.
    kServed,    // A view holds them (served_rows.h).
  };
  struct Gap {
    std::set<uint32_t> slots = {};   // Of the inputs whose past rows are needed, but not kept.
    bool has_deletions = false;      // Later changes may delete those rows, so the receiver cannot do without them.
    bool has_table = false;          // They are the table of a temporal join, which cannot do without them either.
    std::set<uint32_t> missed = {};  // Of the inputs whose past rows some of the kept states have never seen.
    void add(const Gap& other);
  };
  // What a new plan can take from the old one, beside the states that it continues as they are.
  struct Inherited {
    const ServedRows* served = nullptr;  // It must outlive this.
    std::set<uint32_t> gaining_expiry;   // See carried_totals.h.
    std::set<uint32_t> backfilled = {};  // The slots whose past is read again for the groups without a state.
  };

  // `has_state` says for each group whether its state is known. The inputs in `new_slots` have no past.
  PastRows(const GroupGraph& graph, std::vector<bool> has_state);
  PastRows(const GroupGraph& graph, std::vector<bool> has_state, std::set<uint32_t> new_slots, Inherited inherited);

  Way way(const GroupEdge& edge) const;
  Gap gap(const GroupEdges& edges) const;
  // True for a new `stats` or DISTINCT on appended rows whose past rows are all served, or computed from those.
  bool computes_totals(uint32_t group) const { return computed_totals_.contains(group); }
  const std::set<uint32_t>& slots_before(uint32_t group) const {
    return slots_[group];
  }  // Of all inputs that reach it.

  // Returns the slots whose past rows a group lacks if no fill supplies any.
  std::set<uint32_t> lacking_slots(uint32_t group) const;

 private:
  uint32_t slot_of(const GroupEdge& edge) const;
  Gap gap(const GroupEdge& edge) const;
  bool has_rows_for_totals(uint32_t group) const;

  const GroupGraph& graph_;
  const std::vector<bool> has_state_;
  const std::set<uint32_t> new_slots_;
  const Inherited inherited_;
  std::set<uint32_t> computed_totals_;
  std::vector<std::set<uint32_t>> kept_slots_;  // By group: those that reach it through a known state.
  std::vector<std::set<uint32_t>> slots_;       // By group.
  std::vector<Gap> gaps_;                       // By group: those of its edges together.
};

}  // namespace rs
