// What a source asks the catalog. Nothing here changes the database, or takes a lock on a table.
#pragma once
#include <map>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/source/upstream.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// A condition in SQL, and the advice for it. The wildcard makes any replication session a synchronous standby, for
// whose confirmation commits wait.
constexpr const char* kHasStandbyWildcard =
    "(strpos(current_setting('synchronous_standby_names'), '*') > 0 AND NOT pg_is_in_recovery())";
constexpr const char* kStandbyWildcardHarm = "synchronous_standby_names has *, so commits could wait for the job";
constexpr const char* kStandbyWildcardAdvice = "name the standbys in that setting instead of *";

class SourceCatalog {
 public:
  explicit SourceCatalog(SqlSession* sql) : sql_(*sql) {}  // The session must outlive it.

  // See Inspection::tables. The queries agree with each other only within a transaction that has one snapshot.
  StatusOr<std::vector<TableState>> read_tables(const Subscription& subscription);
  StatusOr<PublicationState> read_publication(const Subscription& subscription);
  Status describe_types(std::span<SourceColumn* const> columns);  // See Upstream.

 private:
  using TablesByOid = std::map<uint32_t, TableState*>;
  Status read_columns(const Subscription& subscription, const std::string& oids, const TablesByOid& tables);
  Status read_children(const std::string& oids, const TablesByOid& tables);
  Status read_files(const std::string& oids, const TablesByOid& tables);
  Status read_spellings(const std::string& oids, const TablesByOid& tables);
  Status read_defaults_of_partitions(const TablesByOid& tables);

  SqlSession& sql_;
  std::map<uint32_t, SourceColumn> types_;  // By their OID.
};

// The query for the rows of a table. If it has a key, they are in its order, and follow `after` unless that is empty.
// `filter` is a condition in SQL, or empty.
std::string select_rows(const SourceTable& table, const std::vector<std::string>& after,
                        const std::string& filter = "");
std::string quote_text(std::string_view text);  // As a literal, whatever the settings of the session are.
Lsn parse_lsn(const std::string& text);         // Returns zero for null.
}  // namespace rs::postgres
