// The types of operators and functions, and what they do differently in SQL.
#pragma once
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
Expr bind_literal(const Syntax& literal, PlanBuilder* builder);
// Checks the call as the verbs would, so that a mistake is shown in the script.
Expr bind_function(std::string name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder);
void check_call(Expr call, PlanBuilder* builder);

// Refuses a feature in a script that continues a job of a release without column types.
void fail_without_types(uint32_t at, const std::string& feature, PlanBuilder* builder);
}  // namespace rs::sql
