#include "connectors/postgres/source/source_catalog.h"

#include <algorithm>
#include <map>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The key is the one by which the server identifies old rows. A deferrable one may be violated within a transaction.
constexpr const char* kSourceColumns = R"(SELECT a.attrelid, a.attname, a.atttypid, a.attnum, a.xmin,
  (SELECT array_position((i.indkey::int2[])[0:i.indnkeyatts - 1], a.attnum) FROM pg_index i
   WHERE i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
     AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END),
  a.attgenerated <> ''
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.oid = to_regclass($1) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum)";

// It defines `files`: the table itself, or its partitions. pg_partition_tree() would wait for their locks. A partition
// that was created as such got its row type in the transaction that linked it.
constexpr const char* kWithFiles = R"(WITH RECURSIVE tree AS (
  SELECT $1::oid AS id, false AS was_attached UNION ALL
  SELECT c.oid, tree.was_attached OR NOT i.xmin = t.xmin FROM tree JOIN pg_inherits i ON i.inhparent = tree.id
  JOIN pg_class c ON c.oid = i.inhrelid AND c.relispartition JOIN pg_type t ON t.oid = c.reltype),
files AS (SELECT c.*, tree.was_attached FROM tree JOIN pg_class c ON c.oid = tree.id WHERE c.relkind <> 'p') )";

constexpr const char* kSourceRelation = R"(SELECT n.nspname, c.relkind FROM pg_class c
JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass($1) AND c.relkind IN ('r', 'p', 'v', 'm', 'f'))";

struct Obstacle {
  const char *condition, *why, *next;  // The condition is SQL, in which `c` is the table.
};
constexpr Obstacle kObstacles[] = {
    {"current_setting('wal_level') <> 'logical'", "the server's wal_level is not logical",
     "set wal_level=logical, and restart the server"},
    {"pg_is_in_recovery()", "the server is a standby", "connect to the primary"},
    {"c.relkind NOT IN ('r', 'p') OR EXISTS (SELECT FROM files WHERE relkind <> 'r' OR relpersistence <> 'p')",
     "it is a view, or a foreign or unlogged table", "follow the tables that it is made of, or remove changes="},
    {"c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid)", "other tables inherit from it",
     "follow each of them, and combine them with `union`"},
    {"c.relkind = 'p' AND current_setting('server_version_num')::int < 130000",
     "it is partitioned, which needs PostgreSQL 13", "follow each partition, and combine them with `union`"},
    {"c.relkind = 'p' AND (c.relreplident = 'i' OR EXISTS (SELECT FROM files WHERE relreplident NOT IN ('d', 'f')))",
     "its partitions are not identified by the primary key", "set their REPLICA IDENTITY to DEFAULT or FULL"},
    {"NOT pg_has_role(c.relowner, 'USAGE') OR NOT has_database_privilege(current_database(), 'CREATE')",
     "this user cannot publish it", "grant the user the role that owns the table, and CREATE on the database"},
    {"row_security_active(c.oid)", "row-level security would hide rows from the copy, but not from the stream",
     "use a user with BYPASSRLS"},
    {"(SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int",
     "the server has no free replication slot", "raise max_replication_slots, or drop a slot that is not used"},
};

uint32_t catalog_number(const std::string& text) {
  uint32_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

Status not_readable(const SourceTable& table, const std::string& why, const std::string& next) {
  return make_error(ErrorId::kTableNotFollowed, table.text() + " " + why, {{"next", next}});
}

Status check_obstacles(SqlSession* sql, const SourceTable& table) {
  const std::string conditions =
      absl::StrJoin(kObstacles, ", ", [](std::string* out, const Obstacle& each) { *out += each.condition; });
  const std::string statement = absl::StrCat(kWithFiles, "SELECT ", conditions, " FROM pg_class c WHERE c.oid = $1");
  RS_ASSIGN_OR_RETURN(rows, sql->query(statement, {absl::StrCat(table.oid)}, std::size(kObstacles)));
  if (rows.size() != 1) return sql->unexpected_response();
  for (size_t i = 0; i < std::size(kObstacles); ++i)
    if (rows[0][i] == "t") return not_followed(table, kObstacles[i].why, kObstacles[i].next);
  if (table.is_partitioned && table.follows_truncate)
    return not_followed(table, "the server does not report the truncation of a partition", "remove truncate=");
  return Ok();
}

// Only a table with a TOAST relation can have values that the stream omits.
Status check_large_values(SqlSession* sql, const SourceTable& table) {
  constexpr const char* kLacking = "SELECT oid::regclass FROM files WHERE reltoastrelid <> 0 AND relreplident <> 'f'";
  RS_ASSIGN_OR_RETURN(rows, sql->query(absl::StrCat(kWithFiles, kLacking), {absl::StrCat(table.oid)}, 1));
  if (rows.empty()) return Ok();
  return not_followed(table, "it can have large values, which the server omits from updates that keep them",
                      "run ALTER TABLE " + rows[0][0] + " REPLICA IDENTITY FULL" +
                          (rows.size() > 1 ? ", and the same for the other partitions" : ""));
}

// The stream has no generated columns, so the copy leaves them out too.
Status take_followed_columns(SqlSession* sql, SourceTable* table) {
  RS_ASSIGN_OR_RETURN(state, read_table_state(sql, table->name));
  table->oid = state.oid;
  RS_RETURN_IF_ERROR(check_obstacles(sql, *table));
  std::map<uint32_t, uint32_t> key;
  for (const TableState::Column& column : state.columns) {
    if (column.is_generated && column.place_in_key > 0)
      return not_followed(*table, "its key has the generated column " + column.name, "choose another key");
    if (column.is_generated) continue;
    if (column.place_in_key > 0) key[column.place_in_key] = static_cast<uint32_t>(table->columns.size());
    table->columns.push_back({.name = column.name, .type = column.type, .number = column.number});
  }
  for (const auto& [place, column] : key) table->key.push_back(column);
  if (key.empty())
    return not_followed(*table, "it has no primary key that identifies its rows",
                        "add a primary key that is not deferrable, with REPLICA IDENTITY DEFAULT or FULL");
  return check_large_values(sql, *table);
}

Status take_result_columns(SqlSession* sql, SourceTable* table) {
  RS_ASSIGN_OR_RETURN(fields, sql->describe(select_rows(*table, {}) + " LIMIT 0"));
  if (fields.empty()) return not_readable(*table, "has no columns", "select a column");
  if (!table->columns.empty() && table->columns.size() != fields.size()) return sql->unexpected_response();
  table->columns.resize(fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (!is_valid_name(fields[i].name) || std::ranges::count(fields, fields[i].name, &SqlField::name) > 1)
      return not_readable(*table, "has an invalid or repeated column " + fields[i].name, "rename it with AS");
    table->columns[i].name = fields[i].name;
    table->columns[i].base_type = fields[i].type;
    table->columns[i].modifier = fields[i].modifier;
  }
  return Ok();
}
}  // namespace

Status not_followed(const SourceTable& table, const std::string& why, const std::string& next) {
  return not_readable(table, "cannot be followed: " + why, next);
}

StatusOr<TableState> read_table_state(SqlSession* sql, const TableName& name) {
  RS_ASSIGN_OR_RETURN(columns, sql->query(kSourceColumns, {quote_table(name)}, 7));
  TableState state;
  for (const std::vector<std::string>& row : columns) {
    state.oid = catalog_number(row[0]);
    state.columns.push_back({row[1], catalog_number(row[2]), catalog_number(row[3]), catalog_number(row[4]),
                             catalog_number(row[5]), row[6] == "t"});
  }
  const std::string statement = absl::StrCat(kWithFiles, "SELECT oid, relfilenode, was_attached FROM files ORDER BY 1");
  RS_ASSIGN_OR_RETURN(files, sql->query(statement, {absl::StrCat(state.oid)}, 3));
  for (const std::vector<std::string>& row : files)
    state.files.push_back({catalog_number(row[0]), catalog_number(row[1]), row[2] == "t"});
  return state;
}

StatusOr<bool> is_rewritten(SqlSession* sql, const SourceTable& table) {
  constexpr const char* kMoved = "SELECT 1 FROM files WHERE relfilenode IS DISTINCT FROM pg_relation_filenode(oid)";
  RS_ASSIGN_OR_RETURN(rows, sql->query(absl::StrCat(kWithFiles, kMoved), {absl::StrCat(table.oid)}, 1));
  return !rows.empty();
}

Status complete_source_table(SqlSession* sql, bool follows, SourceTable* table) {
  RS_CHECK(table->columns.empty() && (table->query.empty() || !follows), "only a table can be followed");
  RS_ASSIGN_OR_RETURN(database, sql->query("SELECT current_database()", {}, 1));
  if (database.size() != 1) return sql->unexpected_response();
  table->database = database[0][0];
  if (table->query.empty()) {
    RS_ASSIGN_OR_RETURN(found, sql->query(kSourceRelation, {quote_table(table->name)}, 2));
    if (found.empty() || !is_valid_name(found[0][0]))
      return not_readable(*table, "does not exist in the database " + table->database,
                          "write postgres://HOST/DATABASE/SCHEMA.TABLE, with capital letters as in the catalog");
    table->name.schema = found[0][0];
    table->is_partitioned = follows && found[0][1] == "p";
  }
  if (follows) RS_RETURN_IF_ERROR(take_followed_columns(sql, table));
  return take_result_columns(sql, table);
}

std::string quote_text(std::string_view text) {
  std::string quoted = "E'";
  for (const char c : text) quoted.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return quoted + '\'';
}

// The server compares the keys, in the collation of their columns. A line feed ends a comment at the end of a query.
std::string select_rows(const SourceTable& table, const std::vector<std::string>& after) {
  RS_CHECK(after.empty() || after.size() == table.key.size(), "a key has a value for each of its columns");
  std::vector<std::string> columns, key, values;
  for (const SourceColumn& column : table.columns) columns.push_back(quote_name(column.name));
  for (const uint32_t column : table.key) key.push_back(columns.at(column));
  for (const std::string& value : after) values.push_back(quote_text(value));
  std::string statement = absl::StrCat("SELECT ", columns.empty() ? "*" : absl::StrJoin(columns, ", "), " FROM ");
  if (!table.query.empty()) return absl::StrCat(statement, "(", table.query, "\n) AS query");
  absl::StrAppend(&statement, key.empty() || table.is_partitioned ? "" : "ONLY ", quote_table(table.name));
  if (!after.empty())
    absl::StrAppend(&statement, " WHERE (", absl::StrJoin(key, ", "), ") > (", absl::StrJoin(values, ", "), ")");
  return key.empty() ? statement : absl::StrCat(statement, " ORDER BY ", absl::StrJoin(key, ", "));
}
}  // namespace rs::postgres
