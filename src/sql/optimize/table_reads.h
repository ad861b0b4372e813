// Finds out which rows of its tables a query on a database needs, beyond what its conditions say (column_tests.h).
#pragma once
#include "sql/bind/database_use.h"

namespace rs::sql {
// `columns` are those of the result.
void find_needed_ends(const RelationPtr& root, const std::vector<Expr>& columns, DatabaseUse* use);
void find_joined_keys(const RelationPtr& root, DatabaseUse* use);
}  // namespace rs::sql
