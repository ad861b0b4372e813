// The keys of sql/algebra/keys.h before Rules::has_column_types. A prefix made any text a word, which the verbs compare
// by bytes. The states of such jobs hold these keys.
#pragma once
#include <vector>

#include "sql/algebra/expr.h"

namespace rs::sql::released {
Expr with_prefix(Expr value);  // Values that are not text pass unchanged.
Expr without_prefix(Expr value);
Expr group_key(Expr value);
Expr match_key(Expr value);
Expr identity_key(Expr value);
Expr row_key(std::vector<Expr> values);
}  // namespace rs::sql::released
