// Tells which stages of a plan can take their appended rows in any order. Pure.
#pragma once
#include <cstdint>

#include "plan/group_graph.h"

namespace rs {
// True if the receiver's state depends neither on the order of its appended rows nor on their times.
bool takes_rows_in_any_order(const GroupGraph& graph, const GroupEdge& edge);
// True if the group is a `stats` or a DISTINCT on appended rows whose results a fill can pass to all its receivers.
bool can_compute_totals(const GroupGraph& graph, uint32_t group);
// True if no result after this edge depends on the order of its rows, once it has them all.
bool gives_results_in_any_order(const GroupGraph& graph, const GroupEdge& edge);
}  // namespace rs
