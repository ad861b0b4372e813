// The types of results. They follow from the types of the arguments, as in DuckDB (docs/concepts/types.md).
#pragma once
#include <optional>
#include <span>
#include <string>

#include "sql/algebra/expr.h"

namespace rs::sql {
// The type that holds all of these values, or kAny if there is none. It is inferred if one of theirs is.
DataType common_type(std::span<const Expr> values);

// Of + - * / // and % on two numbers.
DataType arithmetic_type(const std::string& sign, const Expr& left, const Expr& right);

// Each of these is kAny unless the type has such a part.
DataType element_type(const DataType& list);
DataType member_type(const DataType& object, const std::string& name);
Expr element_of(Expr container, Expr key);  // The call for container[key].

// Marks a result as inferred, if one of the arguments is.
DataType derived_from(DataType result, std::span<const Expr> arguments);
std::optional<int64_t> integer_of(const Expr& value);  // Of an integer literal, which may be negated.
}  // namespace rs::sql
