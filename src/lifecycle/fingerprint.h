// Identifies what a group of tasks computes from the sources, so that an update can find the states that stay valid.
//
// Equal fingerprints mean the same expressions, operators and inputs, and so the same bytes for a deletion as for its
// insertion (R3). Places in the script, the numbers of slots and the other branches of the job do not matter.
#pragma once

#include <cstdint>
#include <vector>

#include "operators/planning/symbolic_run.h"
#include "plan/group_graph.h"

namespace rs {

SymbolicLines lines_after(const OperatorSpecPtr& spec, const SymbolicLines& input);

class Fingerprints {
 public:
  explicit Fingerprints(const GroupGraph& graph);  // The graph must outlive this.

  uint64_t of_group(uint32_t group) const { return groups_.at(group); }
  uint64_t of_edges(const GroupEdges& edges) const;     // Their order does not matter.
  SymbolicLines lines_of(const GroupEdge& edge) const;  // Those that enter its combiner.

 private:
  uint64_t of_edge(const GroupEdge& edge) const;

  const GroupGraph& graph_;
  std::vector<uint64_t> groups_;
};

}  // namespace rs
