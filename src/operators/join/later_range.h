// The inequalities after a join with weights, by which it finds its pairs (docs/internals/design/joins.md#ranges).
#pragma once
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "operators/join/specs.h"

namespace rs::joins {
// The result is true without a test if the flag is null.
rows::Expression flagged_condition(const rows::Expression& condition, rows::Slot flag);
std::vector<rows::Expression> conjuncts_of(const rows::Expression& condition);

// `after` begins by parsing the joined line, which has so many `values` of each input, and ends in `results`. Only the
// first conjuncts count, because an earlier one could fail on a pair that the join leaves out.
std::optional<JoinRange> later_range(const rows::Program& after, std::span<const rows::Slot> results,
                                     std::array<uint32_t, 2> values);
}  // namespace rs::joins
