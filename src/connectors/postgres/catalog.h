// Looks tables up in the system catalogs, and checks that they can take a job's rows exactly once.
#pragma once
#include <optional>
#include <string>

#include "connectors/postgres/copy_encoder.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Returns the schema that has the table, or else the one in which it would be created. An empty schema in `table`
// stands for the search path.
StatusOr<std::string> find_schema(SqlSession* session, const TableName& table);
Status check_may_create(SqlSession* session, const TableName& table);

// Returns nothing if the table does not exist. Fails with kTableUnfit unless it is a logged table, and the user may
// insert into it and, with `updates`, read and update it.
StatusOr<std::optional<TableColumns>> read_columns(SqlSession* session, const TableName& table, bool updates);

// Matches the target's shape with the columns of its table, and its key with a unique index. Errors: kTableUnfit.
StatusOr<CopyEncoder::Options> match_table(SqlSession* session, const Target& target, TableColumns columns);
Status no_such_column(const TableName& table, const TableColumns& columns, const std::string& name);
}  // namespace rs::postgres
