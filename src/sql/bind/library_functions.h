// Binds the functions whose description states their types, and those on lists, maps and structs.
#pragma once
#include <string>

#include "sql/bind/bindings.h"

namespace rs::sql {
// Gives the arguments the forms that the description asks for. Their number has been checked.
// With `sorts`, the function gets its list in a form that has the order of SQL.
Expr described_call(const FunctionCall& call, bool sorts = false);
// The type that the entry of a function gives to its result, whatever the arguments are.
DataType declared_result(const rows::Function& function);
bool takes_list(const std::string& function);  // As its first argument.

DataType list_type(DataType element);  // Of a list that a function has made.
// `number` tells a lambda from those that enclose it.
Expr lambda_argument(size_t number, rows::LambdaArgument which, DataType type);
Expr map_of_pairs(const Expr& pairs, const DataType& key, const DataType& value);  // Of a list of [key, value].
}  // namespace rs::sql
