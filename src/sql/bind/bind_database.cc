// The tables and the parameters of a query on a database.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "rows/expr/over.h"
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
  if (call.text == "list_contains" && place == 0) return DataType::list(std::move(type));
  if (type.is_timestamp() && (call.text == "+" || call.text == "-")) return types::kInterval;
  return std::ranges::count(kUniform, call.text) > 0 ? type : types::kNull;
}
}  // namespace

std::string parameter_member(size_t number) { return absl::StrCat("$parameter ", number); }

DataType DatabaseUse::columns_of_file(size_t read) const {
  DataType all{.kind = TypeKind::kStruct, .children = options.tables->at(reads.at(read).table).columns};
  for (size_t number = 1; options.reads_parameters && number <= parameter_types.size(); ++number)
    all.children.push_back(parameter_types[number - 1].named(parameter_member(number)));
  return all;
}

std::string postgres_name(const Syntax& value) {
  if (value.kind == Syntax::Kind::kColumn) return value.path.back().name;
  if (value.kind == Syntax::Kind::kCoalesce || value.kind == Syntax::Kind::kCase) return value.text;
  if (value.kind != Syntax::Kind::kCall) return "?column?";
  if (value.target != nullptr || rows::is_call_clause(value) || is_window_call(value))
    return postgres_name(value.arguments.at(0));
  const bool is_word = value.text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  constexpr std::string_view kOperators[] = {"not", "negate", "in", "like", "ilike", "is_null", "is_distinct_from"};
  return is_word && std::ranges::count(kOperators, value.text) == 0 ? value.text : "?column?";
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
                    near.empty() ? "the job serves " + absl::StrJoin(names, ", ") : "did you mean " + near + "?");
    return {builder_.range(1)};
  }
  use.needs_values |= !use.reads.empty();
  use.reads.push_back({static_cast<size_t>(found - tables.begin())});
  const SourceString file{.text = absl::StrCat("json:file:", use.reads.size() - 1), .is_stored = true};
  Table table = source(file, name.at);
  use.read_of_source[sources_.at(file).get()] = use.reads.size() - 1;
  for (size_t number = 1; use.options.reads_parameters && number <= use.parameter_types.size(); ++number) {
    const auto column = std::ranges::find(table.columns, parameter_member(number), &NamedColumn::name);
    if (column == table.columns.end()) continue;
    use.parameter_columns[number] = column->value;
    table.columns.erase(column);
  }
  return table;
}

Expr Binder::parameter(const Syntax& tree) {
  DatabaseUse& use = *access_.database;
  const size_t number = parameter_number(tree);
  if (use.parameter_columns.contains(number)) return use.parameter_columns.at(number);
  use.needs_values = true;
  const DataType& type = use.parameter_types.at(number - 1);
  return type.kind == TypeKind::kNull || type.kind == TypeKind::kAny ? Expr()
                                                                     : cast_to_type(Expr(), type, tree.at, &builder_);
}

void Binder::infer_parameter_types(const Syntax& call, std::vector<Expr>* arguments) {
  for (size_t place = 0; access_.database != nullptr && place < arguments->size(); ++place) {
    const Syntax& argument = call.arguments.at(place);
    if (!is_call_of(argument, kParameterCall)) continue;
    DataType& type = access_.database->parameter_types.at(parameter_number(argument) - 1);
    if (type.kind != TypeKind::kNull) continue;
    type = type_beside(call, place, *arguments);
    (*arguments)[place] = parameter(argument);
  }
}
}  // namespace rs::sql
