#include "connectors/postgres/source/publication.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "connectors/postgres/source/source_catalog.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// From this version on, the server rejects updates and deletes if the replica identity has a generated column that a
// publication leaves out. Such a column may be added at any time, so every publication gets the option.
constexpr int kFirstVersionWithGeneratedColumns = 180000;
constexpr const char* kWithGeneratedColumns = "publish_generated_columns = stored";

// A killed run without a state leaves its publication. While a run lives, it holds an advisory lock or has its slot.
constexpr const char* kRunComment = "RainStorm: a run without a state";
constexpr const char* kAbandonedPublications = R"(SELECT pubname FROM pg_publication
WHERE CASE WHEN obj_description(oid, 'pg_publication') = $1 AND pg_has_role(pubowner, 'USAGE') AND pubname <> $2
  AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = pubname)
  THEN pg_try_advisory_xact_lock(hashtextextended(pubname, 0)) END)";

constexpr int kFirstVersionWithRoots = 130000;
constexpr const char* kWithRoots = "publish_via_partition_root = true";

constexpr const char* kPublishingPatience = "'200ms'";
// The transactions for which LOCK TABLE $1 IN SHARE MODE would wait.
constexpr const char* kTableWriters = R"(WITH RECURSIVE tree (id) AS (
  SELECT to_regclass($1)::oid UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id)
SELECT DISTINCT virtualtransaction FROM tree JOIN pg_locks ON locktype = 'relation' AND relation = id
WHERE database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'ShareLock', 'SIReadLock'))";

std::string table_list(std::span<const TableName> tables) {
  return absl::StrJoin(tables, ", ",
                       [](std::string* out, const TableName& name) { *out += "ONLY " + quote_table(name); });
}

Status create_publication(SqlSession* sql, const Subscription& subscription, std::span<const TableName> tables) {
  const std::string& name = subscription.slot;
  RS_RETURN_IF_ERROR(sql->change("SELECT pg_advisory_lock_shared(hashtextextended($1, 0))", {name}).status());
  RS_RETURN_IF_ERROR(sql->run("BEGIN"));
  RS_ASSIGN_OR_RETURN(abandoned, sql->query(kAbandonedPublications, {kRunComment, name}, 1));
  for (const std::vector<std::string>& row : abandoned)
    if (is_valid_name(row[0])) RS_RETURN_IF_ERROR(drop_publication(sql, row[0]));
  std::vector<std::string> options;
  if (sql->server_version() >= kFirstVersionWithRoots) options.emplace_back(kWithRoots);
  if (sql->server_version() >= kFirstVersionWithGeneratedColumns) options.emplace_back(kWithGeneratedColumns);
  RS_RETURN_IF_ERROR(
      sql->create(absl::StrCat("CREATE PUBLICATION ", name, tables.empty() ? "" : " FOR TABLE ", table_list(tables),
                               options.empty() ? "" : " WITH (" + absl::StrJoin(options, ", ") + ")")));
  if (subscription.is_temporary)
    RS_RETURN_IF_ERROR(sql->run(absl::StrCat("COMMENT ON PUBLICATION ", name, " IS ", quote_text(kRunComment))));
  return sql->run("COMMIT");
}

// Returns false if a table is locked, or has just been dropped.
StatusOr<bool> try_transaction(SqlConnection* wire, SqlSession* sql, const std::vector<std::string>& statements) {
  constexpr std::string_view kLockNotAvailable = "55P03", kUndefinedTable = "42P01";
  RS_RETURN_IF_ERROR(sql->run("BEGIN"));
  RS_RETURN_IF_ERROR(sql->run(absl::StrCat("SET LOCAL lock_timeout = ", kPublishingPatience)));
  for (const std::string& statement : statements) {
    const std::optional<SqlError> error = wire->execute(statement, {}).error;
    if (!error) continue;
    if (error->state != kLockNotAvailable && error->state != kUndefinedTable) return sql->status_of(error);
    RS_RETURN_IF_ERROR(sql->run("ROLLBACK"));
    return false;
  }
  RS_RETURN_IF_ERROR(sql->run("COMMIT"));
  return true;
}

// Older servers lose later changes of a table that a transaction is writing while it is published.
bool can_publish_during_writes(int version) {
  return version >= 170005 || (version >= 160009 && version < 170000) || (version >= 150013 && version < 160000);
}

// True if a transaction keeps writing the table for as long as the job would wait for its lock.
StatusOr<bool> has_long_writer(SqlSession* sql, const TableName& table) {
  RS_ASSIGN_OR_RETURN(before, sql->query(kTableWriters, {quote_table(table)}, 1));
  if (before.empty()) return false;
  RS_RETURN_IF_ERROR(sql->run(absl::StrCat("SELECT pg_sleep_for(", kPublishingPatience, ")")));
  RS_ASSIGN_OR_RETURN(after, sql->query(kTableWriters, {quote_table(table)}, 1));
  return std::ranges::find_first_of(before, after) != before.end();
}
}  // namespace

// The lock of ALTER PUBLICATION does not conflict with writers. The one that older servers need does, even while it is
// only requested, so the job asks for it only when it can expect to get it.
StatusOr<bool> publish(SqlConnection* wire, SqlSession* sql, const Subscription& subscription,
                       std::span<const TableName> added, std::span<const TableName> removed) {
  RS_CHECK(subscription.owns_publication(), "another publication is never altered");
  const std::string alter = "ALTER PUBLICATION " + subscription.slot;
  RS_ASSIGN_OR_RETURN(existing,
                      sql->query("SELECT to_jsonb(p) ->> 'pubviaroot' FROM pg_publication p WHERE pubname = $1",
                                 {subscription.slot}, 1));
  if (existing.empty()) {
    RS_RETURN_IF_ERROR(create_publication(sql, subscription, added));
    return true;
  }
  if (!removed.empty()) {
    RS_ASSIGN_OR_RETURN(is_done, try_transaction(wire, sql, {alter + " DROP TABLE " + table_list(removed)}));
    if (!is_done) return false;
  }
  for (const TableName& table : added) {
    RS_ASSIGN_OR_RETURN(
        kind, sql->query("SELECT relkind FROM pg_class WHERE oid = to_regclass($1)", {quote_table(table)}, 1));
    std::vector<std::string> statements;
    if (!can_publish_during_writes(sql->server_version())) {
      RS_ASSIGN_OR_RETURN(is_busy, has_long_writer(sql, table));
      if (is_busy) continue;
      statements.push_back("LOCK TABLE " + quote_table(table) + " IN SHARE MODE");
    }
    statements.push_back(alter + " ADD TABLE " + table_list({&table, 1}));
    // Earlier releases set this option only if they needed it.
    if (existing[0][0] == "false" && has_one_value(kind, "p"))
      statements.push_back(alter + " SET (" + kWithRoots + ")");
    RS_RETURN_IF_ERROR(try_transaction(wire, sql, statements).status());
  }
  return true;
}

Status upgrade_publication(SqlSession* sql, const std::string& name) {
  if (sql->server_version() < kFirstVersionWithGeneratedColumns) return Ok();
  RS_ASSIGN_OR_RETURN(old,
                      sql->query("SELECT 1 FROM pg_publication WHERE pubname = $1 AND pubgencols = 'n'", {name}, 1));
  return old.empty() ? Ok() : sql->run(absl::StrCat("ALTER PUBLICATION ", name, " SET (", kWithGeneratedColumns, ")"));
}

Status drop_publication(SqlSession* sql, const std::string& name) {
  return sql->run("DROP PUBLICATION IF EXISTS " + quote_name(name));
}
}  // namespace rs::postgres
