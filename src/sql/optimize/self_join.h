// A join of a relation with the maxima of its own time windows keeps the highest rows of each window. Ranking them
// needs no join, and stores only those rows.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Returns the same rows and columns without the join, or null if it is not of that form.
RelationPtr self_join_as_top(const RelationPtr& rows, const RelationPtr& maxima, std::vector<Expr> conditions,
                             PlanBuilder* builder);
}  // namespace rs::sql
