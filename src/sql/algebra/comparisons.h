// What the rewrites that avoid comparing all pairs of rows need to know about a comparison
// (docs/internals/design/joins.md#derived-keys).
#pragma once
#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// True if the script may have those rewrites. Spark never has them.
bool derives_keys(const PlanBuilder& builder);
// True if keys, sorts, min() and max() treat the two operands of a bound comparison as the comparison does.
bool are_alike(const Expr& a, const Expr& b);
// True for constants, and for sums and differences of columns whose types are certain.
bool cannot_fail(const Expr& value);
// True if the operand can be computed even for rows that another condition would exclude.
bool is_safe_operand(const Expr& operand);
bool is_safe_call(const Call& call);  // The same for an aggregate. A sum refuses a word among sampled numbers.
// The same for the columns that a subquery computes after its conditions on an enclosing query.
bool has_safe_outputs(const Relation& subquery);
const Expr& without_collation(const Expr& operand);
Expr collated_like(const Expr& operand, Expr value);  // Returns the value with the collation of the operand, if any.
Expr both_booleans();                                 // The list by which the rewrite of NOT IN repeats a row.
// Two operands that are alike have the same result exactly if a join pairs them, or if both are null. The operand
// counts as null unless `is_present` holds.
Expr null_safe_key(const Expr& operand, const PlanBuilder& builder, const std::optional<Expr>& is_present = {});
}  // namespace rs::sql
