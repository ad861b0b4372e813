#include "serve/catalog.h"

#include <concepts>
#include <functional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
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
  std::function<void(std::initializer_list<Cell>)> add;

  std::span<const Relation> views() const { return std::span(catalog.relations).first(catalog.views.size()); }
  std::span<const Relation> indexes() const { return std::span(catalog.relations).subspan(catalog.views.size()); }
  void each_column(
      const std::function<void(const Relation&, const std::string&, size_t, const WireType&)>& visit) const {
    for (const Relation& view : views())
      for (size_t number = 0; const DataType& column : catalog.tables[view.view].columns)
        visit(view, column.name, ++number, wire_type_of(column));
  }
};

std::vector<uint32_t> column_numbers(std::vector<uint32_t> places) {
  for (uint32_t& place : places) ++place;
  return places;
}

void list_views(const CatalogRows& rows) {
  const int64_t micros = rows.header.time_ns / 1000;
  const std::string version = std::to_string(rows.header.catalog);
  for (const Relation& view : rows.views())
    rows.add(
        {view.name, rows.header.rows[view.view], rows.header.is_filled, rows.header.epoch,
         micros == 0 ? rows::Value() : rows::Value::of_time(micros),
         micros == 0 ? rows::Value() : rows::Value::of_duration(rows.wall_ns / 1000 - micros),
         rows.header.errors[view.view].empty() ? rows::Value() : rows::Value::of_text(rows.header.errors[view.view]),
         version});
}

void list_namespaces(const CatalogRows& rows) {
  rows.add({"pg_catalog", kCatalogOid});
  rows.add({"public", kPublicOid});
  rows.add({"information_schema", kInformationSchemaOid});
}

void list_classes(const CatalogRows& rows) {
  constexpr uint32_t kHeapOid = 2, kBtreeOid = 403;
  for (const Relation& each : rows.catalog.relations) {
    const views::Definition& view = rows.catalog.views[each.view];
    rows.add({each.oid, each.name, each.is_index() ? "i" : "r", each.is_index() ? kBtreeOid : kHeapOid,
              rows.header.rows[each.view], !each.is_index() && (!view.key.empty() || !view.indexes.empty())});
  }
}

void list_attributes(const CatalogRows& rows) {
  rows.each_column([&](const Relation& view, const std::string& name, size_t number, const WireType& type) {
    rows.add({view.oid, name, number, type.oid(), type.modifier(), type.size()});
  });
}

void list_columns(const CatalogRows& rows) {
  rows.each_column([&](const Relation& view, const std::string& name, size_t number, const WireType& type) {
    const auto of_decimal = [&](int digits) {
      return type.precision > 0 ? rows::Value::of_integer(digits) : rows::Value();
    };
    rows.add({rows.catalog.database, view.name, name, number, type.is_array ? "ARRAY" : type.element->sql_name,
              (type.is_array ? "_" : "") + std::string(type.element->name), of_decimal(type.precision),
              of_decimal(type.scale)});
  });
}

void list_types(const CatalogRows& rows) {
  for (const PostgresType& type : postgres_types()) {
    const std::string name(type.name), receiver = type.receiver.empty() ? name + "recv" : std::string(type.receiver);
    rows.add(
        {type.oid, name, type.size, std::string(1, type.category), 0, type.array_oid, name + "in", receiver, receiver});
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
  for (const Relation& view : rows.views()) rows.add({view.name, rows.catalog.database});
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
constexpr CatalogTable kCatalogTables[] = {
    {"rainstorm_views",
     "name:text rows:bigint is_filled:boolean epoch:bigint epoch_time:timestamptz age:duration error:text version:text",
     list_views},
    {"pg_namespace", "nspname:text oid:bigint nspowner:bigint=10 nspacl:text", list_namespaces},
    {"pg_class",
     R"(oid:bigint relname:text relkind:text relam:bigint reltuples:double relhasindex:boolean relnamespace:bigint=2200 )"
     R"(relowner:bigint=10 reltype:bigint=0 reloftype:bigint=0 reltablespace:bigint=0 reltoastrelid:bigint=0 relpages:int=0 )"
     R"(relchecks:smallint=0 relhasrules:boolean=false relhastriggers:boolean=false relhassubclass:boolean=false )"
     R"(relrowsecurity:boolean=false relforcerowsecurity:boolean=false relispartition:boolean=false relpersistence:text="p" )"
     R"(relreplident:text="d" relpartbound:text reloptions:list(text) relacl:list(text))",
     list_classes},
    {"pg_attribute",
     R"(attrelid:bigint attname:text attnum:smallint atttypid:bigint atttypmod:int attlen:smallint attnotnull:boolean=false )"
     R"(atthasdef:boolean=false attisdropped:boolean=false attidentity:text="" attgenerated:text="" attcollation:bigint=0 )"
     R"(attstorage:text="p" attcompression:text="" attstattarget:int=-1 attacl:list(text))",
     list_attributes},
    {"pg_type",
     R"(oid:bigint typname:text typlen:smallint typcategory:text typelem:bigint typarray:bigint typinput:text typreceive:any )"
     R"(typsend:any typnamespace:bigint=11 typowner:bigint=10 typtype:text="b" typdelim:text="," typrelid:bigint=0 )"
     R"(typbasetype:bigint=0 typtypmod:int=-1 typnotnull:boolean=false typcollation:bigint=0 typdefault:text)",
     list_types},
    {"pg_index",
     "indexrelid:bigint indrelid:bigint indnatts:smallint indnkeyatts:smallint indisunique:boolean "
     "indisprimary:boolean "
     "indkey:list(smallint) indclass:list(bigint) indoption:text indisclustered:boolean=false indisvalid:boolean=true "
     "indisreplident:boolean=false indnullsnotdistinct:boolean=false indpred:text indexprs:text",
     list_indexes},
    {"pg_constraint",
     R"(oid:bigint conname:text conrelid:bigint conindid:bigint conkey:list(smallint) contype:text="p" connamespace:bigint=2200 )"
     R"(condeferrable:boolean=false condeferred:boolean=false convalidated:boolean=true contypid:bigint=0 confrelid:bigint=0 )"
     R"(conparentid:bigint=0 confkey:list(smallint) confupdtype:text confdeltype:text)",
     list_constraints},
    {"pg_database",
     R"(datname:text oid:bigint=1 datdba:bigint=10 encoding:int=6 datcollate:text="C" datctype:text="C" datlocprovider:text="c" )"
     R"(datallowconn:boolean=true datistemplate:boolean=false daticulocale:text datacl:list(text))",
     [](const CatalogRows& rows) { rows.add({rows.catalog.database}); }},
    {"pg_am", "oid:bigint amname:text amtype:text", list_access_methods},
    {"pg_settings", "name:text setting:text", list_settings},
    {"pg_tables", R"(tablename:text schemaname:text="public" tableowner:text="rainstorm")", list_tables},
    {"pg_attrdef", "oid:bigint adrelid:bigint adnum:smallint adbin:text"},
    {"pg_collation", "oid:bigint collname:text collnamespace:bigint"},
    {"pg_description", "objoid:bigint classoid:bigint objsubid:int description:text"},
    {"pg_enum", "oid:bigint enumtypid:bigint enumsortorder:double enumlabel:text"},
    {"pg_extension", "oid:bigint extname:text extversion:text extnamespace:bigint"},
    {"pg_inherits", "inhrelid:bigint inhparent:bigint inhseqno:int inhdetachpending:boolean"},
    {"pg_matviews", "schemaname:text matviewname:text definition:text"},
    {"pg_opclass", "oid:bigint opcname:text opcdefault:boolean"},
    {"pg_policy",
     "oid:bigint polname:text polrelid:bigint polcmd:text polpermissive:boolean polroles:any polqual:text "
     "polwithcheck:text"},
    {"pg_proc", "oid:bigint proname:text pronamespace:bigint prokind:text prorettype:bigint"},
    {"pg_publication", "oid:bigint pubname:text puballtables:boolean"},
    {"pg_publication_namespace", "oid:bigint pnpubid:bigint pnnspid:bigint"},
    {"pg_publication_rel", "oid:bigint prpubid:bigint prrelid:bigint prqual:text prattrs:list(smallint)"},
    {"pg_range", "rngtypid:bigint rngsubtype:bigint rngmultitypid:bigint"},
    {"pg_roles", "oid:bigint rolname:text rolsuper:boolean"},
    {"pg_sequence",
     "seqrelid:bigint seqstart:bigint seqincrement:bigint seqmin:bigint seqmax:bigint seqcache:bigint "
     "seqcycle:boolean"},
    {"pg_statistic_ext",
     "oid:bigint stxrelid:bigint stxname:text stxnamespace:bigint stxkind:list(text) stxstattarget:int"},
    {"pg_tablespace", "oid:bigint spcname:text"},
    {"pg_views", "schemaname:text viewname:text definition:text"},
    {"information_schema.schemata", "schema_name:text", list_namespaces},
    {"information_schema.tables",
     R"(table_name:text table_catalog:text table_schema:text="public" table_type:text="BASE\u0020TABLE")", list_tables},
    {"information_schema.columns",
     R"(table_catalog:text table_name:text column_name:text ordinal_position:int data_type:text udt_name:text )"
     R"(numeric_precision:int numeric_scale:int table_schema:text="public" is_nullable:text="YES" column_default:text )"
     R"(character_maximum_length:int)",
     list_columns},
    {"information_schema.views", "table_catalog:text table_schema:text table_name:text view_definition:text"},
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

StatusOr<Catalog> Catalog::of(std::string database, std::vector<views::Definition> views, const views::Header& header) {
  if (!views.empty() && views.back().name == views::kIdleView) views.pop_back();
  Catalog catalog{.database = std::move(database), .views = std::move(views), .version = header.catalog};
  const auto add_relation = [&catalog](Relation relation) {
    relation.oid = kFirstRelationOid + static_cast<uint32_t>(catalog.relations.size());
    catalog.relations.push_back(std::move(relation));
  };
  for (size_t number = 0; const views::Definition& view : catalog.views) {
    RS_ASSIGN_OR_RETURN(columns, views::columns_of(view));
    catalog.tables.push_back({"public", view.name, std::move(columns), static_cast<uint64_t>(header.rows.at(number))});
    add_relation({.name = view.name, .view = number++});
  }
  for (size_t number = 0; const views::Definition& view : catalog.views) {
    if (!view.key.empty()) add_relation({0, view.name + "_pkey", number, view.key, true});
    for (const views::Index& index : view.indexes) add_relation({0, index.name, number, index.columns});
    ++number;
  }
  for (const CatalogTable& table : kCatalogTables) catalog.tables.push_back(stored_table_of(table));
  return catalog;
}

std::string Catalog::rows_of(size_t table, const views::Header& header, const Settings& settings,
                             int64_t wall_ns) const {
  RS_CHECK(table >= views.size() && table < tables.size(), "the table belongs to the catalog");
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
  if (declared.list != nullptr) declared.list({*this, header, settings, wall_ns, add});
  return lines;
}
}  // namespace rs::serve
