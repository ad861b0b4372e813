// The aggregates of GROUPING SETS, ROLLUP and CUBE.
#pragma once
#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
struct GroupedSet {
  RelationPtr relation;
  std::map<size_t, Expr> keys;  // Its columns, by the indexes in the set.
  std::vector<Expr> results;    // One for each call.
};

// Each set has indexes into `keys`. If exact results can be merged, a set is computed from the groups of an earlier one
// that has all its keys, and otherwise from the input.
std::vector<GroupedSet> grouped_sets(const RelationPtr& input, const std::vector<Output>& keys,
                                     const std::vector<std::set<size_t>>& sets, const std::vector<Call>& calls,
                                     uint32_t at, PlanBuilder* builder);
}  // namespace rs::sql
