// The order in which the finite inputs of a job are read, if its joins say which side they store.
#pragma once
#include <cstdint>
#include <vector>

#include "engine/graph.h"

namespace rs {
// Returns a rank for each input, such that all that feeds one side of a join comes before the rest of its other side.
// That is the right side with `store=right`, and otherwise the one whose largest input has fewer bytes in `sizes`. The
// result is empty unless some join has that option.
std::vector<uint64_t> ranks_of_inputs(const Graph& graph, const std::vector<uint64_t>& sizes);

// Returns the inputs that feed the tables of the temporal joins whose events come from this input. The result has no
// input that feeds events itself, so that no two inputs wait for each other.
std::vector<size_t> tables_before(const Graph& graph, size_t input);
}  // namespace rs
