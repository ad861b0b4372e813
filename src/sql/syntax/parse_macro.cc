// Replaces the calls of macros, and of the functions that sql_functions() defines, by their bodies.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "rows/expr/over.h"
#include "sql/syntax/parser.h"
#include "sql/syntax/unsupported.h"

namespace rs::sql {
using rows::trees;

namespace {
bool is_named_argument(const Syntax& tree) { return is_call_of(tree, kNamedArgumentCall); }

}  // namespace

// The body is read here to find its end, and again at each call.
void ScriptParser::create_macro(Statement* statement) {
  constexpr std::string_view kForm = "write CREATE MACRO name(a, b := 1) AS a + b, or AS TABLE SELECT ...";
  statement->kind = Statement::Kind::kMacro;
  if (is_on_database_) dialect_ = rows::Dialect::kPostgres;  // A job's macro may have operators that scripts lack.
  const Name& name = statement->definition.name = identifier("a name");
  Macro macro{.name = absl::AsciiStrToLower(name.text), .parameters = {}};
  const uint32_t opened = open(kForm);
  for (bool more = !at(")"); more; more = accept(",")) {
    Name parameter = identifier("the name of a parameter");
    absl::AsciiStrToLower(&parameter.text);
    if (at_identifier()) refuse("a parameter with a type", "write CREATE MACRO name(a) AS CAST(a AS TYPE) ...");
    macro.parameters.push_back({parameter, accept(":=") ? expression() : node(Syntax::Kind::kStar, "*", parameter.at)});
  }
  close(opened);
  expect("as", kForm);
  macro.is_table = accept("table");
  macro.body = previous_end_;
  if (macro.is_table)
    query();
  else
    expression();
  if (at(",")) refuse("a macro with several bodies", "give each one a name of its own");
  if (!statement->replaces && macro_named(macro.name, macro.is_table) != nullptr)
    fail(name.at, "`" + name.text + "` already exists", "choose another name, or write CREATE OR REPLACE");
  macros_.push_back(std::move(macro));
}

const ScriptParser::Macro* ScriptParser::macro_named(const std::string& name, bool is_table) const {
  for (size_t i = std::min(macros_.size(), expansion_.visible_macros); i-- > 0;)
    if (macros_[i].name == name && macros_[i].is_table == is_table) return &macros_[i];
  return nullptr;
}

template <class ReadBody>
auto ScriptParser::read_macro(const Macro& macro, std::vector<Syntax> arguments, uint32_t at, ReadBody read_body) {
  constexpr size_t kMostExpansions = 10'000;
  if (++expansions_ > kMostExpansions)
    fail(at, "the script calls macros more than 10000 times", "compute a part in a WITH query");
  Expansion inner{macro.parameters, static_cast<size_t>(&macro - macros_.data()), expansions_, scopes_};
  for (size_t i = 0; i < arguments.size(); ++i) {
    const bool is_named = is_named_argument(arguments[i]);
    const auto parameter =
        is_named ? std::ranges::find(inner.arguments, absl::AsciiStrToLower(arguments[i].arguments[0].text),
                                     [](const NamedValue& each) { return each.name.text; })
                 : inner.arguments.begin() + static_cast<ptrdiff_t>(std::min(i, inner.arguments.size()));
    if (parameter == inner.arguments.end())
      fail(arguments[i].begin, "`" + macro.name + "` has no parameter for this argument",
           "compare it with CREATE MACRO");
    else
      parameter->value = std::move(is_named ? arguments[i].arguments[1] : arguments[i]);
  }
  for (const auto& [name, value] : inner.arguments)
    if (value.kind == Syntax::Kind::kStar)
      fail(at, "`" + macro.name + "` needs a value for `" + name.text + "`", "add that argument");
  const rows::Lexeme token = token_;
  const uint32_t previous_end = previous_end_;
  std::swap(expansion_, inner);
  token_.end = macro.body;
  advance();
  auto body = read_body();
  std::swap(expansion_, inner);
  token_ = error_.ok() ? token : rows::Lexeme();
  previous_end_ = previous_end;
  return body;
}

const Syntax* ScriptParser::macro_argument() const {
  for (const auto& [name, value] : expansion_.arguments)
    if (!token_.path.empty() && absl::AsciiStrToLower(token_.path[0].name) == name.text) return &value;
  return nullptr;
}

Syntax ScriptParser::column_or_argument() {
  const rows::Lexeme name = token_;
  const Syntax* const given = macro_argument();
  advance();
  Syntax value = given != nullptr ? repeated(*given) : node(Syntax::Kind::kColumn, name.text, name.begin);
  if (given == nullptr) {
    value.path = name.path;
    return value;
  }
  if (scopes_ > expansion_.scopes && !rows::columns_in(value).empty()) {
    expansion_.has_scoped_argument = true;
    const Syntax number = literal(rows::Type::kDecimal, absl::StrCat(expansion_.number), name.begin);
    value = call(kMacroArgumentCall, name.begin, trees(std::move(value), number));
  }
  for (const JsonStep& step : std::span(name.path).subspan(1))
    if (error_.ok())
      value =
          call("list_extract", name.begin, trees(std::move(value), literal(rows::Type::kText, step.name, name.begin)));
  return value;
}

// `tree` is a call with its clauses. The result has its place in the script, by which a column is named.
Syntax ScriptParser::expanded(Syntax tree) {
  Syntax* const function = &function_in(&tree);
  if (function->kind != Syntax::Kind::kCall || !error_.ok()) return tree;
  std::vector<Syntax>& arguments = function->arguments;
  const auto placed = [begin = tree.begin, end = tree.end](Syntax result) {
    result.begin = begin;
    result.end = end;
    return result;
  };
  if (const Macro* macro = macro_named(function->text, false)) {
    if (function != &tree || tree.distinct)
      fail(tree.at, "a macro takes no DISTINCT, ORDER BY, FILTER or OVER", "write that in its body");
    return placed(read_macro(*macro, arguments, tree.at, [&] {
      Syntax body = expression();
      if (!expansion_.has_scoped_argument) return body;
      return call(kMacroCall, tree.at,
                  trees(std::move(body), literal(rows::Type::kDecimal, absl::StrCat(expansion_.number), tree.at)));
    }));
  }
  if (std::optional<Syntax> own = postgres_call(tree)) return placed(*std::move(own));
  const std::vector<const SqlFunction*> named = sql_functions_named(function->text);
  for (const SqlFunction* each : named)
    if (!each->definition.empty() && each->parameters().size() == arguments.size())
      return placed(expanded_definition(*each, tree));
  if (!named.empty() && !named[0]->definition.empty() && rows::find_function(function->text) == nullptr) {
    const std::string_view advice = advice_for_function(function->text);
    fail(tree.at,
         absl::StrCat("`", function->text, "` is not supported with ", arguments.size(),
                      arguments.size() == 1 ? " argument" : " arguments"),
         advice.empty() || function->text.find('_') != std::string::npos ? "write " + std::string(named[0]->about.usage)
                                                                         : std::string(advice));
  }
  if (!named.empty()) function->text = named[0]->about.name();
  return placed(rewritten(std::move(tree)));
}

Syntax ScriptParser::expanded_definition(const SqlFunction& function, const Syntax& tree) {
  ScriptParser parser(function.definition, parameters_);
  const Syntax body = parser.expression();
  RS_CHECK(parser.finish(nullptr).ok(), "a definition is an expression");
  const rows::CallClauses clauses = rows::clauses_of(tree);
  if (clauses.function->distinct || (clauses.function != &tree && function.about.topic != rows::Topic::kAggregates))
    fail(tree.at, "`" + clauses.function->text + "` takes no such clause",
         "remove it, or select the distinct rows in a subquery");
  return substituted_definition(body, function, tree);
}

Syntax ScriptParser::substituted_definition(const Syntax& part, const SqlFunction& function, const Syntax& tree) {
  const std::vector<std::string_view> parameters = function.parameters();
  const auto parameter = std::ranges::find(parameters, std::string_view(part.text));
  if (part.kind == Syntax::Kind::kColumn && parameter != parameters.end())
    return repeated(rows::clauses_of(tree).function->arguments[static_cast<size_t>(parameter - parameters.begin())]);
  std::vector<Syntax> arguments;
  arguments.reserve(part.arguments.size());
  for (const Syntax& argument : part.arguments) arguments.push_back(substituted_definition(argument, function, tree));
  Syntax result = node(part.kind, part.text, tree.at, std::move(arguments));
  result.path = part.path;
  result.type = part.type;
  result.target = part.target;
  const bool is_aggregate = part.kind == Syntax::Kind::kCall && rows::is_aggregate_name(part.text);
  // An aggregate such as product() skips nulls, although the list that defines it would keep them.
  if (is_call_of(part, "list")) result = call(rows::kIgnoreNullsCall, tree.at, trees(std::move(result)));
  return is_aggregate && rows::is_call_clause(tree) ? rewritten(with_clauses_of(tree, std::move(result))) : result;
}

Syntax ScriptParser::with_clauses_of(const Syntax& tree, Syntax function) {
  if (!rows::is_call_clause(tree)) return function;
  Syntax clause = tree;
  clause.arguments[0] = with_clauses_of(tree.arguments[0], std::move(function));
  clause.height = std::max(clause.height, clause.arguments[0].height + 1);
  return repeated(clause);
}

// A function that gives rows in a select list does so in FROM too.
void ScriptParser::expand_table_function(TableReference* function) {
  const std::string name = function->name.text;
  const uint32_t at = function->name.at;
  const Macro* const macro = macro_named(name, true);
  const std::vector<const SqlFunction*> named = sql_functions_named(name);
  if (macro == nullptr && (named.empty() || !named[0]->definition.starts_with("unnest("))) return;
  std::vector<Syntax> arguments = std::move(function->arguments);
  for (const auto& [option, value] : function->options)
    arguments.push_back(
        call(kNamedArgumentCall, option.at, trees(literal(rows::Type::kText, option.text, option.at), value)));
  *function = {.kind = macro != nullptr ? TableReference::Kind::kSubquery : TableReference::Kind::kFunction,
               .name = {"unnest", at},
               .alias = {name, at}};
  if (macro != nullptr)
    function->query = read_macro(*macro, std::move(arguments), at, [this] { return query(); });
  else
    function->arguments = expanded(call(name, at, std::move(arguments))).arguments;
}
}  // namespace rs::sql
