// Reads the tables that a source follows from information_schema, and says what keeps it from following them.
#pragma once
#include <vector>

#include "connectors/mysql/log/charsets.h"
#include "connectors/mysql/session.h"

namespace rs::mysql {
// See Upstream::tables(). The columns are numbered by their places. Errors: kTableNotFollowed, for a name.
StatusOr<std::vector<postgres::TableState>> read_tables(Session* session, const Subscription& subscription);
StatusOr<Charsets> read_charsets(Session* session);
bool follows_table(const Subscription& subscription, const postgres::TableName& table);
}  // namespace rs::mysql
