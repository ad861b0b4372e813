// The types of operators and functions, and what they do differently in SQL.
#pragma once
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
Expr bind_literal(const Syntax& literal, PlanBuilder* builder);
// Checks the call as the verbs would, so that a mistake is shown in the script.
Expr bind_function(std::string name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder);
// Converts values that become one column, and returns its type.
Type unify(const std::vector<Expr*>& values);
}  // namespace rs::sql
