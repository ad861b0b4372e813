#include "connectors/postgres/source/source_catalog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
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
  a.attgenerated <> '', a.attgenerated = 'v', c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid)
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.oid = to_regclass($0) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum)";

// It defines `files`: the table $0 itself, or its partitions. pg_partition_tree() would wait for their locks. ATTACH
// and DETACH update all columns of a table in pg_attribute, except the system columns. So a table was created as a
// partition, and has stayed one, if one of its columns was written by the same command as those.
constexpr const char* kWithFiles = R"(WITH RECURSIVE tree AS (
  SELECT $0::oid AS id, 0::bigint AS link UNION ALL
  SELECT c.oid, CASE WHEN EXISTS (SELECT FROM pg_attribute a, pg_attribute s WHERE a.attrelid = c.oid AND a.attnum > 0
      AND a.attinhcount > 0 AND s.attrelid = c.oid AND s.attnum = -1 AND a.xmin = s.xmin AND a.cmin = s.cmin)
    THEN tree.link ELSE hashtextextended(concat_ws(' ', tree.link, c.oid, i.xmin), 0) | 1 END
  FROM tree JOIN pg_inherits i ON i.inhparent = tree.id JOIN pg_class c ON c.oid = i.inhrelid AND c.relispartition
  WHERE to_jsonb(i) ->> 'inhdetachpending' IS DISTINCT FROM 'true'),
files AS (SELECT c.*, tree.link FROM tree JOIN pg_class c ON c.oid = tree.id WHERE c.relkind <> 'p') )";

constexpr const char* kFileStates = R"(SELECT oid, relfilenode, link, relpersistence = 'p', relreplident = 'f',
  EXISTS (SELECT FROM pg_index WHERE indrelid = files.oid AND indimmediate AND indisvalid
          AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)
FROM files ORDER BY 1)";

constexpr const char* kAncestors = "SELECT relid::oid FROM pg_partition_ancestors($0::oid) WHERE relid <> $0::oid";

// Returns the tables and partitions that can have large values, and whether they have the full replica identity.
constexpr const char* kLargeValues = R"(SELECT oid::regclass, relreplident = 'f' FROM files WHERE reltoastrelid <> 0
ORDER BY 2, oid)";

// Returns the publications with which the server would reject updates if the table had the full replica identity.
constexpr const char* kPartialPublications = R"(SELECT pubname FROM pg_publication p
LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = $1 WHERE (pubupdate OR pubdelete)
AND (to_jsonb(r) ->> 'prattrs' IS NOT NULL OR to_jsonb(p) ->> 'pubgencols' = 'n'
  AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = $1 AND attgenerated <> '' AND NOT attisdropped)
  AND (r.oid IS NOT NULL OR EXISTS (SELECT FROM pg_publication_tables t WHERE t.pubname = p.pubname
                                    AND to_regclass(format('%I.%I', schemaname, tablename)) = $1))))";

std::string with_files(uint32_t table, const std::string& query) { return absl::Substitute(kWithFiles, table) + query; }

constexpr const char* kSourceRelation = R"(SELECT n.nspname, c.relkind FROM pg_class c
JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass($1) AND c.relkind IN ('r', 'p', 'v', 'm', 'f'))";

// For each array type among $1: the delimiter, type and modifier of its elements, and then of each type below a domain.
constexpr const char* kElementTypes = R"(WITH RECURSIVE chain (array_type, delimiter, type, modifier, depth) AS (
    SELECT a.oid, e.typdelim::text, e.oid, -1, 0 FROM pg_type a JOIN pg_type e ON e.oid = a.typelem
    WHERE a.oid = ANY ($1::oid[]) AND a.typinput = 'array_in'::regproc
    UNION ALL
    SELECT array_type, delimiter, typbasetype, typtypmod, depth + 1
    FROM chain JOIN pg_type t ON t.oid = type WHERE typtype = 'd')
  SELECT array_type, delimiter, type, modifier FROM chain ORDER BY depth)";

struct Obstacle {
  const char *condition, *why, *next;  // The condition is SQL, in which `c` is the table.
};
constexpr Obstacle kObstacles[] = {
    {"current_setting('wal_level') <> 'logical'", "the server's wal_level is not logical",
     "set wal_level=logical, and restart the server; untested: on Amazon RDS, set rds.logical_replication=1 instead, "
     "and on Cloud SQL, cloudsql.logical_decoding=on"},
    {"pg_is_in_recovery()", "the server is a standby", "connect to the primary"},
    {kHasStandbyWildcard, kStandbyWildcardHarm, kStandbyWildcardAdvice},
    {"c.relkind NOT IN ('r', 'p') OR EXISTS (SELECT FROM files WHERE relkind <> 'r')",
     "it is a view or a foreign table", "follow the tables that it is made of, or remove changes="},
    {"EXISTS (SELECT FROM files WHERE relpersistence <> 'p')", "it is unlogged, or has such a partition",
     "change that with ALTER TABLE ... SET LOGGED, or remove changes="},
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
  const std::string statement = with_files(table.oid, "SELECT " + conditions + " FROM pg_class c WHERE c.oid = $1");
  RS_ASSIGN_OR_RETURN(rows, sql->query(statement, {absl::StrCat(table.oid)}, std::size(kObstacles)));
  if (rows.size() != 1) return sql->unexpected_response();
  for (size_t i = 0; i < std::size(kObstacles); ++i)
    if (rows[0][i] == "t") return not_followed(table, kObstacles[i].why, kObstacles[i].next);
  return Ok();
}

// Only a table with a TOAST relation can have values that the stream omits.
Status check_replica_identity(SqlSession* sql, const SourceTable& table, const TableState& state) {
  RS_ASSIGN_OR_RETURN(large, sql->query(with_files(table.oid, kLargeValues), {}, 2));
  const auto column = std::ranges::find_if(state.columns, &TableState::Column::is_virtual);
  if (!large.empty() && column != state.columns.end())
    return not_followed(table,
                        "its large values need REPLICA IDENTITY FULL, and the server would then reject its updates "
                        "because of the virtual generated column " +
                            column->name,
                        "drop that column, or replace it with one that is STORED");
  if (const std::string why = why_updates_fail(state); !why.empty())
    return not_followed(table, "it " + why + ", so the server would reject its updates once it is published",
                        "run ALTER TABLE " + quote_table(table.name) + " REPLICA IDENTITY DEFAULT" +
                            (table.is_partitioned ? ", and the same for its partitions" : ""));
  if (large.empty() || large[0][1] == "t") return Ok();
  RS_ASSIGN_OR_RETURN(partial, sql->query(kPartialPublications, {absl::StrCat(table.oid)}, 1));
  const std::string first =
      partial.empty() ? ""
                      : "let the publication " + partial[0][0] +
                            " include all columns of the table, also generated ones, or its updates will fail; then ";
  return not_followed(table, "it can have large values, which the server omits from updates that keep them",
                      first + "run ALTER TABLE " + large[0][0] + " REPLICA IDENTITY FULL" +
                          (large.size() > 1 && large[1][1] != "t" ? ", and the same for the other partitions" : ""));
}

// Most servers cannot stream generated columns, so the job leaves them out.
Status take_followed_columns(SqlSession* sql, const TableState& state, SourceTable* table) {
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
  return check_replica_identity(sql, *table, state);
}

Status take_element_types(SqlSession* sql, SourceTable* table) {
  const std::string types = absl::StrJoin(
      table->columns, ",", [](std::string* out, const SourceColumn& each) { absl::StrAppend(out, each.base_type); });
  RS_ASSIGN_OR_RETURN(rows, sql->query(kElementTypes, {"{" + types + "}"}, 4));
  for (const std::vector<std::string>& row : rows) {
    int32_t modifier = -1;
    if (row[1].size() != 1 || !absl::SimpleAtoi(row[3], &modifier)) return sql->unexpected_response();
    for (SourceColumn& column : table->columns) {
      if (column.base_type != catalog_number(row[0])) continue;
      column.delimiter = row[1][0];
      column.element_type = catalog_number(row[2]);
      column.modifier = std::max(column.modifier, modifier);
    }
  }
  return Ok();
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
  return table->has_types ? take_element_types(sql, table) : Ok();
}
}  // namespace

Status not_followed(const SourceTable& table, const std::string& why, const std::string& next) {
  return not_readable(table, "cannot be followed: " + why, next);
}

StatusOr<TableState> read_table_state(SqlSession* sql, const TableName& name) {
  RS_ASSIGN_OR_RETURN(columns, sql->query(absl::Substitute(kSourceColumns, quote_text(quote_table(name))), {}, 9));
  TableState state;
  for (const std::vector<std::string>& row : columns) {
    state.oid = catalog_number(row[0]);
    state.columns.push_back({row[1], catalog_number(row[2]), catalog_number(row[3]), catalog_number(row[4]),
                             catalog_number(row[5]), row[6] == "t", row[7] == "t"});
    state.has_heirs = row[8] == "t";
  }
  RS_ASSIGN_OR_RETURN(files, sql->query(with_files(state.oid, kFileStates), {}, 6));
  for (const std::vector<std::string>& row : files) {
    TableState::File file{.oid = catalog_number(row[0]),
                          .node = catalog_number(row[1]),
                          .is_logged = row[3] == "t",
                          .has_identity = row[4] == "t" || row[5] == "t",
                          .has_full_identity = row[4] == "t"};
    if (!absl::SimpleAtoi(row[2], &file.link)) return sql->unexpected_response();
    state.files.push_back(file);
  }
  RS_ASSIGN_OR_RETURN(ancestors, sql->query(absl::Substitute(kAncestors, state.oid), {}, 1));
  for (const std::vector<std::string>& row : ancestors) state.ancestors.push_back(catalog_number(row[0]));
  return state;
}

StatusOr<bool> is_rewritten(SqlSession* sql, const SourceTable& table) {
  constexpr const char* kMoved = "SELECT 1 FROM files WHERE relfilenode IS DISTINCT FROM pg_relation_filenode(oid)";
  RS_ASSIGN_OR_RETURN(rows, sql->query(with_files(table.oid, kMoved), {}, 1));
  return !rows.empty();
}

Status complete_source_table(SqlSession* sql, bool follows, SourceTable* table, TableState* state) {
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
  if (follows) {
    RS_ASSIGN_OR_RETURN(found, read_table_state(sql, table->name));
    *state = std::move(found);
    RS_RETURN_IF_ERROR(take_followed_columns(sql, *state, table));
  }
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
