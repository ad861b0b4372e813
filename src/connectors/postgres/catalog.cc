#include "connectors/postgres/catalog.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The parameter $1 of these queries is the quoted name of a table.
constexpr const char* kFindSchema = R"(SELECT coalesce(
  (SELECT n.nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass($1)),
  (SELECT nspname FROM pg_namespace WHERE nspname = CASE WHEN $2 = '' THEN current_schema() ELSE $2::name END)))";

constexpr const char* kDescribeTable = R"(SELECT c.relkind IN ('r', 'p'),
  c.relpersistence = 'p' AND NOT EXISTS (SELECT FROM pg_partition_tree(c.oid) t JOIN pg_class p ON p.oid = t.relid
                                         WHERE p.relpersistence <> 'p' OR p.relkind = 'f'),
  has_any_column_privilege(c.oid, 'INSERT'),
  has_any_column_privilege(c.oid, 'UPDATE') AND has_any_column_privilege(c.oid, 'SELECT')
  FROM pg_class c WHERE c.oid = to_regclass($1))";

constexpr const char* kListColumns =
    R"(SELECT a.attname, format_type(a.atttypid, a.atttypmod), b.typname, b.typcategory,
  a.atthasdef OR a.attidentity <> '' OR t.typdefault IS NOT NULL
  FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
  JOIN pg_type b ON b.oid = CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
  WHERE a.attrelid = to_regclass($1) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum)";

// One row for each key column of each index that ON CONFLICT can use. Old servers lack indnullsnotdistinct.
constexpr const char* kListUniqueIndexes = R"(SELECT i.indexrelid, a.attname,
  coalesce(to_jsonb(i) ->> 'indnullsnotdistinct', '')
  FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey[0:i.indnkeyatts - 1])
  WHERE i.indrelid = to_regclass($1) AND i.indisunique AND i.indisvalid AND i.indimmediate
  AND i.indpred IS NULL AND i.indexprs IS NULL)";

Status unfit(const TableName& table, std::string_view problem, std::string next) {
  return make_error(ErrorId::kTableUnfit, "table " + table.text() + " " + std::string(problem),
                    {{"next", std::move(next)}});
}

Conversion conversion_for(const std::string& type, const std::string& category) {
  if (type == "json" || type == "jsonb") return Conversion::kJson;
  if (type == "date" || type == "timestamp" || type == "timestamptz") return Conversion::kTime;
  if (type == "interval") return Conversion::kDuration;
  return category == "N" || category == "B" ? Conversion::kNumber : Conversion::kNone;
}

// Returns whether the index treats nulls as equal.
StatusOr<bool> find_unique_index(SqlSession* session, const TableName& table, const std::vector<std::string>& key) {
  RS_CHECK(!key.empty(), "only upserts need an index");
  RS_ASSIGN_OR_RETURN(rows, session->query(kListUniqueIndexes, {quote_table(table)}, 3));
  std::map<std::pair<bool, std::string>, std::set<std::string>> indexes;  // Those with equal nulls come first.
  for (const auto& row : rows) indexes[{row[2] != "true", row[0]}].insert(row[1]);
  const std::set<std::string> wanted(key.begin(), key.end());
  for (const auto& [index, columns] : indexes)
    if (columns == wanted) return !index.first;
  const std::string quoted =
      absl::StrJoin(key, ", ", [](std::string* out, const std::string& name) { *out += quote_name(name); });
  return unfit(table, "has no unique index on the key of the rows, (" + absl::StrJoin(key, ", ") + ")",
               absl::StrCat("CREATE UNIQUE INDEX ON ", quote_table(table), " (", quoted,
                            "); or write key=COLUMN,... or mode=append after the URL"));
}
}  // namespace

StatusOr<std::string> find_schema(SqlSession* session, const TableName& table) {
  RS_ASSIGN_OR_RETURN(rows, session->query(kFindSchema, {quote_table(table), table.schema}, 1));
  if (rows.size() == 1 && is_valid_name(rows[0][0])) return rows[0][0];
  return make_error(
      ErrorId::kServerLacks,
      table.schema.empty() ? "the search path has no schema" : "schema " + table.schema + " does not exist",
      {{"next", "create the schema, or name another one: postgres://HOST/SCHEMA.TABLE"}});
}

Status check_may_create(SqlSession* session, const TableName& table) {
  RS_ASSIGN_OR_RETURN(rows, session->query("SELECT has_schema_privilege($1, 'CREATE')", {table.schema}, 1));
  if (rows == SqlRows{{"t"}}) return Ok();
  return unfit(table, "does not exist, and the user may not create it",
               absl::StrCat("GRANT CREATE ON SCHEMA ", quote_name(table.schema), " to the user, or create the table"));
}

StatusOr<std::optional<TableColumns>> read_columns(SqlSession* session, const TableName& table, bool updates) {
  RS_CHECK(!table.schema.empty(), "the schema has been found");
  const std::string name = quote_table(table);
  RS_ASSIGN_OR_RETURN(facts, session->query(kDescribeTable, {name}, 4));
  if (facts.empty()) return std::nullopt;
  if (facts[0][0] != "t") return unfit(table, "is not an ordinary table", "write to a table instead");
  if (facts[0][1] != "t")
    return unfit(table, "is unlogged or has such a partition, so a crash of the server would empty it",
                 "ALTER TABLE " + name + " SET LOGGED");
  if (facts[0][2] != "t" || (updates && facts[0][3] != "t"))
    return unfit(table, "may not be written by this user",
                 absl::StrCat("GRANT ", updates ? "SELECT, INSERT, UPDATE" : "INSERT", " ON ", name, " to the user"));
  RS_ASSIGN_OR_RETURN(rows, session->query(kListColumns, {name}, 5));
  TableColumns columns;
  for (const auto& row : rows) {
    if (!is_valid_name(row[0])) return session->unexpected_response();
    columns.push_back({row[0], row[1], conversion_for(row[2], row[3]), row[4] == "t"});
  }
  return columns;
}

Status no_such_column(const TableName& table, const TableColumns& columns, const std::string& name) {
  const std::string all =
      absl::StrJoin(columns, ", ", [](std::string* out, const TableColumn& column) { *out += column.name; });
  return make_error(
      ErrorId::kTableUnfit,
      absl::StrCat("table ", table.text(), " has no column \"", absl::Utf8SafeCEscape(name.substr(0, 100)), "\""),
      {{"columns", all},
       {"next", "add the column to the table, or choose and rename the rows' columns with `select`"}});
}

StatusOr<CopyEncoder::Options> match_table(SqlSession* session, const Target& target, TableColumns columns) {
  CopyEncoder::Options options{
      .columns = std::move(columns), .any_case = !target.creates_table, .fills_columns = target.shape.open};
  std::set<uint32_t> used;
  for (const TableShape::Column& planned : target.shape.columns) {
    const std::optional<uint32_t> column = find_column(options.columns, planned.name, options.any_case);
    if (!column && !target.creates_table) return no_such_column(target.table, options.columns, planned.name);
    if (column && !used.insert(*column).second)
      return unfit(target.table, "has one column for two of the rows' columns: " + options.columns[*column].name,
                   "rename one of them with `select`");
  }
  std::vector<std::string> key;
  for (const std::string& name : target.shape.key) {
    const std::optional<uint32_t> column = find_column(options.columns, name, options.any_case);
    if (!column) return no_such_column(target.table, options.columns, name);
    options.key.push_back(*column);
    key.push_back(options.columns[*column].name);
  }
  if (key.empty()) return options;
  RS_ASSIGN_OR_RETURN(nulls_are_equal, find_unique_index(session, target.table, key));
  options.allows_null_keys = nulls_are_equal;
  return options;
}
}  // namespace rs::postgres
