// What the triggers and foreign keys of a table do to the rows that the sink writes.
#pragma once
#include <string>
#include <vector>

#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// The session_replication_role of one transaction. PostgreSQL's own replication writes as a replica, for which neither
// foreign keys nor ordinary triggers fire.
class ReplicationRole {
 public:
  // It runs a statement only if the role must change. Errors: kTableUnfit, after which the transaction has ended.
  Status choose(SqlSession* session, const TableName& table, Triggers triggers);

 private:
  bool is_replica_ = false;
  bool is_set_ = false;  // A user whose default role is that of a replica needs no privilege, because nothing is set.
};

// Appends a warning if the target is a copy, and has triggers or foreign keys about which the job says nothing.
Status warn_of_triggers(SqlSession* session, const Target& target, std::vector<std::string>* notes);
}  // namespace rs::postgres
