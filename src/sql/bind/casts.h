// Explicit casts, declared columns, and the conversions of values that become one column.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
// `arguments` are those of the tree, which has a target. The type of a declared column is a constraint.
Expr bind_cast(const Syntax& cast, std::vector<Expr> arguments, bool is_declaration, PlanBuilder* builder);

Expr cast_to_type(Expr value, const DataType& target, uint32_t at, PlanBuilder* builder);  // As CAST does.
// Converts values that become one column, and returns its type.
DataType unify(const std::vector<Expr*>& values, PlanBuilder* builder);

// A sampled fraction is held as an exact number. This makes it the float that its type says.
Expr as_float_if_double(Expr value);
}  // namespace rs::sql
