// What a source asks the catalog. Nothing here changes the database.
#pragma once
#include <string>
#include <vector>

#include "connectors/postgres/source/source_table.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// A condition in SQL, and the advice for it. The wildcard makes any replication session a synchronous standby, for
// whose confirmation commits wait.
constexpr const char* kHasStandbyWildcard = "strpos(current_setting('synchronous_standby_names'), '*') > 0";
constexpr const char* kStandbyWildcardHarm = "synchronous_standby_names has *, so commits could wait for the job";
constexpr const char* kStandbyWildcardAdvice = "name the standbys in that setting instead of *";

// Looks the table up by its name, and takes no lock. It also works in a replication session.
StatusOr<TableState> read_table_state(SqlSession* sql, const TableName& name);
// True if the table's files are no longer those that the snapshot of the open transaction knows.
StatusOr<bool> is_rewritten(SqlSession* sql, const SourceTable& table);

// Fills in what the server knows of a table or query. Errors: kTableNotFollowed, and those of the session.
// *state is set if the table is to be followed.
Status complete_source_table(SqlSession* sql, bool follows, SourceTable* table, TableState* state);

// The query for the rows of a table. If it has a key, they are in its order, and follow `after` unless that is empty.
std::string select_rows(const SourceTable& table, const std::vector<std::string>& after);
std::string quote_text(std::string_view text);  // As a literal, whatever the settings of the session are.
Status not_followed(const SourceTable& table, const std::string& why, const std::string& next);  // kTableNotFollowed
}  // namespace rs::postgres
