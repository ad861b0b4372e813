// Prepares inner joins on inequalities or on OR, so that they need not compare all pairs of rows
// (docs/internals/design/joins.md#ranges).
#pragma once
#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Returns a relation with the rows of the join. Each comparison between its inputs then has two plain columns.
RelationPtr with_ranges(Relation join, PlanBuilder* builder);
// True if the conditions bound a value of one input from both sides by values of the other.
bool encloses_range(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right);
}  // namespace rs::sql
