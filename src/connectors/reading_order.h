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
}  // namespace rs
