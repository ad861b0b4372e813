// The syntax of PostgreSQL's dialect, and that of its clients' queries of the catalog.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "rows/expr/over.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
namespace {
// Each of these functions gives a row for each element of a list, which the second one computes.
constexpr std::pair<std::string_view, const char*> kRowFunctions[] = {
    {"json_array_elements", "json_elements()"},   {"jsonb_array_elements", "json_elements()"},
    {"json_array_elements_text", "json_texts()"}, {"jsonb_array_elements_text", "json_texts()"},
    {"json_object_keys", "json_keys()"},          {"jsonb_object_keys", "json_keys()"},
    {"jsonb_path_query", "jsonb_path_query()"}};

const char* list_of_row_function(std::string_view name) {
  const auto* const found = std::ranges::find(kRowFunctions, name, &std::pair<std::string_view, const char*>::first);
  return found != std::end(kRowFunctions) ? found->second : nullptr;
}
}  // namespace

void ScriptParser::use_dialect(const Name& name) {
  const std::string word = absl::AsciiStrToLower(name.text);
  if (word != "postgres" && word != "rainstorm")
    fail(name.at, "there is no such dialect", "write 'postgres' or 'rainstorm'");
  dialect_ = word == "postgres" ? rows::Dialect::kPostgres : rows::Dialect::kSql;
}

// A call keeps its name as its path. That of a cast or of CASE has two steps, because it gives way to any other name.
Syntax ScriptParser::with_column_name(Syntax tree, const std::string& name, bool is_weak) const {
  Syntax& function = function_in(&tree);
  if (is_postgres() && !name.empty() && function.kind != Syntax::Kind::kColumn && function.kind != Syntax::Kind::kStar)
    function.path = JsonPath(is_weak ? 2 : 1, {name});
  return tree;
}

std::string postgres_name(const Syntax& value, bool takes_weak) {
  const Syntax& function = *rows::clauses_of(value).function;
  if (function.path.empty()) return is_call_of(function, "timezone") ? function.text : takes_weak ? "?column?" : "";
  return function.kind == Syntax::Kind::kColumn || function.path.size() == 1 || takes_weak ? function.path.back().name
                                                                                           : "";
}

// Returns nothing unless the call must escape the definition that scripts have for it, or is made of other calls.
std::optional<Syntax> ScriptParser::postgres_call(const Syntax& tree) {
  const Syntax& function = *rows::clauses_of(tree).function;
  const std::string& name = function.text;
  const bool takes_rows = name.ends_with("to_json") || name == "to_jsonb" || name == "json_agg" || name == "jsonb_agg";
  if (takes_rows && function.arguments.size() == 1 && function.arguments[0].kind == Syntax::Kind::kColumn &&
      function.arguments[0].path.size() == 1)
    counted_tables_.insert(absl::AsciiStrToLower(function.arguments[0].text));
  if (!is_postgres()) return std::nullopt;
  if (name == "date_bin") return tree;
  if (const char* const list = list_of_row_function(name))
    return call("unnest", tree.at, rows::trees(call(list, tree.at, function.arguments)));
  if (name != "jsonb_agg" && name != "jsonb_object_agg" && name != "json_object_agg") return std::nullopt;
  Syntax copy = tree;
  Syntax& aggregate = function_in(&copy);
  aggregate.text = name == "jsonb_agg" ? "json_group_array" : "json_group_object";
  if (aggregate.arguments.size() == 2)
    aggregate.arguments[1] = call("to_json", tree.at, rows::trees(std::move(aggregate.arguments[1])));
  copy = expanded(std::move(copy));
  return name.starts_with("jsonb") ? call("to_jsonb", tree.at, rows::trees(std::move(copy))) : std::move(copy);
}

Syntax ScriptParser::cut_to_length(Syntax cast, Syntax length, bool pads) {
  const uint32_t at = cast.at;
  Syntax cut = call(pads ? "rpad" : "left", at, rows::trees(std::move(cast), std::move(length)));
  if (!pads) return cut;
  cut.arguments.push_back(literal(rows::Type::kText, " ", at));
  Syntax padded = call("cast_text", at, rows::trees(std::move(cut)));
  padded.target = std::make_shared<const DataType>(padded_text_type());
  return padded;
}

// ARRAY(query) is coalesce((SELECT list(x) FROM (query) t(x)), []). The list has the order of the query.
Syntax ScriptParser::array_of_query() {
  const uint32_t begin = token_.begin;
  advance();
  const uint32_t opened = open("");
  const Name name{"element", begin};
  TableReference rows{.kind = TableReference::Kind::kSubquery,
                      .name = {"", begin},
                      .alias = {"array", begin},
                      .column_aliases = {name},
                      .query = query()};
  close(opened);
  Syntax element = node(Syntax::Kind::kColumn, name.text, begin);
  element.path = {{name.text}};
  Query all = all_columns_of(std::make_shared<const TableReference>(std::move(rows)), begin);
  all.select.items.at(0).value = call("list", begin, rows::trees(std::move(element)));
  subqueries_.push_back(std::make_shared<const Query>(std::move(all)));
  Syntax list = call(kSubqueryCall, begin,
                     rows::trees(literal(rows::Type::kDecimal, absl::StrCat(subqueries_.size() - 1), begin)));
  return with_column_name(
      node(Syntax::Kind::kCoalesce, "array", begin, rows::trees(std::move(list), call("list_value", begin, {}))),
      "array");
}

// A value of regclass or its like is both a number and a name. A column or a number is cast in order to show its name,
// and anything else to find its number. The catalog has a macro for each direction.
std::optional<Syntax> ScriptParser::catalog_cast(const Syntax& value, uint32_t sign) {
  const bool is_vector =
      value.kind == Syntax::Kind::kColumn && !value.path.empty() && value.path.back().name == "indkey";
  if (is_on_database_ && is_vector && peek().keyword != "[" && peek().keyword != "(" &&
      (accept("text") || accept("varchar")))  // An int2vector has spaces.
    return with_column_name(
        expanded(call("array_to_string", sign, rows::trees(value, literal(rows::Type::kText, " ", sign)))), "indkey");
  constexpr std::string_view kTypes[] = {"regclass", "regtype", "regnamespace", "regproc"};
  const std::string type = token_.keyword.empty() ? token_.text : token_.keyword;  // It may be in quotes.
  if (!is_on_database_ || std::ranges::count(kTypes, type) == 0) return std::nullopt;
  advance();
  if (accept("[")) {  // Only the empty table of functions has arrays of types, so they may stay numbers.
    expect("]", "write regtype[]");
    return value;
  }
  const bool is_number = value.kind == Syntax::Kind::kColumn || value.type == rows::Type::kDecimal;
  const std::string macro = is_number ? type + "_name" : "to_" + type;
  Syntax result = expanded(call(macro, sign, rows::trees(value)));
  const bool is_shown = at("as") || (at("::") && (peek().keyword == "text" || peek().keyword == "varchar"));
  return type == "regtype" && !is_number && is_shown
             ? expanded(call("regtype_name", sign, rows::trees(std::move(result))))
             : result;
}

// Any function may stand in FROM, and the alias of the table also names its one column.
void ScriptParser::as_postgres_function(TableReference* function) {
  std::string& name = function->name.text;
  const uint32_t at = function->name.at;
  for (Syntax& vector : function->arguments)  // It is a text, because clients parse it as they parse an int2vector.
    if (name == "unnest" && vector.kind == Syntax::Kind::kColumn && vector.path.back().name == "indoption" &&
        is_on_database_)
      vector = expanded(call("rainstorm_vector", at, rows::trees(std::move(vector))));
  if (const char* const list = list_of_row_function(name)) {
    if (function->alias.text.empty()) function->alias = function->name;
    if (function->column_aliases.empty())
      function->column_aliases = {name.find("_elements") == name.npos ? function->alias : Name{"value", at}};
    name = "unnest";
    function->arguments = rows::trees(call(list, at, std::move(function->arguments)));
    return;
  }
  const bool is_scalar = macro_named(name, false) != nullptr || name == "string_to_array";
  if (!is_scalar && name != "generate_series") return;
  if (function->alias.text.empty()) function->alias = function->name;
  if (function->column_aliases.empty()) function->column_aliases = {function->alias};
  if (!is_scalar) return;
  Syntax value = expanded(call(std::exchange(name, "unnest"), at, std::move(function->arguments)));
  function->arguments = rows::trees(call("list_value", at, rows::trees(std::move(value))));
}
}  // namespace rs::sql
