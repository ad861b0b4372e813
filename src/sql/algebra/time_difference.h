// Finds the conditions of a join that bound the distance between two times.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "sql/algebra/expr.h"

namespace rs::sql {
// What the conditions of a join say about left - right, in microseconds. Both ends are included.
struct TimeDifference {
  Expr left, right;
  std::optional<int64_t> least = {}, most = {};
  bool has_interval = false;
  std::vector<Expr> conditions = {};
};

// Returns only the differences that are bounded at both ends, by at least one interval. `left` has the left columns.
std::vector<TimeDifference> time_differences(const std::vector<Expr>& conditions, const ColumnSet& left);
}  // namespace rs::sql
