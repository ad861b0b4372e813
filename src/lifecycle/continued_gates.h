// Pairs the gates of an update with the old ones, so that the lines which they hold still reach their sinks. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/status.h"
#include "plan/group_graph.h"

namespace rs {

// A gate continues the one that has held the lines of any of its sinks, and knows those by their former ids. `origins`
// is JobChange::groups, and must already have those of the sinks. `groups` is made of *after. Errors: kUpdateRefused.
Status continue_gates(const GroupGraph& before, const GroupGraph& groups, uint32_t layout,
                      std::vector<std::optional<uint32_t>>* origins, Graph* after);

}  // namespace rs
