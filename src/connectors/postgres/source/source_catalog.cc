#include "connectors/postgres/source/source_catalog.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "connectors/capture/partitions.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/statements.h"
#include "connectors/postgres/value_converter.h"

namespace rs::postgres {
namespace {
constexpr int kFirstVersionWithFilters = 150000;

// Servers before version 15 lack row filters, column lists and the publications of schemas.
constexpr const char* kPublished = R"(WITH RECURSIVE published AS (SELECT oid, prpubid, prrelid, prqual, prattrs
  FROM pg_publication_rel), schemas AS (SELECT oid, pnpubid, pnnspid FROM pg_publication_namespace) )";
constexpr const char* kPublishedWithoutFilters = R"(WITH RECURSIVE published AS (SELECT oid, prpubid, prrelid,
  NULL::text AS prqual, NULL::int2vector AS prattrs FROM pg_publication_rel),
schemas AS (SELECT 0::oid AS oid, 0::oid AS pnpubid, 0::oid AS pnnspid) )";

// The parameters are the publication, and the schemas and the names of tables and of patterns. A table that is removed
// from the publication and added again gets a new row there, and one that changes its schema gets one in pg_depend.
constexpr const char* kTables = R"(, found AS (
  SELECT c.oid FROM unnest($2::name[], $3::name[]) AS w (schema, name)
  JOIN pg_namespace n ON n.nspname = w.schema JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = w.name
  UNION SELECT c.oid FROM unnest($4::name[], $5::text[]) AS w (schema, pattern)
  JOIN pg_namespace n ON n.nspname = w.schema JOIN pg_class c ON c.relnamespace = n.oid AND c.relname LIKE w.pattern)
SELECT c.oid, n.nspname, c.relname, c.relkind = 'p', array_to_string(above.oids, ' '),
  row_security_active(c.oid), pg_has_role(c.relowner, 'USAGE'),
  CASE WHEN NOT (p.puballtables OR r.oid IS NOT NULL OR s.oid IS NOT NULL) THEN 0
    WHEN c.relispartition AND to_jsonb(p) ->> 'pubviaroot' = 'true' AND (p.puballtables OR EXISTS (
      SELECT FROM pg_class a WHERE a.oid = ANY (above.oids) AND (
        a.oid IN (SELECT prrelid FROM published WHERE prpubid = p.oid) OR
        a.relnamespace IN (SELECT pnnspid FROM schemas WHERE pnpubid = p.oid)))) THEN 0
    WHEN p.oid IS NOT NULL THEN hashtextextended(concat_ws(' ', p.oid, p.xmin, r.oid, s.oid, (
      SELECT min(d.xmin::text) FROM pg_depend d WHERE r.oid IS NULL AND d.classid = 'pg_class'::regclass
        AND d.objid = c.oid AND d.refclassid = 'pg_namespace'::regclass)), 0) | 1 END,
  r.prqual IS NOT NULL AND s.oid IS NULL, r.oid IS NOT NULL, c.relnatts
FROM found JOIN pg_class c ON c.oid = found.oid AND c.relkind IN ('r', 'p')
JOIN pg_namespace n ON n.oid = c.relnamespace
CROSS JOIN LATERAL (SELECT CASE WHEN c.relispartition THEN
  ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid) WHERE relid <> c.oid) END) AS above (oids)
LEFT JOIN pg_publication p ON p.pubname = $1
LEFT JOIN published r ON r.prpubid = p.oid AND r.prrelid = c.oid
LEFT JOIN schemas s ON s.pnpubid = p.oid AND s.pnnspid = c.relnamespace)";

// The key is the one by which the server identifies old rows. A deferrable one may be violated within a transaction.
constexpr const char* kColumns = R"(SELECT a.attrelid, a.attname, a.atttypid, a.atttypmod, a.attnum, a.xmin,
  array_position((i.indkey::int2[])[0:i.indnkeyatts - 1], a.attnum), a.attgenerated, a.attnotnull,
  r.prattrs IS NULL OR a.attnum = ANY (r.prattrs::int2[]),
  has_schema_privilege(c.relnamespace, 'USAGE') AND has_column_privilege(c.oid, a.attnum, 'SELECT'),
  a.atthasdef OR a.atthasmissing OR a.attidentity <> '',
  CASE WHEN a.attgenerated = 's' THEN current_setting('server_version_num')::int >= 180000 AND (r.prattrs IS NOT NULL
    OR NOT EXISTS (SELECT FROM pg_publication p WHERE pubname = $1 AND to_jsonb(p) ->> 'pubgencols' = 'n')) END
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
  AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END
LEFT JOIN published r ON r.prrelid = c.oid AND r.prpubid = (SELECT oid FROM pg_publication WHERE pubname = $1)
WHERE c.oid = ANY ($2::oid[]) ORDER BY a.attrelid, a.attnum)";

// The rows of a temporary child are visible only to its own session.
constexpr const char* kChildren = R"(SELECT i.inhparent, n.nspname, c.relname FROM pg_inherits i
JOIN pg_class c ON c.oid = i.inhrelid JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE i.inhparent = ANY ($1::oid[]) AND NOT c.relispartition AND c.relpersistence <> 't' ORDER BY 2, 3)";

// Lists each of the tables $1 itself, or its partitions. pg_partition_tree() would wait for their locks. ATTACH and
// DETACH update all columns of a table in pg_attribute, except the system columns. So a table was created as a
// partition, and has stayed one, if one of its columns was written by the same command as those.
constexpr const char* kFiles = R"(WITH RECURSIVE tree AS (
  SELECT root, root AS id, 0::bigint AS link FROM unnest($1::oid[]) AS root UNION ALL
  SELECT root, c.oid, CASE WHEN EXISTS (SELECT FROM pg_attribute a, pg_attribute s WHERE a.attrelid = c.oid
      AND a.attnum > 0 AND a.attinhcount > 0 AND s.attrelid = c.oid AND s.attnum = -1 AND a.xmin = s.xmin
      AND a.cmin = s.cmin)
    THEN tree.link ELSE hashtextextended(concat_ws(' ', tree.link, c.oid, i.xmin), 0) | 1 END
  FROM tree JOIN pg_inherits i ON i.inhparent = tree.id JOIN pg_class c ON c.oid = i.inhrelid AND c.relispartition
  WHERE to_jsonb(i) ->> 'inhdetachpending' IS DISTINCT FROM 'true')
SELECT root, c.oid, relfilenode, link, relpersistence = 'p' AND relkind = 'r',
  CASE WHEN relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate AND indisvalid
    AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END) THEN relreplident ELSE 'n' END,
  reltoastrelid <> 0
FROM tree JOIN pg_class c ON c.oid = tree.id WHERE c.relkind <> 'p' ORDER BY 1, 2)";

// The recursion passes through domains and through one array, to the type of the values.
constexpr const char* kTypes = R"(WITH RECURSIVE chain (declared, depth, type, modifier, array_type, delimiter) AS (
    SELECT oid, 0, oid, -1, NULL::oid, NULL::"char" FROM pg_type WHERE oid = ANY ($1::oid[])
    UNION ALL
    SELECT declared, depth + 1, CASE WHEN typtype = 'd' THEN typbasetype ELSE typelem END, greatest(modifier, typtypmod),
      CASE WHEN typtype = 'd' THEN array_type ELSE type END,
      CASE WHEN typtype = 'd' THEN delimiter ELSE (SELECT typdelim FROM pg_type e WHERE e.oid = t.typelem) END
    FROM chain JOIN pg_type t ON t.oid = type
    WHERE typtype = 'd' OR (typinput = 'array_in'::regproc AND array_type IS NULL))
  SELECT DISTINCT ON (declared) declared, type, modifier, array_type, delimiter FROM chain ORDER BY declared, depth DESC)";

// The recursion reaches the types within arrays, domains, composite types and ranges. Built-in types have OIDs below
// 16384, and of those only money (790) and its array depend on anything. A label that is renamed gets a new xmin.
constexpr const char* kSpellings = R"(WITH RECURSIVE used AS (
  SELECT DISTINCT attrelid, atttypid FROM pg_attribute
  WHERE attrelid = ANY ($1::oid[]) AND attnum > 0 AND (atttypid >= 16384 OR atttypid IN (790, 791))),
within (declared, type) AS (
  SELECT atttypid, atttypid FROM used UNION
  SELECT declared, part FROM within JOIN pg_type t ON t.oid = type, LATERAL (
    SELECT typelem UNION ALL SELECT typbasetype
    UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0
    UNION ALL SELECT rngsubtype FROM pg_range r
      WHERE typtype IN ('r', 'm') AND t.oid IN (rngtypid, (to_jsonb(r) ->> 'rngmultitypid')::oid)) AS parts (part))
SELECT attrelid, declared, hashtext(spelling) & 2147483647, type, label
FROM used JOIN within ON declared = atttypid, LATERAL (
  SELECT concat_ws(' ', oid, xmin), enumlabel FROM pg_enum WHERE enumtypid = type
  UNION ALL SELECT 1000::money::text, NULL WHERE type = 790) AS spellings (spelling, label) ORDER BY 1, 2, 3)";

// Only a partition remembers the default that its rows got with a new column.
constexpr const char* kDefaultsOfPartitions = R"(SELECT DISTINCT root, attname
FROM unnest($1::oid[], $2::oid[]) AS leaf (root, id) JOIN pg_attribute ON attrelid = id WHERE atthasmissing)";

// It has a row for each table that the publication names, or else one.
constexpr const char* kPublication = R"(SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate,
  to_jsonb(p) ->> 'pubviaroot' = 'true', n.nspname, c.relname
FROM pg_publication p LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND $2
LEFT JOIN pg_class c ON c.oid = r.prrelid LEFT JOIN pg_namespace n ON n.oid = c.relnamespace WHERE pubname = $1)";

template <class Number = uint32_t>
Number catalog_number(const std::string& text) {
  Number number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

std::string text_array(const std::vector<std::string>& texts) {
  return "{" +
         absl::StrJoin(texts, ",", [](std::string* out, const std::string& text) { put_array_element(text, out); }) +
         "}";
}

std::string with_published(const SqlSession& sql, const char* query) {
  return std::string(sql.server_version() >= kFirstVersionWithFilters ? kPublished : kPublishedWithoutFilters) + query;
}

TableState table_from(const std::vector<std::string>& row) {
  TableState state{.name = {row[1], row[2]},
                   .oid = catalog_number(row[0]),
                   .is_partitioned = row[3] == "t",
                   .has_row_security = row[5] == "t",
                   .is_owned = row[6] == "t",
                   .membership = catalog_number<int64_t>(row[7]),
                   .has_row_filter = row[8] == "t",
                   .is_listed = row[9] == "t",
                   .last_number = catalog_number(row[10])};
  for (const absl::string_view oid : absl::StrSplit(row[4], ' ', absl::SkipEmpty()))
    state.ancestors.push_back(catalog_number(std::string(oid)));
  return state;
}

bool has_invalid_name(const TableState& state) {
  return !is_valid_name(state.name.schema) || !is_valid_name(state.name.name);
}

// The server limits a name in the encoding of the database, so it may be longer in UTF-8.
Status check_matched_names(const Subscription& subscription, std::span<const TableState> states) {
  for (const TableState& state : states) {
    if (!has_invalid_name(state) || (!subscription.owns_publication() && state.membership == 0)) continue;
    for (const SourceInput& input : subscription.inputs) {
      const bool needs_name = subscription.owns_publication() || !input.table.capture.skips_copy;
      if (needs_name && !input.is_dropped && is_matched(input.table, state, states))
        return not_followed({.name = state.name},
                            {"its name has more than 63 bytes in UTF-8",
                             "give it a shorter name, or start a new job that leaves it out with except="});
    }
  }
  return Ok();
}
}  // namespace

StatusOr<std::vector<TableState>> SourceCatalog::read_tables(const Subscription& subscription) {
  std::vector<std::string> wanted[2][2];  // The schemas and the names, of tables and of patterns.
  for (const SourceInput& input : subscription.inputs) {
    if (input.is_dropped) continue;
    const TableName& name = input.table.name;
    const bool is_pattern = input.table.capture.is_pattern;
    wanted[is_pattern ? 1 : 0][0].push_back(name.schema);
    wanted[is_pattern ? 1 : 0][1].push_back(
        is_pattern ? absl::StrReplaceAll(name.name, {{"\\", "\\\\"}, {"%", "\\%"}, {"_", "\\_"}, {"*", "%"}})
                   : name.name);
  }
  RS_ASSIGN_OR_RETURN(rows, sql_.query(with_published(sql_, kTables),
                                       {subscription.publication(), text_array(wanted[0][0]), text_array(wanted[0][1]),
                                        text_array(wanted[1][0]), text_array(wanted[1][1])},
                                       11));
  std::vector<TableState> states;
  states.reserve(rows.size());
  for (const std::vector<std::string>& row : rows) states.push_back(table_from(row));
  RS_RETURN_IF_ERROR(check_matched_names(subscription, states));
  std::erase_if(states, has_invalid_name);
  std::ranges::sort(states, {}, &TableState::name);
  TablesByOid tables;
  std::vector<std::string> oids;
  for (TableState& state : states) {
    tables[state.oid] = &state;
    oids.push_back(std::to_string(state.oid));
  }
  RS_RETURN_IF_ERROR(read_columns(subscription, text_array(oids), tables));
  RS_RETURN_IF_ERROR(read_children(text_array(oids), tables));
  RS_RETURN_IF_ERROR(read_files(text_array(oids), tables));
  RS_RETURN_IF_ERROR(read_spellings(text_array(oids), tables));
  RS_RETURN_IF_ERROR(read_defaults_of_partitions(tables));
  return states;
}

Status SourceCatalog::read_columns(const Subscription& subscription, const std::string& oids,
                                   const TablesByOid& tables) {
  RS_ASSIGN_OR_RETURN(rows, sql_.query(with_published(sql_, kColumns), {subscription.publication(), oids}, 13));
  for (const std::vector<std::string>& row : rows) {
    const auto table = tables.find(catalog_number(row[0]));
    if (table == tables.end() || !is_valid_name(row[1])) return sql_.unexpected_response();
    table->second->columns.push_back({{.name = row[1],
                                       .modifier = catalog_number<int32_t>(row[3]),
                                       .type = catalog_number(row[2]),
                                       .number = catalog_number(row[4]),
                                       .is_not_null = row[8] == "t",
                                       .version = catalog_number(row[5])},
                                      catalog_number(row[6]),
                                      !row[7].empty(),
                                      row[7] == "v",
                                      row[9] == "t",
                                      row[10] != "f",
                                      row[11] == "t",
                                      row[12] == "t"});
  }
  std::vector<SourceColumn*> columns;
  for (const auto& [oid, table] : tables)
    for (SourceColumn& column : table->columns) columns.push_back(&column);
  return describe_types(columns);
}

Status SourceCatalog::read_children(const std::string& oids, const TablesByOid& tables) {
  RS_ASSIGN_OR_RETURN(rows, sql_.query(kChildren, {oids}, 3));
  for (const std::vector<std::string>& row : rows) {
    const auto table = tables.find(catalog_number(row[0]));
    if (table == tables.end()) return sql_.unexpected_response();
    table->second->children.push_back({row[1], row[2]});
  }
  return Ok();
}

Status SourceCatalog::read_files(const std::string& oids, const TablesByOid& tables) {
  RS_ASSIGN_OR_RETURN(rows, sql_.query(kFiles, {oids}, 7));
  for (const std::vector<std::string>& row : rows) {
    const auto table = tables.find(catalog_number(row[0]));
    if (table == tables.end() || row[5].size() != 1) return sql_.unexpected_response();
    table->second->files.push_back({.oid = catalog_number(row[1]),
                                    .node = catalog_number(row[2]),
                                    .link = catalog_number<int64_t>(row[3]),
                                    .is_logged = row[4] == "t",
                                    .identity = row[5][0],
                                    .has_large_values = row[6] == "t"});
  }
  return Ok();
}

Status SourceCatalog::read_spellings(const std::string& oids, const TablesByOid& tables) {
  RS_ASSIGN_OR_RETURN(rows, sql_.query(kSpellings, {oids}, 5));
  for (const std::vector<std::string>& row : rows) {
    const auto table = tables.find(catalog_number(row[0]));
    if (table == tables.end()) return sql_.unexpected_response();
    table->second->spellings.emplace_back(catalog_number(row[1]), catalog_number(row[2]));
    if (const uint32_t type = catalog_number(row[3]); type != kMoneyOid) table->second->labels[type].insert(row[4]);
  }
  return Ok();
}

Status SourceCatalog::read_defaults_of_partitions(const TablesByOid& tables) {
  std::vector<std::string> roots, partitions;
  for (const auto& [oid, table] : tables) {
    if (!table->is_partitioned) continue;
    for (const TableState::File& file : table->files) partitions.push_back(std::to_string(file.oid));
    roots.resize(partitions.size(), std::to_string(oid));
  }
  if (roots.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(rows, sql_.query(kDefaultsOfPartitions, {text_array(roots), text_array(partitions)}, 2));
  for (const std::vector<std::string>& row : rows) {
    const auto table = tables.find(catalog_number(row[0]));
    if (table == tables.end()) return sql_.unexpected_response();
    for (TableState::Column& column : table->second->columns) column.has_default |= column.name == row[1];
  }
  return Ok();
}

Status SourceCatalog::describe_types(std::span<SourceColumn* const> columns) {
  std::set<uint32_t> unknown;
  for (const SourceColumn* column : columns)
    if (!types_.contains(column->type)) unknown.insert(column->type);
  RS_ASSIGN_OR_RETURN(rows,
                      unknown.empty() ? SqlRows() : sql_.query(kTypes, {"{" + absl::StrJoin(unknown, ",") + "}"}, 5));
  for (const std::vector<std::string>& row : rows) {
    const bool is_array = row[4].size() == 1;
    types_[catalog_number(row[0])] = {.base_type = catalog_number(row[is_array ? 3 : 1]),
                                      .modifier = catalog_number<int32_t>(row[2]),
                                      .element_type = is_array ? catalog_number(row[1]) : 0,
                                      .delimiter = is_array ? row[4][0] : ','};
  }
  for (SourceColumn* column : columns) {
    const SourceColumn& type = types_[column->type];
    column->base_type = type.base_type;
    column->modifier = std::max(column->modifier, type.modifier);
    column->element_type = type.element_type;
    column->delimiter = type.delimiter;
  }
  return Ok();
}

StatusOr<PublicationState> SourceCatalog::read_publication(const Subscription& subscription) {
  RS_ASSIGN_OR_RETURN(
      rows, sql_.query(kPublication, {subscription.publication(), subscription.owns_publication() ? "t" : "f"}, 4));
  if (rows.empty()) return PublicationState();
  PublicationState state{.exists = true, .has_all_operations = rows[0][0] == "t", .reports_roots = rows[0][1] == "t"};
  for (const std::vector<std::string>& row : rows)
    if (is_valid_name(row[2]) && is_valid_name(row[3])) state.tables.push_back({row[2], row[3]});
  return state;
}

std::string quote_text(std::string_view text) {
  std::string quoted = "E'";
  for (const char c : text) quoted.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return quoted + '\'';
}

// The server writes the two halves in hexadecimal, with a slash between them.
Lsn parse_lsn(const std::string& text) {
  const size_t slash = text.find('/');
  uint32_t high = 0, low = 0;
  const bool is_valid = slash != std::string::npos && absl::SimpleHexAtoi(text.substr(0, slash), &high) &&
                        absl::SimpleHexAtoi(text.substr(slash + 1), &low);
  return is_valid ? Lsn{high} << 32 | low : 0;
}

// The server compares the keys, in the collation of their columns. A line feed ends a comment at the end of a query.
std::string select_rows(const SourceTable& table, const std::vector<std::string>& after, const std::string& filter) {
  RS_CHECK(after.empty() || after.size() == table.key.size(), "a key has a value for each of its columns");
  std::vector<std::string> columns, key, values, conditions;
  for (const SourceColumn& column : table.columns) columns.push_back(quote_name(column.name));
  for (const uint32_t column : table.key) key.push_back(columns.at(column));
  for (const std::string& value : after) values.push_back(quote_text(value));
  std::string statement = absl::StrCat("SELECT ", columns.empty() ? "*" : absl::StrJoin(columns, ", "), " FROM ");
  if (!table.query.empty()) return absl::StrCat(statement, "(", table.query, "\n) AS query");
  absl::StrAppend(&statement, table.oid == 0 || table.is_partitioned ? "" : "ONLY ", quote_table(table.name));
  if (!filter.empty()) conditions.push_back("(" + filter + ")");
  if (!after.empty())
    conditions.push_back(absl::StrCat("(", absl::StrJoin(key, ", "), ") > (", absl::StrJoin(values, ", "), ")"));
  if (!conditions.empty()) absl::StrAppend(&statement, " WHERE ", absl::StrJoin(conditions, " AND "));
  return key.empty() ? statement : absl::StrCat(statement, " ORDER BY ", absl::StrJoin(key, ", "));
}
}  // namespace rs::postgres
