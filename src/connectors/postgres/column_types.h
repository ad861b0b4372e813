// Chooses the types of the columns that the sink creates.
#pragma once
#include <string_view>

#include "base/status.h"
#include "connectors/postgres/table.h"
#include "connectors/table_shape.h"

namespace rs::postgres {
constexpr size_t kMaxColumns = 1600;  // The limit of PostgreSQL.

// Returns the columns that `existing` lacks for the shape and for the JSON objects in `sample`. A column has the type
// that the shape gives it if that is final, or else one that fits the inferred type and all its values in the sample.
// If the table cannot have a column for a
// member of the sample, it is left out. For a column of the shape, that is kTableUnfit.
StatusOr<TableColumns> missing_columns(const TableColumns& existing, const TableShape& shape, std::string_view sample);

// True if the shape names all columns and has a type for each, so that a table needs no rows to be created.
bool has_all_types(const TableShape& shape);

std::string final_sql_type(const DataType& type);  // That of a new column for values of this type.
bool has_type(const TableColumn& existing, const std::string& type);

Status no_room_for_column(std::string_view name);  // The kRowRejected for a member that has been left out.
}  // namespace rs::postgres
