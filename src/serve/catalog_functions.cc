// The functions of PostgreSQL's catalog, as macros of SQL.
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "io/real/signals.h"
#include "serve/catalog.h"
#include "serve/types.h"

namespace rs::serve {
namespace {
using Pairs = std::vector<std::pair<std::string, std::string>>;

std::string sql_text(std::string_view text) {
  return "'" + absl::StrReplaceAll(std::string(text), {{"'", "''"}}) + "'";
}

std::string identifier(const std::string& name) {
  const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  return is_plain ? name : "\"" + absl::StrReplaceAll(name, {{"\"", "\"\""}}) + "\"";
}

// Returns an expression for the text that belongs to the text of `key`, which is null for any other key.
std::string lookup(const Pairs& pairs, const char* key) {
  std::string keys, values;
  for (const auto& [from, to] : pairs) {
    absl::StrAppend(&keys, sql_text(from), ",");
    absl::StrAppend(&values, sql_text(to), ",");
  }
  return absl::StrCat("list_extract([", values, "NULL::text], list_position([", keys, "'-'], (", key, ")::text))");
}

std::string number_lookup(Pairs names, const char* key) {
  for (auto& [number, name] : names) std::swap(number, name);
  return absl::StrCat("coalesce(", lookup(names, key), "::bigint, try_cast(x AS bigint))");
}

Pairs relation_names(const Catalog& catalog) {
  Pairs names = {{"1259", "pg_class"},
                 {"2606", "pg_constraint"},
                 {"1247", "pg_type"},
                 {"1255", "pg_proc"},
                 {"2615", "pg_namespace"}};
  for (const Relation& each : catalog.relations) names.emplace_back(std::to_string(each.oid), each.name);
  return names;
}

Pairs namespace_names() {
  return {{std::to_string(kPublicOid), "public"},
          {std::to_string(kCatalogOid), "pg_catalog"},
          {std::to_string(kInformationSchemaOid), "information_schema"}};
}

Pairs type_names(std::string_view PostgresType::*name) {
  Pairs names;
  for (const PostgresType& type : postgres_types()) {
    names.emplace_back(std::to_string(type.oid), type.*name);
    names.emplace_back(std::to_string(type.array_oid), std::string(type.*name) + "[]");
  }
  return names;
}

// The key is the number of an index, a space, and 0 or the number of one of its columns. In place of the 0, "pretty"
// omits the schema.
Pairs index_definitions(const Catalog& catalog, bool of_constraints) {
  Pairs definitions;
  for (const Relation& index : catalog.relations) {
    if (!index.is_index() || (of_constraints && !index.is_key)) continue;
    std::vector<std::string> columns;
    for (const uint32_t column : index.index_columns) {
      columns.push_back(identifier(catalog.tables[index.view].columns[column].name));
      definitions.emplace_back(absl::StrCat(index.oid, " ", columns.size()), columns.back());
    }
    definitions.emplace_back(absl::StrCat(index.oid, " 0"), of_constraints
                                                                ? "PRIMARY KEY (" + absl::StrJoin(columns, ", ") + ")"
                                                                : catalog.index_definition(index));
    definitions.emplace_back(absl::StrCat(index.oid, " pretty"), catalog.index_definition(index, false));
  }
  return definitions;
}

std::string setting_lookup(const Catalog&, const Settings& settings) {
  Pairs values;
  for (const auto& [key, entry] : settings.all()) values.emplace_back(key, entry.value);
  return lookup(values, "lower(name)");
}

std::string type_number(const Catalog&, const Settings&) {
  Pairs names = type_names(&PostgresType::name);
  for (auto& each : type_names(&PostgresType::sql_name)) names.push_back(std::move(each));
  for (const PostgresType& type : postgres_types())
    names.emplace_back(std::to_string(type.array_oid), "_" + std::string(type.name));
  return number_lookup(std::move(names), R"(replace(replace(x::text, '"', ''), 'pg_catalog.', ''))");
}

std::string formatted_type(const Catalog&, const Settings&) {
  return absl::StrCat(
      "CASE WHEN typmod::int >= 4 AND x IN (1042, 1043) THEN CASE WHEN x = 1042 THEN 'character(' ELSE "
      "'character varying(' END || (typmod::int - 4) || ')' "
      "WHEN typmod::int >= 4 THEN 'numeric(' || ((typmod::int - 4) >> 16) || ',' || ((typmod::int - 4) & 65535) "
      "|| ')' || "
      "CASE WHEN x = 1700 THEN '' ELSE '[]' END ELSE ",
      lookup(type_names(&PostgresType::sql_name), "x"), " END");
}

std::string view_definition(const Catalog& catalog, const Settings&) {
  Pairs queries;
  for (const Relation& view : catalog.relations)
    for (const std::string& key : {std::to_string(view.oid), view.name})
      if (!view.definition.query.empty()) queries.emplace_back(key, view.definition.query);
  return lookup(queries, "x");
}

std::string relation_number(const Catalog& catalog, const Settings&) {
  return number_lookup(relation_names(catalog),
                       R"(regexp_replace(replace(x::text, '"', ''), '^(public|pg_catalog)\.', ''))");
}

template <bool kHasOwn, bool kHasIndexes>
std::string size_of_relation(const Catalog& catalog, const Settings& settings) {
  return absl::StrCat("(SELECT ", kHasOwn ? "own_bytes" : "0", kHasIndexes ? " + index_bytes" : "",
                      " FROM rainstorm_sizes WHERE sized_relation = ", relation_number(catalog, settings), ")");
}

// It takes the first unit in which the rounded number is below 10240.
std::string pretty_size(const Catalog&, const Settings&) {
  std::string cases = "CASE";
  for (uint64_t bytes = 1; const std::string_view unit : {"bytes", "kB", "MB", "GB", "TB", "PB"}) {
    const std::string number = absl::StrCat("round(x::numeric / ", bytes, ")::bigint");
    absl::StrAppend(&cases, unit == "PB" ? " ELSE " : " WHEN abs(" + number + ") < 10240 THEN ", number, " || ' ",
                    std::string(unit), "'");
    bytes *= 1024;
  }
  return cases + " END";
}

// A function is defined if the query has the word, or else the function's name.
struct CatalogFunction {
  std::string_view head, body = {}, word = {};
  std::string (*make_body)(const Catalog&, const Settings&) = nullptr;
};
constexpr CatalogFunction kCatalogFunctions[] = {
    {"version()", "'PostgreSQL 15.0 (RainStorm)'"},
    {"current_schema()", "'public'"},
    {"current_schemas(implicit)", "CASE WHEN implicit THEN ['pg_catalog', 'public'] ELSE ['public'] END"},
    {"pg_get_userbyid(x)", "'rainstorm'"},
    {"pg_encoding_to_char(x)", "'UTF8'"},
    {"pg_table_is_visible(x)", "true"},
    {"pg_type_is_visible(x)", "true"},
    {"pg_collation_is_visible(x)", "true"},
    {"pg_function_is_visible(x)", "true"},
    {"has_table_privilege(a, b, c := NULL)", "lower(coalesce(c, b)) = 'select'"},
    {"has_schema_privilege(a, b, c := NULL)", "lower(coalesce(c, b)) = 'usage'"},
    {"pg_relation_is_publishable(x)", "false"},
    {"has_any_column_privilege(a, b, c := NULL)", "lower(coalesce(c, b)) = 'select'"},
    {"has_column_privilege(a, b, c, d := NULL)", "lower(coalesce(d, c)) = 'select'"},
    {"has_database_privilege(a, b, c := NULL)", "lower(coalesce(c, b)) = 'connect'"},
    {"pg_has_role(a, b, c := NULL)", "true"},
    {"pg_my_temp_schema()", "0::bigint"},
    {"pg_is_other_temp_schema(x)", "false"},
    {"pg_partition_ancestors(x)", "x"},
    {"pg_get_ruledef(x, is_pretty := false)", "NULL::text"},
    {"pg_get_partkeydef(x)", "NULL::text"},
    {"pg_get_function_result(x)", "NULL::text"},
    {"pg_get_function_arguments(x)", "NULL::text"},
    {"pg_get_triggerdef(x, is_pretty := false)", "NULL::text"},
    {"pg_tablespace_location(x)", "''"},
    {"shobj_description(a, b)", "NULL::text"},
    {"pg_table_size(x)", {}, {}, size_of_relation<true, false>},
    {"pg_relation_size(x)", {}, {}, size_of_relation<true, false>},
    {"pg_indexes_size(x)", {}, {}, size_of_relation<false, true>},
    {"pg_total_relation_size(x)", {}, {}, size_of_relation<true, true>},
    {"pg_database_size(x)", "(SELECT coalesce(sum(own_bytes), 0)::bigint FROM rainstorm_sizes)"},
    {"pg_size_pretty(x)", {}, {}, pretty_size},
    {"pg_stat_get_numscans(x)", "0::bigint"},
    {"pg_column_is_updatable(a, b, c)", "false"},
    {"pg_get_viewdef(x, is_pretty := false)", {}, {}, view_definition},
    {"rainstorm_vector(x)", "string_to_array(x, ' ')::smallint[]", "indoption"},
    {"pg_is_in_recovery()", "false"},
    {"pg_advisory_unlock_all()", "''"},
    {"pg_get_expr(a, b, c := NULL)", "NULL::text"},
    {"pg_get_serial_sequence(a, b)", "NULL::text"},
    {"pg_get_statisticsobjdef_columns(x)", "NULL::text"},
    {"obj_description(a, b := NULL)", "NULL::text"},
    {"col_description(a, b)", "NULL::text"},
    {"array_lower(a, dimension)", "CASE WHEN len(a) > 0 THEN 1 END"},
    {"array_upper(a, dimension)", "nullif(len(a), 0)"},
    {"_pg_expandarray(a)", "unnest(list_transform(a, (e, i) -> {'x': e, 'n': i}))"},
    {"quote_ident(x)",
     R"(CASE WHEN x ~ '^[a-z_][a-z0-9_]*$' AND x NOT IN ('user', 'order', 'group', 'table', 'select', 'from', 'to', 'end', 'desc', 'column', 'limit') THEN x ELSE '"' || replace(x, '"', '""') || '"' END)"},
    {"parse_ident(x)",
     R"(list_transform(regexp_extract_all(x, '(?:"[^"]*")+|[^."]+'), p -> CASE WHEN p LIKE '"%' THEN replace(p[2:-2], '""', '"') ELSE lower(trim(p)) END))"},
    {"to_regproc(x)", "replace(x, 'pg_catalog.', '')", "regproc"},
    {"regproc_name(x)", "x::text", "regproc"},
    // Only this setting has no effect. For any other, the cast fails and shows the advice.
    {"set_config(name, value, is_local)",
     "repeat(value, (CASE WHEN name = 'jit' THEN '1' ELSE 'use SET for ' || name END)::int)"},
    {"current_setting(name, may_lack := false)", {}, {}, setting_lookup},
    {"format_type(x, typmod)", {}, {}, formatted_type},
    {"to_regtype(x)", {}, "regtype", type_number},
    {"pg_backend_pid()", {}, {}, [](const Catalog&, const Settings&) { return std::to_string(io::own_pid()); }},
    {"current_database()", {}, {}, [](const Catalog& catalog, const Settings&) { return sql_text(catalog.database); }},
    {"regtype_name(x)",
     {},
     "regtype",
     [](const Catalog&, const Settings&) { return lookup(type_names(&PostgresType::sql_name), "x"); }},
    {"to_regclass(x)", {}, "regclass", relation_number},
    {"regclass_name(x)",
     {},
     "regclass",
     [](const Catalog& catalog, const Settings&) { return lookup(relation_names(catalog), "x"); }},
    {"to_regnamespace(x)",
     {},
     "regnamespace",
     [](const Catalog&, const Settings&) { return number_lookup(namespace_names(), "x"); }},
    {"regnamespace_name(x)",
     {},
     "regnamespace",
     [](const Catalog&, const Settings&) { return lookup(namespace_names(), "x"); }},
    {"pg_get_indexdef(x, part := 0, is_pretty := false)",
     {},
     {},
     [](const Catalog& catalog, const Settings&) {
       return lookup(index_definitions(catalog, false),
                     "x || ' ' || CASE WHEN part = 0 AND is_pretty THEN 'pretty' ELSE part::text END");
     }},
    {"pg_get_constraintdef(x, is_pretty := false)",
     {},
     {},
     [](const Catalog& catalog, const Settings&) { return lookup(index_definitions(catalog, true), "x || ' 0'"); }},
};
}  // namespace

std::string Catalog::index_definition(const Relation& index, bool has_schema) const {
  std::vector<std::string> columns;
  for (const uint32_t column : index.index_columns)
    columns.push_back(identifier(tables[index.view].columns[column].name));
  return absl::StrCat("CREATE ", index.is_key ? "UNIQUE " : "", "INDEX ", identifier(index.name), " ON ",
                      has_schema ? "public." : "", identifier(views[index.view].name), " USING btree (",
                      absl::StrJoin(columns, ", "), ")");
}

// psql and pgcli see materialized views as such, except where psql asks only for tables, as \dt does.
std::string Catalog::functions_for(std::string_view query, const Settings& settings) const {
  const std::string words = absl::AsciiStrToLower(std::string(query));
  const auto has = [&words](std::string_view word) { return words.find(word) != std::string::npos; };
  std::string statements;
  const std::string& client = settings.all().at("application_name").value;
  if (has("pg_class") && !has("relkind in ('r','p','')") && (client == "psql" || client == "pgcli"))
    statements = "CREATE VIEW pg_class AS FROM rainstorm_classes;";
  for (const CatalogFunction& function : kCatalogFunctions) {
    if (!has(function.word.empty() ? function.head.substr(0, function.head.find('(')) : function.word)) continue;
    statements.append("CREATE MACRO ").append(function.head).append(" AS ");
    statements.append(function.make_body != nullptr ? function.make_body(*this, settings) : std::string(function.body))
        .append(";\n");
  }
  return statements;
}
}  // namespace rs::serve
