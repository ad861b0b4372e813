// Turns the state of `stats` on appended rows into that of its next version, which has other measures or gains or loses
// a time to live. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lifecycle/kept_measures.h"
#include "operators/aggregate/stats/specs.h"

namespace rs {

// Returns the groups of `stats` that continue a state without a time to live, and have one. `origins` is
// JobChange::groups.
std::set<uint32_t> groups_that_gain_expiry(const GroupGraph& before, const GroupGraph& after,
                                           const std::vector<std::optional<uint32_t>>& origins);

// Takes a payload of the old state. A time to live that is gained begins at `micros`, for all keys.
StatusOr<std::string> carried_totals(const KeptMeasures& kept, const StatsSpec& old, int64_t micros,
                                     std::string_view payload);

}  // namespace rs
