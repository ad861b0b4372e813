// The tables and the parameters of a query on a database.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/database_use.h"

namespace rs::sql {
namespace {
size_t parameter_number(const Syntax& tree) {
  size_t number = 0;
  RS_CHECK(absl::SimpleAtoi(tree.arguments.at(0).text, &number) && number > 0, "the parser has read the number");
  return number;
}

// Returns the type that an argument of this call should have, judging by the others, or kNull.
DataType type_beside(const Syntax& call, size_t place, const std::vector<Expr>& arguments) {
  constexpr std::string_view kUniform[] = {
      "=",      "!=",    "<",       "<=", ">", ">=", "in", "+", "-", "*", "/", "%", "is_distinct_from",
      "nullif", "least", "greatest"};
  if (call.target != nullptr) return *call.target;
  if (call.text == "limit") return types::kBigint;
  const auto other = std::ranges::find_if(arguments, [](const Expr& each) { return !each.has_type(TypeKind::kNull); });
  if (other == arguments.end()) return types::kNull;
  DataType type = stored_type(other->type);
  type.is_inferred = false;
  type.spelling = DataType::Spelling::kCanonical;
  if (type.kind == TypeKind::kDecimal) type = types::kNumeric;  // The value must not be rounded to the column's scale.
  if (type.is_interval() && (call.text == "*" || call.text == "/")) return types::kDouble;
  if (call.text == "@>" || call.text == "<@" || call.text == "&&") return type;
  if (call.text == "?|" || call.text == "?&" || call.text.starts_with('#')) return DataType::list(types::kText);
  if (call.text == "list_contains" && place == 0) return DataType::list(std::move(type));
  if (type.is_timestamp() && (call.text == "+" || call.text == "-")) return types::kInterval;
  return std::ranges::count(kUniform, call.text) > 0 ? type : types::kNull;
}

// A parameter that is compared with a column of a table is taken from that table's row. Where an outer join makes it
// null, the column is null too, so the comparison has the same result.
std::optional<Expr> parameter_beside(const Syntax& call, size_t place, const std::vector<Expr>& arguments,
                                     const DatabaseUse& use) {
  constexpr std::string_view kStrict[] = {"=", "!=", "<", "<=", ">", ">="};
  if (call.text == "in" ? place == 0 : arguments.size() != 2 || std::ranges::count(kStrict, call.text) == 0)
    return std::nullopt;
  const Expr& other = arguments[place == 0 ? 1 : 0];
  if (!other.is_column() || !use.read_of_column.contains(other.column)) return std::nullopt;
  const auto column =
      use.parameter_columns.find({use.read_of_column.at(other.column), parameter_number(call.arguments[place])});
  return column == use.parameter_columns.end() ? std::nullopt : std::optional(column->second);
}
}  // namespace

std::string parameter_member(size_t number) { return absl::StrCat("$parameter ", number); }

DataType DatabaseUse::columns_of_file(size_t read) const {
  DataType all{.kind = TypeKind::kStruct, .children = options.tables->at(reads.at(read).table).columns};
  for (size_t number = 1; options.reads_parameters && number <= parameter_types.size(); ++number)
    all.children.push_back(parameter_types[number - 1].named(parameter_member(number)));
  return all;
}

void Binder::fail_with_state(uint32_t at, const char* state, const std::string& message, const std::string& next) {
  if (access_.database == nullptr) return builder_.fail(at, message, next);
  builder_.fail(at, make_error(ErrorId::kQuery, message, {{"next", next}, {kStateDetail, state}}));
}

// Each use of a table is a source of its own, so that it gets only the rows that its conditions allow.
Table Binder::stored_table(const std::string& schema, const Name& name) {
  DatabaseUse& use = *access_.database;
  const std::vector<StoredTable>& tables = *use.options.tables;
  const auto found = std::ranges::find_if(tables, [&](const StoredTable& table) {
    return same_name(table.name, name.text) &&
           (schema.empty() ? table.schema != "information_schema" : table.schema == schema);
  });
  if (found == tables.end()) {
    std::vector<std::string> names;
    for (const StoredTable& table : tables)
      if (table.schema == "public") names.push_back(table.name);
    const std::string near = nearest_name(name.text, names);
    fail_with_state(name.at, "42P01",
                    absl::StrCat("there is no table `", schema, schema.empty() ? "" : ".", name.text, "`"),
                    !near.empty()   ? "did you mean " + near + "?"
                    : names.empty() ? "the job has no views yet; write CREATE MATERIALIZED VIEW"
                                    : "the job has " + absl::StrJoin(names, ", "));
    return {builder_.range(1)};
  }
  if (!found->has_rows)
    fail_with_state(name.at, "55000",
                    "`" + found->name + "` cannot be read, because the job passes its rows on and keeps none",
                    "query a view that keeps them: CREATE MATERIALIZED VIEW name AS SELECT ... FROM " + found->name);
  use.reads.push_back({static_cast<size_t>(found - tables.begin())});
  const SourceString file{.text = absl::StrCat("json:file:", use.reads.size() - 1), .is_stored = true};
  Table table = source(file, name.at);
  for (size_t i = 0; i < found->columns.size() && i < table.columns.size();
       ++i) {  // The notation of types omits these marks.
    Expr& value = table.columns[i].value;
    if (is_jsonb(found->columns[i]) || is_padded_text(found->columns[i]))
      builder_.facts(value.column).type.scale = value.type.scale = found->columns[i].scale;
  }
  use.read_of_source[sources_.at(file).get()] = use.reads.size() - 1;
  for (size_t number = 1; use.options.reads_parameters && number <= use.parameter_types.size(); ++number) {
    const auto column = std::ranges::find(table.columns, parameter_member(number), &NamedColumn::name);
    if (column == table.columns.end()) continue;
    use.parameter_columns[{use.reads.size() - 1, number}] = column->value;
    table.columns.erase(column);
  }
  for (const NamedColumn& column : table.columns)
    if (column.value.is_column()) use.read_of_column[column.value.column] = use.reads.size() - 1;
  KeyedTable keyed;
  for (const uint32_t place : found->key) keyed.key.push_back(table.columns.at(place).value);
  keyed.columns = table.shown();
  if (!keyed.key.empty()) use.keyed_tables.push_back(std::move(keyed));
  return table;
}

// A primary key in GROUP BY determines the other columns of its table, so those that the query names are keys too.
void Binder::add_dependent_keys(const Query& query, GroupingSet* set, Block* block) {
  std::set<std::string> names;
  const auto is_column = [](const Syntax& tree) {
    return tree.kind == Syntax::Kind::kColumn || is_aggregate_call(tree);
  };
  for (const Syntax* name : calls_in(query, is_column))
    if (name->kind == Syntax::Kind::kColumn) names.insert(absl::AsciiStrToLower(name->path.back().name));
  const auto is_key = [block](const Expr& value) { return block->key_places.contains(value); };
  for (const KeyedTable& table : access_.database->keyed_tables) {
    for (const NamedColumn& column :
         std::ranges::all_of(table.key, is_key) ? table.columns : std::vector<NamedColumn>()) {
      const bool is_used = names.contains(absl::AsciiStrToLower(column.name())) ||
                           std::ranges::count(block->items, column.value, &Item::value) > 0;
      if (!is_used || is_key(column.value)) continue;
      set->insert(block->keys.size());
      block->add_key({.value = column.value});
    }
  }
}

Expr Binder::parameter(const Syntax& tree) {
  DatabaseUse& use = *access_.database;
  const size_t number = parameter_number(tree);
  if (const auto column = use.parameter_columns.find({0, number}); column != use.parameter_columns.end()) {
    ++use.loose_parameters;
    return column->second;
  }
  use.needs_values = true;
  const DataType& type = use.parameter_types.at(number - 1);
  return type.kind == TypeKind::kNull || type.kind == TypeKind::kAny ? Expr()
                                                                     : cast_to_type(Expr(), type, tree.at, &builder_);
}

void Binder::infer_parameter_types(const Syntax& call, std::vector<Expr>* arguments) {
  for (size_t place = 0; access_.database != nullptr && place < arguments->size(); ++place) {
    const Syntax& argument = call.arguments.at(place);
    if (!is_call_of(argument, kParameterCall)) continue;
    if (std::optional<Expr> column = parameter_beside(call, place, *arguments, *access_.database)) {
      (*arguments)[place] = *std::move(column);
      --access_.database->loose_parameters;
    }
    DataType& type = access_.database->parameter_types.at(parameter_number(argument) - 1);
    if (type.kind != TypeKind::kNull) continue;
    type = type_beside(call, place, *arguments);
    (*arguments)[place] = parameter(argument);
  }
}
}  // namespace rs::sql
