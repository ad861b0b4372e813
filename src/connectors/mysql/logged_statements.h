// Applies to the followed tables what the log says of them in statements, such as ALTER TABLE. Pure.
#pragma once
#include <vector>

#include "connectors/capture/change_writer.h"
#include "connectors/mysql/upstream.h"

namespace rs::mysql {
// True if the statement names a table that an input matches.
bool concerns(const Statement& statement, const Subscription& subscription);
void fold_names(Statement* statement);  // For LogState::folds_names.

// REQUIRES: the tables have been reviewed since the server has executed the statement.
Status apply_statement(const Statement& statement, const postgres::ChangePlace& place, postgres::FollowedTables* tables,
                       postgres::ChangeWriter* writer);

// A column has no lasting number in MySQL. This gives it the one that the job knows for its name, or else a higher one.
void keep_column_numbers(const postgres::FollowedTableList& followed, std::vector<TableState>* states);
}  // namespace rs::mysql
