// What the optimizer can conclude from conditions.
#pragma once
#include <optional>
#include <vector>

#include "sql/algebra/expr.h"
#include "sql/algebra/relation.h"

namespace rs::sql {
// Returns the conjuncts of a condition, after moving those that all terms of an OR share out of it.
std::vector<Expr> factored_conjuncts(const Expr& condition);
// For an OR over several tables, returns a weaker condition that uses only `columns`, if there is one.
std::optional<Expr> implied_condition(const Expr& condition, const ColumnSet& columns);
// Returns conditions on single columns that every row meets if it meets all of one of the lists. They cannot fail.
std::vector<Expr> shared_conditions(const std::vector<std::vector<Expr>>& lists);
// For each equality of two columns among `equalities`, applies the `known` comparisons of one column to the other.
std::vector<Expr> carried_conditions(const std::vector<Expr>& known, const std::vector<Expr>& equalities);
// True if the condition only compares columns with each other or with literals, and so fails on no row.
bool never_fails(const Expr& condition);
// True if the condition cannot be true when all of `columns` are null.
bool rejects_nulls(const Expr& condition, const ColumnSet& columns);
// Returns the columns that a projection sets to null, as each half of a full join does with those of one table.
ColumnSet null_outputs(const Relation& relation);
}  // namespace rs::sql
