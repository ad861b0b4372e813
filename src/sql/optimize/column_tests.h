// Finds the conditions of a query on a database by which a key or an index can select its rows.
#pragma once
#include "sql/bind/database_use.h"

namespace rs::sql {
// Fills in the tests of use->reads. The plan keeps its conditions, so a test may let more rows through than those.
// Removes the calls that change neither which values are equal nor their order.
const Expr& without_order_wrappers(const Expr& value);
void find_column_tests(const RelationPtr& root, DatabaseUse* use);
}  // namespace rs::sql
