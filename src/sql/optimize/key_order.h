// Orders the inner joins of changing rows by the keys of their inputs (docs/internals/design/sql.md#estimates).
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// False if no rows change, if a live source only appends, or if the written order decides which rows a join may forget.
bool may_order_by_keys(const std::vector<RelationPtr>& tables, const std::vector<Expr>& conditions,
                       const PlanBuilder& builder);

// Joins on a unique key come first, those to filtered tables before others. Joins from the key of a table to the rows
// that refer to it follow, and then all others, in the order of their conditions in the script. The result depends
// neither on estimates, nor on the order of `tables`, nor on other statements.
RelationPtr join_by_keys(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, uint32_t at,
                         PlanBuilder* builder);
}  // namespace rs::sql
