// The types of expressions before Rules::has_column_types. A script that updates a job of that time is bound by these
// rules, because its stages must continue the stored ones.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "sql/algebra/expr.h"

namespace rs::sql::released {
using CallCheck = std::function<void(Expr* call)>;
Expr bind_call(std::string name, std::vector<Expr> arguments, const CallCheck& check);
DataType unify(const std::vector<Expr*>& values);
DataType aggregate_type(const std::string& name, const std::vector<Expr>& arguments);
DataType column_type(const DataType& declared);  // Of a column of a binary source.
}  // namespace rs::sql::released
