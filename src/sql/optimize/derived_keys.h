// Finds keys for joins whose conditions are not plain equalities (docs/internals/design/joins.md#derived-keys).
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Turns each null-safe equality between two of the tables into a plain one, and solves equations such as a - b = 1.
// The conditions keep their meaning, so this suits every kind of join.
void derive_equalities(const std::vector<RelationPtr>& tables, std::vector<Expr>* conditions, PlanBuilder* builder);
// Turns `id IN (x, y)` and `id = ANY (list)` into equalities, by giving a table a row for each distinct element. The
// tables must be those of inner joins.
void unnest_searched_lists(std::vector<RelationPtr>* tables, std::vector<Expr>* conditions, PlanBuilder* builder);
// If a finite semi or anti join has one inequality beside its keys, only the least and the greatest right value of each
// key matter. Returns a join with those, or null.
RelationPtr join_with_extremes(const Relation& join, const JoinConditions& split, PlanBuilder* builder);
}  // namespace rs::sql
