// What PostgreSQL's dialect computes in another way than that of scripts.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
// Binds an operator or a function that a statement has, in the builder's dialect. Calls that the binder composes itself
// use bind_function(), and so mean the same in both.
Expr written_call(const std::string& name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder);
Expr written_cast(const Syntax& cast, std::vector<Expr> arguments, PlanBuilder* builder);
// `add` returns the result of an aggregate or a window function in the dialect of scripts.
Expr written_aggregate(Call call, const std::function<Expr(Call)>& add, uint32_t at, PlanBuilder* builder);
// In PostgreSQL's dialect, gives each text literal the type of the values beside it.
void adapt_written_literals(const std::vector<Expr*>& values, PlanBuilder* builder);
// In PostgreSQL's dialect, gives a jsonb the form in which it is ordered.
Expr written_sort_key(Expr value, PlanBuilder* builder);
bool is_postgres_function(std::string_view name);  // The table of differences has it.
}  // namespace rs::sql
