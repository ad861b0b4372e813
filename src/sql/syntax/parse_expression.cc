// What SQL adds to the expressions of verbs, and the words that all clauses share.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "rows/expr/over.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
using rows::Lexeme;
using rows::trees;

bool is_reserved_word(std::string_view lower_case) {
  constexpr std::string_view kWords[] = {
      "and",    "anti", "as",      "asc",   "asof",    "cross",  "desc",  "distinct", "else",  "except",
      "fetch",  "from", "full",    "group", "having",  "ilike",  "in",    "like",     "inner", "intersect",
      "into",   "join", "lateral", "limit", "natural", "offset", "on",    "or",       "order", "qualify",
      "select", "semi", "then",    "union", "using",   "when",   "where", "window",   "with"};
  return std::ranges::count(kWords, lower_case) > 0;
}

Syntax ScriptParser::operand() {
  const uint32_t begin = token_.begin;
  const bool at_column = (at("values") && peek().keyword != "(") || (at("from") && peek().kind == Lexeme::Kind::kEnd);
  const bool follows_parenthesis = previous_end_ > 0 && text_[previous_end_ - 1] == '(';
  if (at_query() && !at_column && follows_parenthesis) {
    QueryPtr inner = query();
    const std::vector<SelectItem>& items = inner->select.items;
    const std::string name = items.empty()                 ? ""
                             : items[0].alias.text.empty() ? postgres_name(items[0].value)
                                                           : items[0].alias.text;
    subqueries_.push_back(std::move(inner));
    return with_column_name(
        call(kSubqueryCall, begin, trees(literal(rows::Type::kDecimal, absl::StrCat(subqueries_.size() - 1), begin))),
        name);
  }
  if (at("array") && peek().keyword == "(") return array_of_query();
  if (at("array") && peek().keyword == "[") advance();
  if (at("[")) return with_members(with_column_name(list_literal(), "array"));
  if (at("{")) return with_members(struct_literal());
  if (at("map") && peek().keyword == "{") return map_literal();
  if (at("columns") && peek().keyword == "(") return with_members(columns_call());
  if (at("~") && !text_.substr(0, begin).ends_with('~') && accept("~"))
    return call("bitwise_not", begin, trees(expression(rows::Level::kSign)));
  if (at_typed_literal()) return typed_literal();
  if (at("?") || at("$")) return parameter();
  if (is_reserved_word(token_.keyword)) {
    fail_expected("a value", absl::StrCat("if this is the name of a column, write \"", token_.text, "\""));
    return {};
  }
  if (macro_argument() != nullptr && peek().keyword != "(" && peek().kind != Lexeme::Kind::kText)
    return column_or_argument();
  if (is_postgres() && at("u") && text_.substr(token_.end).starts_with("&'"))
    refuse("a text with U&", "write its characters, or E'\\u00e9'");
  if (is_on_database_ && token_.quoted && token_.path.size() == 1 && peek().keyword == "(") {
    token_.text = token_.path[0].name;  // PostgreSQL prints some names of functions in quotes, such as "substring".
    token_.keyword = token_.text;
    token_.quoted = token_.text != absl::AsciiStrToLower(token_.text);
  }
  const bool is_call = token_.kind == Lexeme::Kind::kName && !token_.quoted && !at("not") && peek().keyword == "(";
  if (is_call && token_.path.size() > 1) {  // This is x.f(...).
    const std::string name = absl::AsciiStrToLower(token_.path.back().name);
    token_.path.pop_back();
    token_.text.resize(token_.text.size() - name.size() - 1);
    return with_members(method_call(column_or_argument(), name, begin));
  }
  const std::string word = token_.keyword;
  Syntax tree = with_null_order(SyntaxParser::operand());
  if (word == "interval" || word == "case") {
    const std::string other =
        word == "case" && tree.arguments.size() % 2 == 1 ? postgres_name(tree.arguments.back(), false) : "";
    tree = with_column_name(std::move(tree), other.empty() ? word : other, other.empty());
  }
  if (!is_call || word == "cast" || word == "try_cast" || word == "interval" || word == "case")
    return with_members(is_call ? expanded(std::move(tree)) : std::move(tree));
  const std::string name = word != "trim" ? word : tree.text == word ? "btrim" : tree.text;
  return with_members(with_column_name(expanded(std::move(tree)), name));
}

Syntax ScriptParser::with_null_order(Syntax tree) const {
  const bool has_own_order = is_postgres() && (!has_null_order_ || has_dialect_option_);
  const bool is_first_ascending = nulls_first_ascending_ && !has_own_order,
             is_first_descending = nulls_first_descending_ || has_own_order;
  if (!is_first_ascending && !is_first_descending) return tree;
  const bool is_key = tree.kind == Syntax::Kind::kCall && (tree.text == "asc" || tree.text == "desc");
  if (is_key && (tree.text == "asc" ? is_first_ascending : is_first_descending)) tree.text += " nulls first";
  for (Syntax& argument : tree.arguments) argument = with_null_order(std::move(argument));
  return tree;
}

Syntax ScriptParser::function(const std::string& name, uint32_t begin) {
  RS_CHECK(at("("), "a call has arguments");
  if (name == "substring" || name == "position") return keyword_function(name, begin);
  if (name == "trim") return trim_function(begin);
  Syntax result = SyntaxParser::function(name, begin);
  if (result.arguments.size() == 2 && is_call_of(result.arguments[1], kVariadicCall))
    return call(name.ends_with("_text") ? "#>>" : "#>", begin,
                trees(std::move(result.arguments[0]), std::move(result.arguments[1].arguments[0])));
  for (const Syntax& each : result.arguments)
    if (is_call_of(each, kVariadicCall))
      fail(each.at, "VARIADIC beside other keys is not supported", "list all keys in it");
  if (!at("within") || peek().keyword != "group") return result;
  constexpr std::string_view kForm = "write percentile_cont(0.5) WITHIN GROUP (ORDER BY x)";
  advance();
  advance();
  const uint32_t opened = open(kForm);
  for (const char* word : {"order", "by"}) expect(word, kForm);
  Syntax order = order_keys();
  close(opened);
  return call(rows::kOrderedCall, begin, trees(std::move(result), std::move(order)));
}

// Reads substring(a FROM b FOR c) and position(a IN b), and the same with commas.
Syntax ScriptParser::keyword_function(const std::string& name, uint32_t begin) {
  const uint32_t opened = open("");
  std::vector<Syntax> arguments = trees(expression(rows::Level::kMatch));
  if (name == "substring" && at("for")) arguments.push_back(literal(rows::Type::kDecimal, "1", begin));
  if (name == "substring" && at("from") && !is_postgres() && peek().kind == rows::Lexeme::Kind::kText &&
      peek().text.find_first_not_of("-0123456789") != std::string::npos)
    fail(token_.begin, "substring with a pattern is not supported", "write regexp_extract(text, pattern)");
  while (accept(",") || accept("from") || accept("for") || accept("in")) arguments.push_back(expression());
  close(opened);
  if (name == "substring") return call(name, begin, std::move(arguments));
  std::ranges::reverse(arguments);
  return call("strpos", begin, std::move(arguments));
}

Syntax ScriptParser::trim_function(uint32_t begin) {
  const uint32_t opened = open("");
  const char* const name = at("leading") ? "ltrim" : at("trailing") ? "rtrim" : "trim";
  if (at_any({"leading", "trailing", "both"})) advance();
  std::vector<Syntax> arguments = at("from") ? std::vector<Syntax>() : expressions();
  if (accept("from")) arguments.insert(arguments.begin(), expression());
  close(opened);
  return call(name, begin, std::move(arguments));
}

std::vector<Syntax> ScriptParser::expressions() {
  std::vector<Syntax> list;
  do list.push_back(expression());
  while (accept(",") && !at(")") && !at("]"));
  return list;
}

bool ScriptParser::at_identifier() const {
  return token_.kind == Lexeme::Kind::kName && token_.path.size() == 1 && !is_reserved_word(token_.keyword);
}

bool ScriptParser::at_any(std::initializer_list<std::string_view> keywords) const {
  return std::ranges::count(keywords, std::string_view(token_.keyword)) > 0;
}

Name ScriptParser::identifier(const char* what) {
  Name name{token_.text, token_.begin};
  if (!at_identifier() || name.text.empty()) fail_expected(what, "put an unusual name in double quotes");
  advance();
  return name;
}

Name ScriptParser::quoted_text(const char* what, std::string_view next) {
  Name text{token_.text, token_.begin};
  if (token_.kind != Lexeme::Kind::kText) fail_expected(what, next);
  advance();
  return text;
}

Name ScriptParser::alias() {
  if (is_postgres() && at("as") && peek().kind == Lexeme::Kind::kName && !peek().quoted) {
    advance();
    Name folded{token_.keyword, token_.begin};
    if (folded.text.empty()) fail_expected("a name", "put an unusual name in double quotes");
    advance();
    return folded;
  }
  if (!accept("as")) {
    const bool ends_clause =
        at_any({"left", "right", "to", "for", "positional", "tablesample", "pivot", "unpivot", "isnull", "notnull"});
    const std::string folded = token_.keyword;
    Name name = at_identifier() && !ends_clause ? identifier("a name") : Name();
    if (is_postgres() && !name.text.empty() && !folded.empty()) name.text = folded;
    return name;
  }
  Name name{token_.text, token_.begin};
  const bool is_word = token_.kind == Lexeme::Kind::kText || (token_.path.size() == 1 && !at("from"));
  if (!is_word || name.text.empty()) fail_expected("a name", "put an unusual name in double quotes");
  advance();
  return name;
}

std::vector<Name> ScriptParser::identifiers_if_enclosed() {
  std::vector<Name> names;
  const uint32_t opened = token_.begin;
  if (!accept("(")) return names;
  do names.push_back(identifier("the name of a column"));
  while (accept(","));
  close(opened);
  return names;
}

uint32_t ScriptParser::open(std::string_view next) {
  const uint32_t opened = token_.begin;
  expect("(", next);
  return opened;
}

void ScriptParser::refuse(const std::string& feature, std::string_view next) {
  fail(token_.begin, feature + " is not supported", next.empty() ? "see rainstorm help sql" : next);
}

void ScriptParser::count_table() {
  if (++tables_ > kMaxTables)
    fail(token_.begin, absl::StrCat("the script has more than ", kMaxTables, " tables and SELECTs"),
         "split it into several jobs");
}
}  // namespace rs::sql
