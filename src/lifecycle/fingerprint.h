// Identifies what a group of tasks computes from the sources, so that an update can find the states that stay valid.
//
// Equal fingerprints mean the same expressions, operators and inputs, and so the same bytes for a deletion as for its
// insertion (R3). Places in the script, the numbers of slots and the other branches of the job do not matter.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "plan/group_graph.h"

namespace rs {

class Fingerprints {
 public:
  explicit Fingerprints(const GroupGraph& graph);  // The graph must outlive this.

  uint64_t of_group(uint32_t group) const { return groups_.at(group); }
  uint64_t of_edges(const GroupEdges& edges) const;  // Their order does not matter.

  // For `stats` on appended rows: a fingerprint of its input and its keys, followed by one for each aggregate. It is
  // empty for other groups.
  std::vector<uint64_t> of_aggregates(uint32_t group) const;

 private:
  // `aggregates` is the number that a `stats` keeps of its own, if it is set.
  uint64_t of_edge(const GroupEdge& edge, std::optional<size_t> aggregates = {}) const;

  const GroupGraph& graph_;
  std::vector<uint64_t> groups_;
};

}  // namespace rs
