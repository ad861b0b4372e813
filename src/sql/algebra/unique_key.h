// Finds the columns that identify the rows of a relation.
#pragma once
#include <optional>
#include <vector>

#include "sql/algebra/relation.h"

namespace rs::sql {
// No two rows agree in all these columns. It is unset if no such columns are known.
using UniqueKey = std::optional<ColumnSet>;

// Returns the column whose different values stay different in `value`. The sink checks the rare cast that merges two.
std::optional<ColumnId> identified_column(const Expr& value);
UniqueKey key_of_values(const std::vector<Expr>& values);  // The columns that these identify, if all of them do.
UniqueKey projected_key(const ColumnSet& key, const std::vector<Output>& outputs);
// What stands for a column of the key after a projection. With the second, the key does not depend on which input of an
// inner join is the left one.
enum class KeyCopies : uint8_t { kOnlyItself, kAlsoEqualColumns };
UniqueKey unique_key(const RelationPtr& root, KeyCopies copies = KeyCopies::kOnlyItself);
}  // namespace rs::sql
