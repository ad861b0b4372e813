// Lists, structs, maps and lambdas, and the arguments that only SQL has.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
using rows::Lexeme;
using rows::trees;

namespace {
bool has_lambda_parameter(const std::string& function) {
  const std::vector<const SqlFunction*> named = sql_functions_named(function);
  return !named.empty() && named[0]->about.types.find("lambda") != std::string_view::npos;
}
}  // namespace

// [y FOR x IN list IF condition] is a filter and a transformation.
Syntax ScriptParser::list_literal() {
  const uint32_t begin = token_.begin;
  advance();
  ++scopes_;
  std::vector<Syntax> elements = at("]") ? std::vector<Syntax>() : expressions();
  const bool is_comprehension = elements.size() == 1 && accept("for");
  if (is_comprehension) {
    std::vector<Name> variables;
    do variables.push_back(identifier("a name"));
    while (accept(","));
    expect("in", "write [x + 1 FOR x IN list IF x > 0]");
    Syntax list = expression();
    if (at("if") && variables.size() > 1)
      refuse("IF after an element and its position", "use list_filter and list_transform");
    if (accept("if")) list = call("list_filter", begin, trees(std::move(list), lambda_of(variables, expression())));
    elements = trees(std::move(list), lambda_of(variables, std::move(elements[0])));
  }
  --scopes_;
  expect("]", "add the closing ]");
  return call(is_comprehension ? "list_transform" : "list_value", begin, std::move(elements));
}

// The arguments of the result are the name of each member, as a text, and its value.
Syntax ScriptParser::struct_literal() {
  constexpr std::string_view kForm = "write {'name': VALUE, ...}";
  const uint32_t begin = token_.begin;
  advance();
  std::vector<Syntax> members;
  do {
    const Name name = token_.kind == Lexeme::Kind::kText ? quoted_text("a name", kForm) : identifier("a name");
    members.push_back(literal(rows::Type::kText, name.text, name.at));
    expect(":", kForm);
    members.push_back(expression());
  } while (accept(",") && !at("}"));
  expect("}", kForm);
  return call("struct_pack", begin, std::move(members));
}

Syntax ScriptParser::map_literal() {
  constexpr std::string_view kForm = "write MAP {KEY: VALUE, ...}";
  const uint32_t begin = token_.begin;
  advance();
  advance();
  std::vector<Syntax> keys, values;
  for (bool more = !at("}"); more; more = accept(",") && !at("}")) {
    keys.push_back(expression());
    expect(":", kForm);
    values.push_back(expression());
  }
  expect("}", kForm);
  return call("map", begin,
              trees(call("list_value", begin, std::move(keys)), call("list_value", begin, std::move(values))));
}

Syntax ScriptParser::subscript(Syntax left, uint32_t sign) {
  const bool counts_from_zero =  // It is an int2vector in PostgreSQL.
      is_on_database_ && left.kind == Syntax::Kind::kColumn && !left.path.empty() &&
      left.path.back().name == "indkey" && text_.find("pg_index") != std::string_view::npos;
  const auto bound = [&](const char* usual) {
    if (at(":") || at("]")) return literal(rows::Type::kDecimal, usual, sign);
    return counts_from_zero ? call("+", sign, trees(expression(), literal(rows::Type::kDecimal, "1", sign)))
                            : expression();
  };
  std::vector<Syntax> arguments = trees(std::move(left));
  arguments.push_back(at("]") ? expression() : bound("1"));
  const bool is_slice = accept(":");
  if (is_slice) arguments.push_back(bound("-1"));
  if (is_slice && accept(":")) arguments.push_back(expression());
  expect("]", "add the closing ]");
  // Clients read pg_index.indoption as text, but JDBC takes its elements. No index of a view has an option.
  if (is_on_database_ && arguments[0].kind == Syntax::Kind::kColumn &&
      absl::EndsWithIgnoreCase(arguments[0].text, "indoption"))
    return literal(rows::Type::kDecimal, "0", sign);
  const bool is_weak = postgres_name(arguments[0], false).empty();
  const std::string name = postgres_name(arguments[0], true);
  return with_members(
      with_column_name(call(is_slice ? "list_slice" : "list_extract", sign, std::move(arguments)), name, is_weak));
}

// The lexer gives `a.b.f` as one name. Its last part is a function if a parenthesis follows.
Syntax ScriptParser::with_members(Syntax value) {
  while (at(".") && peek().kind == Lexeme::Kind::kName) {
    advance();
    Lexeme name = token_;
    advance();
    const std::string method = at("(") ? absl::AsciiStrToLower(name.path.back().name) : "";
    if (!method.empty()) name.path.pop_back();
    if (value.kind == Syntax::Kind::kColumn && value.begin == value.at &&
        !name.path.empty()) {  // There was a space beside the dot.
      value.path.insert(value.path.end(), name.path.begin(), name.path.end());
      for (const JsonStep& step : std::exchange(name.path, {})) value.text += "." + step.name;
      value.end = name.end;
    }
    for (const JsonStep& step : name.path)
      if (error_.ok())
        value = call("list_extract", name.begin,
                     trees(std::move(value), literal(rows::Type::kText, step.name, name.begin)));
    if (!method.empty()) value = method_call(std::move(value), method, name.begin);
  }
  return value;
}

// x.f(y) means f(x, y).
Syntax ScriptParser::method_call(Syntax receiver, const std::string& name, uint32_t begin) {
  const uint32_t opened = open("");
  std::vector<Syntax> arguments = trees(std::move(receiver));
  for (bool more = !at(")"); more; more = accept(",")) arguments.push_back(argument(name));
  close(opened);
  const bool is_coalesce = name == "coalesce" || name == "ifnull";
  Syntax tree = node(is_coalesce ? Syntax::Kind::kCoalesce : Syntax::Kind::kCall, name, begin, std::move(arguments));
  return expanded(with_null_order(with_call_clauses(std::move(tree))));
}

Syntax ScriptParser::argument(const std::string& function) {
  const Lexeme first = token_, second = peek();
  if (at("*") && second.keyword == "columns") {
    advance();
    return call(kUnpackCall, first.begin, trees(columns_call()));
  }
  if (first.kind == Lexeme::Kind::kName && (second.keyword == ":=" || second.keyword == "=>")) {
    advance();
    advance();
    return call(kNamedArgumentCall, first.begin,
                trees(literal(rows::Type::kText, first.text, first.begin), expression()));
  }
  const bool has_value = second.kind != Lexeme::Kind::kSign || second.keyword == "$";
  if (is_postgres() && at("variadic") && has_value && !is_reserved_word(second.keyword)) {
    if (!function.starts_with("json") || function.find("_extract_path") == function.npos)
      refuse("VARIADIC in `" + function + "`", "write the elements as arguments");
    advance();
    return call(kVariadicCall, first.begin, trees(expression()));
  }
  if (function == "count" && first.path.size() == 1 && second.keyword == "." &&
      next_lexeme(text_, second.end, rows::Dialect::kSql).keyword == "*") {
    for (int tokens = 0; tokens < 3; ++tokens) advance();
    counted_tables_.insert(absl::AsciiStrToLower(first.text));
    Syntax marker = node(Syntax::Kind::kColumn, first.text + ".*", first.begin);
    marker.path = {first.path[0], {std::string(kRowMarker)}};
    return marker;
  }
  return has_lambda_parameter(function) && at_lambda() ? lambda() : SyntaxParser::argument(function);
}

// An arrow also extracts from JSON, as in list_transform(j -> 'items', x -> x + 1).
bool ScriptParser::at_lambda() const {
  const auto after = [this](const Lexeme& token) { return next_lexeme(text_, token.end, rows::Dialect::kSql); };
  Lexeme next = peek();
  if (at("lambda") && next.kind == Lexeme::Kind::kName) return true;
  if (at("(")) {
    while (next.kind == Lexeme::Kind::kName || next.keyword == ",") next = after(next);
    return next.keyword == ")" && after(next).keyword == "->";
  }
  if (token_.path.size() != 1 || next.keyword != "->") return false;
  const Lexeme key = after(next);
  const std::string sign = after(key).keyword;
  return key.kind != Lexeme::Kind::kText || (sign != "," && sign != "::" && !sign.starts_with("->"));
}

Syntax ScriptParser::lambda() {
  const bool has_keyword = at("lambda") && peek().kind == Lexeme::Kind::kName;
  if (has_keyword) advance();
  std::vector<Name> variables = identifiers_if_enclosed();
  for (bool more = variables.empty(); more; more = has_keyword && accept(","))
    variables.push_back(identifier("a name"));
  expect(has_keyword ? ":" : "->", "write x -> x + 1, or lambda x: x + 1");
  ++scopes_;
  Syntax body = expression();
  --scopes_;
  return lambda_of(variables, std::move(body));
}

Syntax ScriptParser::lambda_of(const std::vector<Name>& variables, Syntax body) {
  std::vector<Syntax> parts;
  for (const Name& variable : variables) {
    const auto is_same = [&](const NamedValue& each) { return each.name.text == absl::AsciiStrToLower(variable.text); };
    if (std::ranges::any_of(expansion_.arguments, is_same))
      fail(variable.at, "`" + variable.text + "` is also a parameter of the macro", "choose another name");
    parts.push_back(literal(rows::Type::kText, variable.text, variable.at));
  }
  parts.push_back(std::move(body));
  return call(kLambdaCall, variables.at(0).at, std::move(parts));
}

Syntax ScriptParser::columns_call() {
  const uint32_t begin = token_.begin;
  advance();
  const uint32_t opened = open("write COLUMNS('pattern'), or COLUMNS(* EXCLUDE (a))");
  std::vector<Syntax> parts;
  if (at("*") || peek().keyword == ".") {
    const SelectItem item = select_item();
    if (!item.replaced.empty() || !item.renamed.empty())
      refuse("REPLACE or RENAME within COLUMNS", "do that in a subquery");
    parts.push_back(item.value);
    for (const Name& name : item.excluded) parts.push_back(literal(rows::Type::kText, name.text, name.at));
  } else {
    parts.push_back(at_lambda() ? lambda() : expression());
  }
  close(opened);
  return call(kColumnsCall, begin, std::move(parts));
}
}  // namespace rs::sql
