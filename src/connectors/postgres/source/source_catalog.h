// What a source asks the catalog. Nothing here changes the database.
#pragma once
#include <string>
#include <vector>

#include "connectors/postgres/source/source_table.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Looks the table up by its name, and takes no lock.
StatusOr<TableState> read_table_state(SqlSession* sql, const TableName& name);
// True if the table's files are no longer those that the snapshot of the open transaction knows.
StatusOr<bool> is_rewritten(SqlSession* sql, const SourceTable& table);

// Fills in what the server knows of a table or query. Errors: kTableNotFollowed, and those of the session.
Status complete_source_table(SqlSession* sql, bool follows, SourceTable* table);

// The query for the rows of a table. If it has a key, they are in its order, and follow `after` unless that is empty.
std::string select_rows(const SourceTable& table, const std::vector<std::string>& after);
std::string quote_text(std::string_view text);  // As a literal, whatever the settings of the session are.
Status not_followed(const SourceTable& table, const std::string& why, const std::string& next);  // kTableNotFollowed
}  // namespace rs::postgres
