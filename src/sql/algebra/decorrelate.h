// Turns a relation that uses columns of an enclosing query into one that can be joined with that query. The general
// method is that of Neumann and Kemper, "Unnesting Arbitrary Queries" (2015).
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// The rows of a subquery for all rows of `outer` at once.
struct Decorrelated {
  RelationPtr relation;
  // A row of `outer` gets the rows of `relation` for which the two sides of each pair are equal.
  std::vector<std::pair<Expr, Expr>> keys;
  std::vector<Expr> others = {};  // These conditions must hold too. Only decorrelate_for_semi_join() returns any.

  std::vector<Expr> conditions() const;
};

// The result has the columns of `inner`, and others.
Decorrelated decorrelate(const RelationPtr& outer, const RelationPtr& inner, uint32_t at, PlanBuilder* builder);
Decorrelated decorrelate_for_semi_join(const RelationPtr& outer, const RelationPtr& inner, uint32_t at,
                                       PlanBuilder* builder);

// Joins each row of `outer` with the one row of `aggregate`, which has no keys. *results receives the expression that
// stands for each of its columns.
RelationPtr attach_aggregate(const RelationPtr& outer, const RelationPtr& aggregate, Substitution* results,
                             PlanBuilder* builder);
}  // namespace rs::sql
