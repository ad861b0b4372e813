// Rewrites the payloads of `stats` for a version that has its measures in other places, or lacks some.
#pragma once
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
// `origins` has for each new measure its place in `old`, if it has one. Errors: kStateDamaged.
StatusOr<std::string> with_moved_measures(const StatsSpec& old, std::span<const std::optional<size_t>> origins,
                                          std::string_view payload);
}  // namespace rs::stats
