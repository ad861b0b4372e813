// Finds the edges of a new plan whose past appended rows are those that a view of the old plan holds
// (docs/internals/design/updates.md#the-rows-of-a-served-view). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "lifecycle/fingerprint.h"
#include "lifecycle/rewritten_edge.h"
#include "views/definition.h"

namespace rs {

// A view of the first start has the id of its name. An update gives an even id to a view that lacks no earlier rows.
bool began_with_all_rows(const views::Definition& view);

struct ServedRoute {
  views::Definition view;  // Of the old plan.
  RewrittenEdge rewritten;
};

class ServedRows {
 public:
  struct Plan {
    const GroupGraph& graph;
    const Fingerprints& prints;
  };
  // All arguments must outlive this. `origins` is JobChange::groups. It may still change, but not for the sender of an
  // edge that has been asked for. Unless `is_allowed`, no edge has a route.
  ServedRows(Plan before, Plan after, const std::vector<std::optional<uint32_t>>& origins, bool is_allowed);

  // Returns null unless a view has exactly the rows that have passed this edge, and takes_rows_in_any_order() holds.
  const ServedRoute* route_of(const GroupEdge& edge) const;
  bool has_all_rows_for_totals(uint32_t group) const;  // can_compute_totals() holds, and each of its edges has a route.

 private:
  struct Candidate {
    views::Definition view;
    const GroupEdge* edge = nullptr;
    bool is_complete = false;
    ViewTerms terms;  // Those of a complete view have only the columns whose values can be restored.
  };
  const std::vector<Candidate>& candidates() const;
  bool has_same_sender(const GroupEdge& edge, const GroupEdge& old) const;
  std::optional<ServedRoute> find_route(const GroupEdge& edge) const;

  const Plan old_, new_;
  const std::vector<std::optional<uint32_t>>& origins_;
  const bool is_allowed_;
  mutable std::optional<std::vector<Candidate>> candidates_;
  mutable std::map<const GroupEdge*, std::optional<ServedRoute>> routes_;
};

}  // namespace rs
