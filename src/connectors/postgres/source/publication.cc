#include "connectors/postgres/source/publication.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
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

// The arguments are the name, the sorted OIDs of the tables, and whether one of them is partitioned. Old servers lack
// some of the columns. A table that is removed and added again gets a new row in pg_publication_rel.
constexpr const char* kPublicationState = R"(SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate
  AND (NOT $2 OR to_jsonb(p) ->> 'pubviaroot' = 'true')
  AND '{$1}' = ARRAY(SELECT prrelid FROM pg_publication_rel r WHERE prpubid = p.oid
                     AND to_jsonb(r) ->> 'prqual' IS NULL AND to_jsonb(r) ->> 'prattrs' IS NULL ORDER BY 1),
  hashtextextended(concat(p.xmin, ARRAY(SELECT oid FROM pg_publication_rel WHERE prpubid = p.oid ORDER BY 1)), 0) | 1
FROM pg_publication p WHERE pubname = $0)";

bool has_partitioned_table(const Subscription& subscription) {
  return std::ranges::any_of(subscription.tables, &SourceTable::is_partitioned);
}

std::string published_tables(const Subscription& subscription) {
  std::set<std::string> tables;
  for (const SourceTable& table : subscription.tables) tables.insert("ONLY " + quote_table(table.name));
  return absl::StrJoin(tables, ", ");
}

std::string create_publication(const Subscription& subscription, int server_version) {
  std::vector<std::string> options;
  if (has_partitioned_table(subscription)) options.emplace_back("publish_via_partition_root = true");
  if (server_version >= kFirstVersionWithGeneratedColumns) options.emplace_back(kWithGeneratedColumns);
  return absl::StrCat("CREATE PUBLICATION ", subscription.slot, " FOR TABLE ", published_tables(subscription),
                      options.empty() ? "" : " WITH (" + absl::StrJoin(options, ", ") + ")");
}
}  // namespace

Status publish(SqlSession* sql, const Subscription& subscription) {
  const std::string& name = subscription.slot;
  RS_CHECK(!name.empty() && !subscription.tables.empty(), "tables are followed");
  RS_RETURN_IF_ERROR(sql->change("SELECT pg_advisory_lock_shared(hashtextextended($1, 0))", {name}).status());
  RS_RETURN_IF_ERROR(sql->run("BEGIN"));
  RS_ASSIGN_OR_RETURN(abandoned, sql->query(kAbandonedPublications, {kRunComment, name}, 1));
  for (const std::vector<std::string>& row : abandoned)
    if (is_valid_name(row[0])) RS_RETURN_IF_ERROR(drop_publication(sql, row[0]));
  RS_ASSIGN_OR_RETURN(existing, sql->query("SELECT 1 FROM pg_publication WHERE pubname = $1", {name}, 1));
  if (existing.empty()) RS_RETURN_IF_ERROR(sql->create(create_publication(subscription, sql->server_version())));
  if (subscription.is_temporary)
    RS_RETURN_IF_ERROR(sql->run(absl::StrCat("COMMENT ON PUBLICATION ", name, " IS ", quote_text(kRunComment))));
  return sql->run("COMMIT");
}

// Servers before 15.13 lose later changes of a table that a transaction is writing while it is published. The lock
// prevents that, and is given up soon, because it makes writers wait.
StatusOr<int64_t> publish_other_tables(SqlSession* sql, const Subscription& subscription, int64_t known) {
  RS_ASSIGN_OR_RETURN(before, read_publication(sql, subscription));
  if (before.is_complete) return before.version;
  if (before.version == 0) return known;
  const std::string alter = "ALTER PUBLICATION " + subscription.slot;
  RS_RETURN_IF_ERROR(sql->run("BEGIN"));
  RS_RETURN_IF_ERROR(sql->run("SET LOCAL lock_timeout = '200ms'"));
  for (const SourceTable& table : subscription.tables) {
    RS_ASSIGN_OR_RETURN(published, sql->query("SELECT 1 FROM pg_publication_rel r JOIN pg_publication p ON p.oid = "
                                              "prpubid WHERE pubname = $1 AND prrelid = $2::oid",
                                              {subscription.slot, std::to_string(table.oid)}, 1));
    if (published.empty()) RS_RETURN_IF_ERROR(sql->run("LOCK TABLE " + quote_table(table.name) + " IN SHARE MODE"));
  }
  if (has_partitioned_table(subscription))
    RS_RETURN_IF_ERROR(sql->run(alter + " SET (publish_via_partition_root = true)"));
  RS_RETURN_IF_ERROR(sql->run(alter + " SET TABLE " + published_tables(subscription)));
  RS_RETURN_IF_ERROR(sql->run("COMMIT"));
  RS_ASSIGN_OR_RETURN(after, read_publication(sql, subscription));
  return known == before.version ? after.version : known;
}

Status upgrade_publication(SqlSession* sql, const std::string& name) {
  if (sql->server_version() < kFirstVersionWithGeneratedColumns) return Ok();
  RS_ASSIGN_OR_RETURN(old,
                      sql->query("SELECT 1 FROM pg_publication WHERE pubname = $1 AND pubgencols = 'n'", {name}, 1));
  return old.empty() ? Ok() : sql->run(absl::StrCat("ALTER PUBLICATION ", name, " SET (", kWithGeneratedColumns, ")"));
}

StatusOr<PublicationState> read_publication(SqlSession* sql, const Subscription& subscription) {
  std::set<uint32_t> tables;
  for (const SourceTable& table : subscription.tables) tables.insert(table.oid);
  const std::string statement = absl::Substitute(kPublicationState, quote_text(subscription.slot),
                                                 absl::StrJoin(tables, ","), has_partitioned_table(subscription));
  RS_ASSIGN_OR_RETURN(rows, sql->query(statement, {}, 2));
  PublicationState state{.is_complete = !rows.empty() && rows[0][0] == "t"};
  if (!rows.empty() && !absl::SimpleAtoi(rows[0][1], &state.version)) return sql->unexpected_response();
  return state;
}

Status drop_publication(SqlSession* sql, const std::string& name) {
  return sql->run("DROP PUBLICATION IF EXISTS " + quote_name(name));
}
}  // namespace rs::postgres
