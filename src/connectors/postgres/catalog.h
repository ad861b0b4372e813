// Looks tables up in the system catalogs, and checks that they can take a job's rows exactly once.
#pragma once
#include <optional>
#include <string>

#include "base/error.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Returns the schema that has the table, or else the one in which it would be created. An empty schema in `table`
// stands for the search path.
StatusOr<std::string> find_schema(SqlSession* session, const TableName& table);

// Returns nothing if the table does not exist. Fails with kTableUnfit unless it is a logged table, and privileges and
// policies let the user insert into it and, with `updates`, read and update it.
StatusOr<std::optional<Table>> read_table(SqlSession* session, const TableName& name, bool updates);

// Matches the target's shape with the columns of its table, and its key with a unique index. Errors: kTableUnfit.
StatusOr<TableMapping> match_table(SqlSession* session, const Target& target, Table table);

Status check_deletion_policy(SqlSession* session, const TableName& table);  // For a table with row-level security.

Status no_such_column(ErrorId id, const Table& table, const std::string& name);
Status unfit_table(const TableName& table, std::string_view problem, std::string next);
}  // namespace rs::postgres
