// Binds the functions whose description states their types, and those that consist of several calls.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "rows/functions/function.h"
#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Gives the arguments the forms that the description asks for. Their number has been checked.
Expr described_call(const rows::Function& function, std::vector<Expr> arguments, PlanBuilder* builder);
// Returns nothing unless the call makes a struct, a series or the like from other functions.
std::optional<Expr> composed_call(const std::string& name, std::vector<Expr> arguments, uint32_t at,
                                  PlanBuilder* builder);
bool takes_list(const std::string& function);  // As its first argument.

DataType list_type(DataType element);  // Of a list that a function has made.
// `number` tells a lambda from those that enclose it.
Expr lambda_argument(size_t number, rows::LambdaArgument which, DataType type);
Expr map_of_pairs(const Expr& pairs, const DataType& key, const DataType& value);  // Of a list of [key, value].
}  // namespace rs::sql
