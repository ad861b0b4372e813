// Aggregates over all earlier or all later rows, which need no pairs (docs/internals/design/joins.md#derived-keys).
#pragma once
#include <utility>
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/algebra/rewrites.h"

namespace rs::sql {
// The rows of a subquery that meet equalities and one inequality with the row of an enclosing query. That is the left
// side of each, and the operands of the inequality are alike.
struct RowsInRange {
  RelationPtr relation;
  std::vector<std::pair<Expr, Expr>> keys;
  Inequality bound;
};

bool has_running_form(const Call& call);
// Gives each row of the domain the results of the calls on its range. Without rows, a count may be null instead of 0.
// *results receives the expression for each call.
Domain running_aggregate(const Domain& domain, const RowsInRange& rows, const std::vector<Call>& calls, uint32_t at,
                         Substitution* results, PlanBuilder* builder);
// Joins each row of the domain with the row of its range that comes first in `order`, if there is one.
Domain first_row_in_range(const Domain& domain, RowsInRange rows, std::vector<SortKey> order, uint32_t at,
                          PlanBuilder* builder);
}  // namespace rs::sql
