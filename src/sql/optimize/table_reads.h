// Finds out which rows of its tables a query on a database needs, beyond what its conditions say (column_tests.h).
#pragma once
#include "sql/bind/database_use.h"

namespace rs::sql {
// `columns` are those of the result.
void find_needed_ends(const RelationPtr& root, const std::vector<Expr>& columns, DatabaseUse* use);

// A join needs only those rows of a read whose column equals `value` in one of the `rows`, which keep no state.
struct JoinedValues {
  size_t read = 0, column = 0;
  RelationPtr rows;
  Expr value;
};
std::vector<JoinedValues> find_joined_values(const RelationPtr& root, const DatabaseUse& use);
}  // namespace rs::sql
