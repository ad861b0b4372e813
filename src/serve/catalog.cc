#include "serve/catalog.h"

#include <cfloat>
#include <concepts>
#include <functional>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "plan/served_script.h"
#include "rows/value/convert.h"
#include "serve/types.h"

namespace rs::serve {
namespace {
constexpr uint32_t kFirstRelationOid = 16384;

std::string json_value(const rows::Value& value) {
  std::string json;
  rows::put_json(value, &json);
  return json;
}

// One value of a row, as JSON.
struct Cell {
  // NOLINTBEGIN(google-explicit-constructor): a row is written as a list of its values.
  Cell(std::string_view text) : json(json_value(rows::Value::of_text(text))) {}
  Cell(const std::string& text) : Cell(std::string_view(text)) {}
  Cell(const char* text) : Cell(std::string_view(text)) {}
  Cell(bool truth) : json(truth ? "true" : "false") {}
  Cell(std::integral auto number) : json(std::to_string(number)) {}
  Cell(const rows::Value& value) : json(json_value(value)) {}
  Cell(const std::vector<uint32_t>& numbers) : json("[" + absl::StrJoin(numbers, ",") + "]") {}
  // NOLINTEND(google-explicit-constructor)
  std::string json;
};

struct CatalogRows {
  const Catalog& catalog;
  const views::Header& header;
  const Settings& settings;
  int64_t wall_ns;
  const std::function<JobStatus()>& read_status;
  std::function<void(std::initializer_list<Cell>)> add;

  std::span<const Relation> tables() const {
    return {catalog.relations.begin(), std::ranges::find_if(catalog.relations, &Relation::is_index)};
  }
  std::span<const Relation> indexes() const { return std::span(catalog.relations).subspan(tables().size()); }
  bool is_plain_view(const Relation& table) const {
    return table.view >= catalog.views.size() && !table.definition.is_table;
  }
  int64_t row_count(const Relation& each) const {
    return each.view < catalog.views.size() ? header.rows[each.view] : 0;
  }
  void each_column(
      const std::function<void(const Relation&, const std::string&, size_t, const WireType&)>& visit) const {
    for (const Relation& view : tables())
      for (size_t number = 0; const DataType& column : catalog.tables[view.view].columns)
        visit(view, column.name, ++number, listed_type_of(column));
  }
};

std::vector<uint32_t> column_numbers(std::vector<uint32_t> places) {
  for (uint32_t& place : places) ++place;
  return places;
}

rows::Value text_or_null(const std::string& text) { return text.empty() ? rows::Value() : rows::Value::of_text(text); }

rows::Value lag_of(const PartStatus& part) {
  return part.lag_ms ? rows::Value::of_duration(static_cast<int64_t>(*part.lag_ms) * 1000) : rows::Value();
}

void list_views(const CatalogRows& rows) {
  const int64_t micros = rows.header.time_ns / 1000;
  const std::string version = std::to_string(rows.header.catalog);
  const JobStatus status = rows.read_status();
  for (const Relation& view : rows.tables().first(rows.catalog.views.size())) {
    const PartStatus part = status_of_view(view, rows.header, status);
    rows.add({view.name, rows.header.rows[view.view], rows.header.has_filled(view.view), rows.header.epoch,
              micros == 0 ? rows::Value() : rows::Value::of_time(micros),
              micros == 0 ? rows::Value() : rows::Value::of_duration(rows.wall_ns / 1000 - micros),
              text_or_null(rows.header.error_of(view.view)), version, part_state_name(part.status),
              text_or_null(part.cause), lag_of(part)});
  }
}

void list_parts(const CatalogRows& rows) {
  const auto add = [&rows](const PartStatus& part) {
    rows.add(
        {part_kind_name(part.kind), part.name, part_state_name(part.status), text_or_null(part.cause), lag_of(part)});
  };
  const JobStatus status = rows.read_status();
  for (const Relation& view : rows.tables().first(rows.catalog.views.size()))
    add(status_of_view(view, rows.header, status));
  for (const PartStatus& part : status.parts)
    if (part.kind != PartKind::kView) add(part);
}

void list_namespaces(const CatalogRows& rows) {
  rows.add({"pg_catalog", kCatalogOid});
  rows.add({"public", kPublicOid});
  rows.add({"information_schema", kInformationSchemaOid});
}

// Many tools hide materialized views, or cannot describe their keys, so those are tables unless kShowsViews is set.
template <bool kShowsViews>
void list_classes(const CatalogRows& rows) {
  constexpr uint32_t kHeapOid = 2, kBtreeOid = 403;
  for (const Relation& each : rows.catalog.relations) {
    const auto is_of_table = [&each](const Relation& index) { return !each.is_index() && index.view == each.view; };
    const char* const kind = each.is_index()                                  ? "i"
                             : rows.is_plain_view(each)                       ? "v"
                             : kShowsViews && each.definition.is_materialized ? "m"
                                                                              : "r";
    rows.add({each.oid, each.name, kind,
              each.is_index()            ? kBtreeOid
              : rows.is_plain_view(each) ? 0
                                         : kHeapOid,
              rows.row_count(each), std::ranges::any_of(rows.indexes(), is_of_table),
              each.is_index() ? each.index_columns.size() : rows.catalog.tables[each.view].columns.size()});
  }
}

void list_attributes(const CatalogRows& rows) {
  const auto add = [&rows](const Relation& owner, const std::string& name, size_t number, const WireType& type) {
    const bool is_numeric = !type.is_array && type.element->kind == DataType::Kind::kDecimal;
    rows.add({owner.oid, name, number, type.oid(), type.modifier(), type.size(), type.is_array ? 1 : 0,
              type.size() > 0 ? "p"
              : is_numeric    ? "m"
                              : "x"});
  };
  rows.each_column(add);
  for (const Relation& index : rows.indexes())
    for (size_t number = 0; const uint32_t place : index.index_columns) {
      const DataType& column = rows.catalog.tables[index.view].columns[place];
      add(index, column.name, ++number, listed_type_of(column));
    }
}

// The precision of an integer or a float counts its bits.
void list_columns(const CatalogRows& rows) {
  constexpr int kMostTextBytes = 1 << 30;
  rows.each_column([&](const Relation& view, const std::string& name, size_t number, const WireType& type) {
    const DataType own{type.is_array ? DataType::Kind::kList : type.element->kind};
    const auto only_if = [](bool applies, int digits) {
      return applies ? rows::Value::of_integer(digits) : rows::Value();
    };
    const int bits = own.is_integer()                     ? 8 * type.size()
                     : own.kind == DataType::Kind::kFloat ? FLT_MANT_DIG
                                                          : DBL_MANT_DIG;
    const bool has_digits = !type.is_array && type.precision > 0, is_date = own.kind == DataType::Kind::kDate;
    rows.add({rows.catalog.database, view.name, name, number, type.is_array ? "ARRAY" : type.element->sql_name,
              (type.is_array ? "_" : "") + std::string(type.element->name),
              only_if(has_digits || own.is_integer() || own.is_floating(), has_digits ? type.precision : bits),
              only_if(has_digits || own.is_integer(), has_digits ? type.scale : 0), rows.catalog.database,
              only_if(is_date || own.is_timestamp() || own.is_time_of_day() || own.is_interval(), is_date ? 0 : 6),
              only_if(type.length > 0, type.length),
              only_if(own.kind == DataType::Kind::kText, type.length > 0 ? 4 * type.length : kMostTextBytes),
              only_if(own.is_number(), own.kind == DataType::Kind::kDecimal ? 10 : 2)});
  });
}

std::string receiver_of(const PostgresType& type) {
  return type.receiver.empty() ? std::string(type.name) + "recv" : std::string(type.receiver);
}

// Npgsql recognizes arrays by joining pg_type.typreceive to these. A regproc is a name here, and so is their OID.
void list_functions(const CatalogRows& rows) {
  rows.add({"array_recv", "array_recv"});
  for (const PostgresType& type : postgres_types()) rows.add({receiver_of(type), receiver_of(type)});
}

// The file does not count the bytes of each view, so they are estimated from the number of rows and their columns.
void list_sizes(const CatalogRows& rows) {
  constexpr int64_t kEntryBytes = 48, kValueBytes = 16;
  const auto own_bytes = [&rows](const Relation& each) {
    int64_t bytes = kEntryBytes;
    for (const DataType& column : rows.catalog.tables[each.view].columns)
      bytes += std::ssize(column.name) + kValueBytes;
    return rows.row_count(each) * (each.is_index() ? kEntryBytes : bytes);
  };
  for (const Relation& each : rows.catalog.relations) {
    int64_t index_bytes = 0;
    for (const Relation& index : rows.indexes())
      if (!each.is_index() && index.view == each.view) index_bytes += own_bytes(index);
    rows.add({each.oid, own_bytes(each), index_bytes});
  }
}

void list_types(const CatalogRows& rows) {
  for (const PostgresType& type : postgres_types()) {
    const std::string name(type.name), receiver = receiver_of(type);
    const std::string stem = receiver.substr(0, receiver.rfind("recv"));
    rows.add({type.oid, name, type.size, std::string(1, type.category), 0, type.array_oid, stem + "in", receiver,
              stem + "send"});
    rows.add({type.array_oid, "_" + name, -1, "A", type.oid, 0, "array_in", "array_recv", "array_send"});
  }
}

void list_indexes(const CatalogRows& rows) {
  for (const Relation& index : rows.indexes()) {
    const std::vector<uint32_t> zeros(index.index_columns.size());
    rows.add({index.oid, rows.catalog.relations[index.view].oid, zeros.size(), zeros.size(), index.is_key, index.is_key,
              column_numbers(index.index_columns), zeros, absl::StrJoin(zeros, " ")});
  }
}

void list_constraints(const CatalogRows& rows) {
  for (const Relation& index : rows.indexes())
    if (index.is_key)
      rows.add({index.oid, index.name, rows.catalog.relations[index.view].oid, index.oid,
                column_numbers(index.index_columns)});
}

void list_tables(const CatalogRows& rows) {
  for (const Relation& table : rows.tables())
    if (!rows.is_plain_view(table)) rows.add({table.name});
}

void list_table_numbers(const CatalogRows& rows) {
  for (const Relation& table : rows.tables())
    if (!rows.is_plain_view(table)) rows.add({table.oid, table.name, rows.row_count(table)});
}

void list_standard_tables(const CatalogRows& rows) {
  for (const Relation& table : rows.tables())
    rows.add({table.name, rows.catalog.database, rows.is_plain_view(table) ? "VIEW" : "BASE TABLE"});
}

template <bool kMaterialized>
void list_definitions(const CatalogRows& rows) {
  for (const Relation& view : rows.tables()) {
    if (kMaterialized && view.definition.is_materialized)
      rows.add({"public", view.name, kUserName, rows::Value(),
                std::ranges::count(rows.indexes(), view.view, &Relation::view) > 0, true, view.definition.query});
    if (!kMaterialized && rows.is_plain_view(view)) rows.add({view.name, view.definition.query, rows.catalog.database});
  }
}

void list_index_definitions(const CatalogRows& rows) {
  for (const Relation& index : rows.indexes())
    rows.add({index.name, rows.catalog.tables[index.view].name, rows.catalog.index_definition(index)});
}

void list_standard_constraints(const CatalogRows& rows) {
  for (const Relation& index : rows.indexes())
    if (index.is_key)
      rows.add({index.name, rows.catalog.tables[index.view].name, rows.catalog.database, rows.catalog.database});
}

void list_key_columns(const CatalogRows& rows) {
  for (const Relation& index : rows.indexes()) {
    const sql::StoredTable& table = rows.catalog.tables[index.view];
    for (size_t i = 0; index.is_key && i < index.index_columns.size(); ++i)
      rows.add({index.name, table.name, rows.catalog.database, rows.catalog.database,
                table.columns[index.index_columns[i]].name, i + 1});
  }
}

void list_settings(const CatalogRows& rows) {
  for (const auto& [key, entry] : rows.settings.all()) rows.add({entry.name, entry.value});
}

void list_access_methods(const CatalogRows& rows) {
  rows.add({2, "heap", "t"});
  rows.add({403, "btree", "i"});
}

// A column is NAME:TYPE, and may be followed by = and its value in all rows. The function gives the values of the
// first columns, and any others are null. A table without a function is empty.
struct CatalogTable {
  const char *name, *columns;
  void (*list)(const CatalogRows&) = nullptr;
};
constexpr char kClassColumns[] =
    R"(oid:bigint relname:text relkind:text relam:bigint reltuples:double relhasindex:boolean relnatts:smallint )"
    R"(relnamespace:bigint=2200 relowner:bigint=10 reltype:bigint=0 reloftype:bigint=0 reltablespace:bigint=0 )"
    R"(reltoastrelid:bigint=0 relpages:int=0 relchecks:smallint=0 relhasrules:boolean=false relhastriggers:boolean=false )"
    R"(relhassubclass:boolean=false relrowsecurity:boolean=false relforcerowsecurity:boolean=false )"
    R"(relispartition:boolean=false relispopulated:boolean=true relisshared:boolean=false relpersistence:text="p" )"
    R"(relreplident:text="d" relpartbound:text reloptions:list(text) relacl:list(text))";
constexpr char kKeyColumns[] =
    R"(constraint_name:text table_name:text constraint_catalog:text table_catalog:text column_name:text )"
    R"(ordinal_position:int constraint_schema:text="public" table_schema:text="public" position_in_unique_constraint:int)";
constexpr CatalogTable kCatalogTables[] = {
    {"rainstorm_views",
     "name:text rows:bigint is_filled:boolean epoch:bigint epoch_time:timestamptz age:duration error:text version:text "
     "status:text cause:text lag:duration",
     list_views},
    {"rainstorm_status", "kind:text name:text status:text cause:text lag:duration", list_parts},
    {"pg_namespace", "nspname:text oid:bigint nspowner:bigint=10 nspacl:text", list_namespaces},
    {"pg_class", kClassColumns, list_classes<false>},
    {"rainstorm_classes", kClassColumns, list_classes<true>},
    {"rainstorm_sizes", "sized_relation:bigint own_bytes:bigint index_bytes:bigint", list_sizes},
    {"pg_attribute",
     R"(attrelid:bigint attname:text attnum:smallint atttypid:bigint atttypmod:int attlen:smallint attndims:int )"
     R"(attstorage:text attnotnull:boolean=false atthasdef:boolean=false attisdropped:boolean=false attidentity:text="" )"
     R"(attgenerated:text="" attcollation:bigint=0 attcompression:text="" attstattarget:int=-1 attislocal:boolean=true )"
     R"(attinhcount:int=0 attacl:list(text) attoptions:list(text) attfdwoptions:list(text))",
     list_attributes},
    {"pg_type",  // Sequelize needs its OIDs as numbers, and node-postgres gives a bigint as a text.
     R"(oid:int typname:text typlen:smallint typcategory:text typelem:int typarray:int typinput:text typreceive:any )"
     R"(typsend:any typnamespace:bigint=11 typowner:bigint=10 typtype:text="b" typdelim:text="," typrelid:bigint=0 )"
     R"(typbasetype:bigint=0 typtypmod:int=-1 typnotnull:boolean=false typcollation:bigint=0 typndims:int=0 )"
     R"(typisdefined:boolean=true typdefault:text)",
     list_types},
    {"pg_index",
     "indexrelid:bigint indrelid:bigint indnatts:smallint indnkeyatts:smallint indisunique:boolean "
     "indisprimary:boolean "
     "indkey:list(smallint) indclass:list(bigint) indoption:text indisclustered:boolean=false indisvalid:boolean=true "
     "indisreplident:boolean=false indnullsnotdistinct:boolean=false indisexclusion:boolean=false indpred:text "
     "indexprs:text indimmediate:boolean=true",
     list_indexes},
    {"pg_constraint",
     R"(oid:bigint conname:text conrelid:bigint conindid:bigint conkey:list(smallint) contype:text="p" connamespace:bigint=2200 )"
     R"(condeferrable:boolean=false condeferred:boolean=false convalidated:boolean=true contypid:bigint=0 confrelid:bigint=0 )"
     R"(conparentid:bigint=0 confkey:list(smallint) confupdtype:text confdeltype:text confmatchtype:text conbin:text )"
     R"(connoinherit:boolean=true conislocal:boolean=true coninhcount:int=0)",
     list_constraints},
    {"pg_database",
     R"(datname:text oid:bigint=1 datdba:bigint=10 encoding:int=6 datcollate:text="C" datctype:text="C" datlocprovider:text="c" )"
     R"(datallowconn:boolean=true datistemplate:boolean=false datconnlimit:int=-1 dattablespace:bigint=1663 daticulocale:text )"
     R"(datacl:list(text))",
     [](const CatalogRows& rows) { rows.add({rows.catalog.database}); }},
    {"pg_am", "oid:bigint amname:text amtype:text", list_access_methods},
    {"pg_settings", "name:text setting:text", list_settings},
    {"pg_tables", R"(tablename:text schemaname:text="public" tableowner:text="rainstorm")", list_tables},
    {"pg_views", R"(viewname:text definition:text schemaname:text="public" viewowner:text="rainstorm")",
     list_definitions<false>},
    {"pg_matviews",
     "schemaname:text matviewname:text matviewowner:text tablespace:text hasindexes:boolean ispopulated:boolean "
     "definition:text",
     list_definitions<true>},
    {"pg_indexes", R"(indexname:text tablename:text indexdef:text schemaname:text="public" tablespace:text)",
     list_index_definitions},
    {"pg_roles",
     R"(rolname:text oid:bigint=10 rolsuper:boolean=false rolinherit:boolean=true rolcreaterole:boolean=false )"
     R"(rolcreatedb:boolean=false rolcanlogin:boolean=true rolreplication:boolean=false rolbypassrls:boolean=false )"
     R"(rolconnlimit:int=-1 rolvaliduntil:timestamptz)",
     [](const CatalogRows& rows) { rows.add({kUserName}); }},
    {"pg_user", "usename:text usesysid:bigint=10 usesuper:boolean=false usecreatedb:boolean=false",
     [](const CatalogRows& rows) { rows.add({kUserName}); }},
    {"pg_aggregate", "aggfnoid:any"},
    {"pg_attrdef", "oid:bigint adrelid:bigint adnum:smallint adbin:text"},
    {"pg_auth_members", "roleid:bigint member:bigint grantor:bigint admin_option:boolean"},
    {"pg_available_extensions", "name:text default_version:text installed_version:text comment:text"},
    {"pg_collation", "oid:bigint collname:text collnamespace:bigint"},
    {"pg_conversion", "oid:bigint conname:text conforencoding:int contoencoding:int"},
    {"pg_default_acl", "oid:bigint defaclrole:bigint defaclnamespace:bigint defaclobjtype:text defaclacl:list(text)"},
    {"pg_depend",
     "classid:bigint objid:bigint objsubid:int refclassid:bigint refobjid:bigint refobjsubid:int deptype:text"},
    {"pg_description", "objoid:bigint classoid:bigint objsubid:int description:text"},
    {"pg_enum", "oid:bigint enumtypid:bigint enumsortorder:double enumlabel:text"},
    {"pg_event_trigger", "oid:bigint evtname:text"},
    {"pg_extension", "oid:bigint extname:text extversion:text extnamespace:bigint extconfig:list(bigint)"},
    {"pg_foreign_data_wrapper", "oid:bigint fdwname:text fdwhandler:any"},
    {"pg_foreign_server", "oid:bigint srvname:text srvfdw:bigint"},
    {"pg_foreign_table", "ftrelid:bigint ftserver:bigint ftoptions:list(text)"},
    {"pg_inherits", "inhrelid:bigint inhparent:bigint inhseqno:int inhdetachpending:boolean"},
    {"pg_language", "oid:bigint lanname:text"},
    {"pg_opclass", "oid:bigint opcname:text opcdefault:boolean"},
    {"pg_policies", "schemaname:text tablename:text policyname:text"},
    {"pg_policy",
     "oid:bigint polname:text polrelid:bigint polcmd:text polpermissive:boolean polroles:any polqual:text "
     "polwithcheck:text"},
    {"pg_proc",
     R"(oid:any proname:text pronamespace:bigint=11 prokind:text="f" prorettype:bigint proretset:boolean=false )"
     "proargnames:list(text) proargmodes:list(text) proargtypes:list(bigint) proallargtypes:list(bigint) "
     "proargdefaults:text",
     list_functions},
    {"pg_publication", "oid:bigint pubname:text puballtables:boolean"},
    {"pg_publication_namespace", "oid:bigint pnpubid:bigint pnnspid:bigint"},
    {"pg_publication_rel", "oid:bigint prpubid:bigint prrelid:bigint prqual:text prattrs:list(smallint)"},
    {"pg_range", "rngtypid:bigint rngsubtype:bigint rngmultitypid:bigint"},
    {"pg_rewrite", "oid:bigint rulename:text ev_class:bigint"},
    {"pg_sequence",
     "seqrelid:bigint seqstart:bigint seqincrement:bigint seqmin:bigint seqmax:bigint seqcache:bigint "
     "seqcycle:boolean"},
    {"pg_shdescription", "objoid:bigint classoid:bigint description:text"},
    {"pg_stat_user_tables", R"(relid:bigint relname:text n_live_tup:bigint schemaname:text="public")",
     list_table_numbers},
    {"pg_statio_all_tables", R"(relid:bigint relname:text schemaname:text="public")", list_table_numbers},
    {"pg_statistic_ext",
     "oid:bigint stxrelid:bigint stxname:text stxnamespace:bigint stxkind:list(text) stxstattarget:int"},
    {"pg_tablespace", "spcname:text oid:bigint=1663 spcowner:bigint=10",
     [](const CatalogRows& rows) { rows.add({"pg_default"}); }},
    {"pg_trigger", "oid:bigint tgrelid:bigint tgname:text tgfoid:any tgenabled:text tgisinternal:boolean"},
    {"information_schema.schemata", "schema_name:text", list_namespaces},
    {"information_schema.tables", R"(table_name:text table_catalog:text table_type:text table_schema:text="public")",
     list_standard_tables},
    {"information_schema.columns",
     R"(table_catalog:text table_name:text column_name:text ordinal_position:int data_type:text udt_name:text )"
     R"(numeric_precision:int numeric_scale:int udt_catalog:text datetime_precision:int )"
     R"(character_maximum_length:int character_octet_length:int numeric_precision_radix:int )"
     R"(table_schema:text="public" udt_schema:text="pg_catalog" )"
     R"(is_nullable:text="YES" is_identity:text="NO" is_generated:text="NEVER" is_updatable:text="NO" column_default:text )"
     R"(collation_catalog:text collation_name:text character_set_catalog:text character_set_schema:text )"
     R"(character_set_name:text )"
     R"(identity_generation:text generation_expression:text domain_name:text)",
     list_columns},
    {"information_schema.views",
     R"(table_name:text view_definition:text table_catalog:text table_schema:text="public" )"
     R"(check_option:text="NONE" is_updatable:text="NO")",
     list_definitions<false>},
    {"information_schema.table_constraints",
     R"(constraint_name:text table_name:text constraint_catalog:text table_catalog:text constraint_schema:text="public" )"
     R"(table_schema:text="public" constraint_type:text="PRIMARY\u0020KEY" is_deferrable:text="NO" )"
     R"(initially_deferred:text="NO")",
     list_standard_constraints},
    {"information_schema.key_column_usage", kKeyColumns, list_key_columns},
    {"information_schema.constraint_column_usage", kKeyColumns, list_key_columns},
};

// Returns the declaration and the constant value of each column.
std::vector<std::pair<std::string, std::string>> declared_columns(const CatalogTable& table) {
  std::vector<std::pair<std::string, std::string>> columns;
  for (const absl::string_view column : absl::StrSplit(table.columns, ' '))
    columns.push_back(absl::StrSplit(column, '='));
  return columns;
}

sql::StoredTable stored_table_of(const CatalogTable& table) {
  constexpr uint64_t kUsualRows = 100;
  const std::pair<std::string, std::string> path = absl::StrSplit(table.name, '.');
  sql::StoredTable stored{
      path.second.empty() ? "pg_catalog" : path.first, path.second.empty() ? path.first : path.second, {}, kUsualRows};
  for (const auto& [declaration, constant] : declared_columns(table))
    stored.columns.push_back(parse_schema(declaration).value().children.at(0));
  return stored;
}
}  // namespace

PartStatus status_of_view(const Relation& view, const views::Header& header, const JobStatus& status) {
  const PartStatus* const listed = find_view_status(status.parts, view.name);
  PartStatus part = listed != nullptr ? *listed : status.unlisted_view;
  part.name = view.name;
  if (!header.error_of(view.view).empty()) {
    part.status = PartState::kFailed;
    part.cause = header.error_of(view.view);
  } else if (!header.has_filled(view.view)) {
    part.status = PartState::kFilling;
  }
  return part;
}

uint64_t Catalog::version_of(views::Snapshot* snapshot) {
  return snapshot->header().catalog ^ version_of_description(snapshot->description());
}

StatusOr<Catalog> Catalog::of(std::string database, views::Snapshot* snapshot) {
  RS_ASSIGN_OR_RETURN(views, snapshot->definitions());
  if (!views.empty() && views.back().name == views::kIdleView) views.pop_back();
  const ScriptDescription description = read_description(snapshot->description());
  Catalog catalog{.database = std::move(database),
                  .views = std::move(views),
                  .script = sql::parts_of_script(description.script),
                  .script_text = description.script,
                  .version = version_of(snapshot),
                  .version_of_views = snapshot->header().catalog};
  const auto add_relation = [&catalog](Relation relation) {
    relation.oid = kFirstRelationOid + static_cast<uint32_t>(catalog.relations.size());
    const auto defined = catalog.script.relations.find(absl::AsciiStrToLower(relation.name));
    if (defined != catalog.script.relations.end() && !relation.is_index()) relation.definition = defined->second;
    catalog.relations.push_back(std::move(relation));
  };
  for (size_t number = 0; const views::Definition& view : catalog.views) {
    RS_ASSIGN_OR_RETURN(columns, views::columns_of(view));
    catalog.layouts.push_back(views::layout_of(columns));
    const auto table = std::ranges::find(description.tables, view.name, &DataType::name);
    for (DataType& column : columns) {
      const DataType* const marked = table != description.tables.end() ? table->member(column.name) : nullptr;
      if (marked == nullptr || marked->kind != column.kind || column.is_number()) continue;
      column.scale = marked->scale;
      column.precision = marked->precision;
    }
    catalog.tables.push_back(
        {"public", view.name, std::move(columns), static_cast<uint64_t>(snapshot->header().rows.at(number)), view.key});
    add_relation({.name = view.name, .view = number++});
  }
  for (const CatalogTable& table : kCatalogTables) catalog.tables.push_back(stored_table_of(table));
  for (const DataType& table : description.tables) {
    if (views::find_view(catalog.views, table.name)) continue;
    add_relation({.name = table.name, .view = catalog.tables.size()});
    catalog.tables.push_back({.schema = "public", .name = table.name, .columns = table.children, .has_rows = false});
  }
  for (size_t number = 0; const views::Definition& view : catalog.views) {
    if (!view.key.empty()) add_relation({0, view.name + "_pkey", number, view.key, true});
    for (const views::Index& index : view.indexes) add_relation({0, index.name, number, index.columns});
    ++number;
  }
  return catalog;
}

std::string Catalog::rows_of(size_t table, const views::Header& header, const Settings& settings, int64_t wall_ns,
                             const std::function<JobStatus()>& read_status) const {
  RS_CHECK(table >= views.size() && table - views.size() < std::size(kCatalogTables),
           "the table belongs to the catalog");
  const CatalogTable& declared = kCatalogTables[table - views.size()];
  const auto columns = declared_columns(declared);
  std::string lines;
  const auto add = [&](std::initializer_list<Cell> cells) {
    for (size_t i = 0; i < columns.size(); ++i) {
      const std::string& constant = columns[i].second;
      absl::StrAppend(&lines, i == 0 ? "{\"" : ",\"", tables[table].columns[i].name, "\":",
                      !constant.empty()  ? constant
                      : i < cells.size() ? cells.begin()[i].json
                                         : "null");
    }
    lines += "}\n";
  };
  if (declared.list != nullptr) declared.list({*this, header, settings, wall_ns, read_status, add});
  return lines;
}
}  // namespace rs::serve
