// The types that a query on views announces, unless its session has asked for those of PostgreSQL.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Clients have been written against the types of scripts, which release 0.5.0 announced. `columns` are those of `root`
// in PostgreSQL's dialect, and `former` are the types of the same query in that of scripts. A number keeps its former
// type if that can hold its values.
std::vector<DataType> announced_types(const RelationPtr& root, const std::vector<Expr>& columns,
                                      const std::vector<DataType>& former);
}  // namespace rs::sql
