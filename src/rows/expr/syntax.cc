#include "rows/expr/syntax.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "rows/expr/caret.h"
#include "rows/expr/over.h"
#include "rows/expr/parser.h"
#include "rows/expr/spellings.h"

namespace rs::rows {
struct Infix {
  std::string_view keyword;
  Level level;
  std::string_view function = {};  // If it differs from the keyword.
};

namespace {
constexpr Infix kInfixes[] = {
    {"or", Level::kOr},
    {"and", Level::kAnd},
    {"is", Level::kIs},
    {"=", Level::kComparison},
    {"==", Level::kComparison, "="},
    {"!=", Level::kComparison},
    {"<>", Level::kComparison, "!="},
    {"<", Level::kComparison},
    {"<=", Level::kComparison},
    {">", Level::kComparison},
    {">=", Level::kComparison},
    {"not", Level::kMatch},
    {"in", Level::kMatch},
    {"between", Level::kMatch},
    {"like", Level::kMatch},
    {"ilike", Level::kMatch},
    {"similar", Level::kMatch},
    {"~", Level::kMatch},
    {"!~", Level::kMatch},
    {"||", Level::kConcatenation},
    {"&", Level::kConcatenation, "bitwise_and"},  // Only SQL has the signs from here to the sum.
    {"|", Level::kConcatenation, "bitwise_or"},
    {"<<", Level::kConcatenation, "shift_left"},
    {">>", Level::kConcatenation, "shift_right"},
    {"^@", Level::kConcatenation, "starts_with"},
    {"@>", Level::kConcatenation},
    {"<@", Level::kConcatenation},
    {"&&", Level::kConcatenation},
    {"#>", Level::kConcatenation},
    {"#>>", Level::kConcatenation},
    {"#-", Level::kConcatenation},
    {"?", Level::kConcatenation},
    {"?|", Level::kConcatenation},
    {"?&", Level::kConcatenation},
    {"+", Level::kSum},
    {"-", Level::kSum},
    {"*", Level::kProduct},
    {"/", Level::kProduct},
    {"//", Level::kProduct},
    {"%", Level::kProduct},
    {"^", Level::kPower, "pow"},
    {"**", Level::kPower, "pow"},
    {"at", Level::kZone},
    {"::", Level::kSuffix},
    {"[", Level::kSuffix},
    {"->", Level::kSuffix, "json_extract"},
    {"->>", Level::kSuffix, "json_extract_string"},
};

// `between` and `case x when` repeat an operand. Nesting them would double the tree at each level without this limit.
constexpr size_t kMaxRepeatedBytes = 4 * kMaxExpressionBytes;

const Infix* find_infix(const Lexeme& token) {
  const auto* found = std::ranges::find(kInfixes, std::string_view(token.keyword), &Infix::keyword);
  return found == std::end(kInfixes) ? nullptr : found;
}

size_t weight_of(const Syntax& tree) {
  size_t weight = 1 + tree.text.size();
  for (const Syntax& argument : tree.arguments) weight += weight_of(argument);
  return weight;
}

bool reads_rows(const Syntax& tree) {
  const bool is_call = tree.kind == Syntax::Kind::kCall;
  if (tree.kind == Syntax::Kind::kColumn || (is_call && (tree.text == "field" || is_aggregate_name(tree.text))))
    return true;
  return std::ranges::any_of(tree.arguments, reads_rows);
}

void collect_nodes(const Syntax& tree, bool (*wanted)(const Syntax&), std::vector<const Syntax*>* found) {
  RS_CHECK(tree.height <= kMaxExpressionDepth, "the parser has bounded the recursion");
  if (wanted(tree)) return found->push_back(&tree);
  for (const Syntax& argument : tree.arguments) collect_nodes(argument, wanted, found);
}
}  // namespace

SyntaxParser::SyntaxParser(std::string_view text, Dialect dialect) : text_(text), dialect_(dialect) {
  if (text.size() <= kMaxExpressionBytes || is_sql())
    advance();
  else
    fail(0, "the expression is longer than " + std::to_string(kMaxExpressionBytes) + " bytes",
         "split it over several stages, or use `lookup` for a long list of values");
}

Syntax SyntaxParser::expression(Level above) {
  if (++depth_ > kMaxExpressionDepth) fail_too_deep(token_.begin);
  Syntax left = operand();
  for (const Infix* infix = find_infix(token_); infix && infix->level > above; infix = find_infix(token_)) {
    if (infix->keyword == "similar" && (!is_sql() || peek().keyword != "to")) break;  // It is a name then.
    if (infix->keyword == "?" && !is_postgres()) break;
    left = operation(std::move(left), *infix);
  }
  --depth_;
  return left;
}

std::vector<ListItem> SyntaxParser::list() {
  std::vector<ListItem> items;
  do items.push_back(item());
  while (accept(","));
  return items;
}

Status SyntaxParser::finish(size_t* end) {
  RS_CHECK(depth_ == 0, "every expression has ended");
  const bool at_word = token_.kind == Lexeme::Kind::kName || token_.kind == Lexeme::Kind::kEnd;
  if (end != nullptr && at_word)
    *end = token_.begin;
  else if (at(")"))
    fail(token_.begin, "this parenthesis was never opened", "remove it, or add the opening one");
  else if (at("by") || at("group"))
    fail(token_.begin, "the key is set by a stage of its own", "put it first: by path | stats count()");
  else if (at("where") || at("having"))
    fail(token_.begin, "a filter is a stage of its own", "put | before `where`");
  else if (token_.kind != Lexeme::Kind::kEnd)
    fail_expected("an operator", "put text in quotes, and a name with spaces in backticks; separate items with commas");
  return error_;
}

void SyntaxParser::advance() {
  if (!error_.ok()) return;
  previous_end_ = token_.end;
  token_ = next_lexeme(text_, token_.end, dialect_);
}
Lexeme SyntaxParser::peek() const { return error_.ok() ? next_lexeme(text_, token_.end, dialect_) : Lexeme(); }
bool SyntaxParser::accept(std::string_view keyword) {
  if (!at(keyword)) return false;
  advance();
  return true;
}
void SyntaxParser::expect(std::string_view keyword, std::string_view next) {
  if (!accept(keyword)) fail_expected("`" + std::string(keyword) + "`", next);
}
void SyntaxParser::close(uint32_t opened) {
  if (token_.kind == Lexeme::Kind::kEnd) fail(opened, "this parenthesis is never closed", "add the closing )");
  expect(")", is_sql() ? "check the operators and quotes; rainstorm help functions lists the forms that are supported"
                       : "check for a missing comma, operator or quote");
}

void SyntaxParser::fail(size_t offset, const std::string& message, std::string_view next) {
  RS_CHECK(offset <= text_.size(), "an error points into the text");
  if (error_.ok()) error_ = expression_error(offset, message, next);
  token_ = Lexeme();
}
void SyntaxParser::fail_expected(const std::string& wanted, std::string_view next) {
  if (token_.kind == Lexeme::Kind::kInvalid) return fail(token_.begin, token_.text, token_.next);
  const std::string found(text_.substr(token_.begin, std::min(token_.end - token_.begin, 40u)));
  fail(token_.begin, "expected " + wanted + (found.empty() ? " at the end" : " before " + found), next);
}
void SyntaxParser::fail_too_deep(size_t offset) {
  fail(offset, "the expression is more than " + std::to_string(kMaxExpressionDepth) + " levels deep",
       is_sql() ? "compute a part of it in a WITH query" : "compute a part of it in a `set` stage first");
}

Syntax SyntaxParser::node(Syntax::Kind kind, std::string_view text, uint32_t at, std::vector<Syntax> arguments) {
  Syntax tree{.kind = kind, .text = std::string(text), .begin = at, .end = std::max(at, previous_end_), .at = at};
  for (const Syntax& argument : arguments) {
    tree.begin = std::min(tree.begin, argument.begin);
    tree.height = std::max(tree.height, argument.height + 1);
  }
  if (tree.height > kMaxExpressionDepth) fail_too_deep(at);
  tree.arguments = std::move(arguments);
  return tree;
}
Syntax SyntaxParser::call(std::string_view function, uint32_t at, std::vector<Syntax> arguments) {
  return node(Syntax::Kind::kCall, function, at, std::move(arguments));
}
Syntax SyntaxParser::literal(Type type, std::string_view text, uint32_t at) {
  Syntax tree = node(Syntax::Kind::kLiteral, text, at);
  tree.type = type;
  return tree;
}
Syntax SyntaxParser::take_literal(Type type) {
  const Lexeme token = token_;
  advance();
  return literal(type, type == Type::kBoolean ? token.keyword : token.text, token.begin);
}
Syntax SyntaxParser::negated_if(bool negated, Syntax tree) {
  if (!negated) return tree;
  const uint32_t at = tree.at;
  return call("not", at, trees(std::move(tree)));
}
Syntax SyntaxParser::repeated(const Syntax& tree) {
  repeated_bytes_ += weight_of(tree);
  if (repeated_bytes_ <= kMaxRepeatedBytes) return tree;
  fail(tree.begin, "the expression is too complex",
       is_sql() ? "compute this part in a WITH query" : "compute this part in a `set` stage first");
  return {};
}

ListItem SyntaxParser::item() {
  ListItem item{.value = {}, .begin = token_.begin};
  if (at_name() && peek().keyword == "=") {
    item.name = take_name();
    advance();
  }
  item.value = at("*") ? star() : expression();
  if (!item.name && accept("as")) item.name = take_name();
  if (at("asc") || at("desc")) {
    item.descending = at("desc");
    advance();
  }
  item.end = previous_end_;
  return item;
}
bool SyntaxParser::at_name() const { return token_.kind == Lexeme::Kind::kName || token_.kind == Lexeme::Kind::kText; }
std::string SyntaxParser::take_name() {
  if (!at_name() || token_.text.empty()) fail_expected("a name", "put an unusual name in backticks");
  std::string name = token_.text;
  advance();
  return name;
}
Syntax SyntaxParser::star() {
  const uint32_t at = token_.begin;
  advance();
  return node(Syntax::Kind::kStar, "*", at);
}

Syntax SyntaxParser::operand() {
  if (token_.kind == Lexeme::Kind::kText) return take_literal(Type::kText);
  if (token_.kind == Lexeme::Kind::kNumber) return take_literal(Type::kDecimal);
  if (token_.kind == Lexeme::Kind::kDuration) return take_literal(Type::kDuration);
  if (at("null")) return take_literal(Type::kNull);
  if (at("true") || at("false")) return take_literal(Type::kBoolean);
  if (at("(")) return parenthesized();
  const uint32_t begin = token_.begin;
  if (accept("not")) return call("not", begin, trees(expression(Level::kNot)));
  if (accept("-")) return call("negate", begin, trees(expression(Level::kSign)));
  if (accept("+")) return expression(Level::kSign);
  const bool reserved = at("and") || at("or") || at("when") || at("then") || at("else");
  if (token_.kind == Lexeme::Kind::kName && !reserved) return named();
  std::string next = "write a column, a number, or text in quotes";
  if (reserved) next = "if this is the name of a column, put it in backticks";
  if (at("/") || at("^") || at("*") || at("%") || at("[")) next = quote_advice(bare_value_at(text_, begin));
  fail_expected("a value", next);
  return {};
}

// The parentheses belong to the span, but `at` stays inside them.
Syntax SyntaxParser::parenthesized() {
  const uint32_t opened = token_.begin;
  advance();
  Syntax inner = expression();
  if (is_sql() && at(",")) {
    std::vector<Syntax> values = trees(std::move(inner));
    while (accept(",")) values.push_back(expression());
    inner = call("row", opened, std::move(values));
  }
  close(opened);
  inner.begin = opened;
  inner.end = std::max(opened, previous_end_);
  return with_members(std::move(inner));
}

// Most keywords are also common names of columns, so the next token decides.
Syntax SyntaxParser::named() {
  const Lexeme name = token_;
  advance();
  const bool before_text = token_.kind == Lexeme::Kind::kText;
  if (name.keyword == "case" && starts_case()) return case_expression(name.begin);
  if (name.keyword == "interval" && (before_text || token_.kind == Lexeme::Kind::kNumber || at("(")))
    return interval(name.begin);
  if (const std::string_view target = cast_target(name.keyword); before_text && !target.empty())
    return call("cast_" + std::string(target), name.begin, trees(take_literal(Type::kText)));
  if (at("(") && !name.quoted) return with_call_clauses(function(absl::AsciiStrToLower(name.text), name.begin));
  Syntax column = node(Syntax::Kind::kColumn, name.text, name.begin);
  column.path = name.path;
  column.quoted = name.quoted;
  return column;
}
bool SyntaxParser::starts_case() const {
  if (is_sql() || at("(") || at("-") || at("not")) return true;
  return token_.kind != Lexeme::Kind::kEnd && token_.kind != Lexeme::Kind::kSign &&
         (find_infix(token_) == nullptr || at("similar")) && !at("as") && !at("asc") && !at("desc");
}

Syntax SyntaxParser::case_expression(uint32_t begin) {
  constexpr std::string_view kForm = "write case when CONDITION then A else B end";
  std::optional<Syntax> subject;
  if (!at("when")) subject = expression();
  std::vector<Syntax> arguments;
  do {
    const uint32_t when = token_.begin;
    expect("when", kForm);
    Syntax condition = expression();
    arguments.push_back(subject ? call("=", when, trees(repeated(*subject), std::move(condition)))
                                : std::move(condition));
    expect("then", kForm);
    arguments.push_back(expression());
  } while (at("when"));
  if (accept("else")) arguments.push_back(expression());
  expect("end", kForm);
  return node(Syntax::Kind::kCase, "case", begin, std::move(arguments));
}

Syntax SyntaxParser::interval(uint32_t begin) {
  const bool is_text = token_.kind == Lexeme::Kind::kText;
  Syntax amount = at("(") ? parenthesized() : take_literal(Type::kDecimal);
  std::optional<IntervalUnit> unit = interval_unit(token_.keyword);
  if (unit) {
    advance();
  } else if (is_text) {
    const size_t space = amount.text.find(' ');
    if (space != std::string::npos) unit = interval_unit(absl::AsciiStrToLower(amount.text.substr(space + 1)));
    if (!unit || unit->months == 0) {
      amount.type = Type::kText;
      return call("cast_duration", begin, trees(std::move(amount)));
    }
    amount.text.resize(space);
  } else {
    fail_expected("a unit", "write interval 5 minute, or 5m; the units range from microsecond to year");
    return {};
  }
  RS_CHECK(unit->suffix.empty() != (unit->months == 0), "a unit is either a duration or months");
  Syntax one = unit->months == 0 ? literal(Type::kDuration, "1" + std::string(unit->suffix), begin)
                                 : literal(Type::kDecimal, std::to_string(unit->months), begin);
  Syntax product = call("*", begin, trees(std::move(amount), std::move(one)));
  if (unit->months == 0) return product;
  return call(kMonthsCall, begin, trees(std::move(product)));
}

Syntax SyntaxParser::function(const std::string& name, uint32_t begin) {
  const uint32_t opened = token_.begin;
  advance();
  if (name == "cast" || name == "try_cast") {
    Syntax value = expression();
    expect("as", "write " + name + "(VALUE as TYPE)");
    Syntax result = cast(name, std::move(value), begin);
    close(opened);
    result.end = std::max(begin, previous_end_);
    return result;
  }
  if (name == "extract") {
    Syntax part = take_literal(Type::kText);
    expect("from", "write extract(hour from TIME); for a part of a text, use regexp_extract");
    Syntax time = expression();
    close(opened);
    return call(is_postgres() ? name : "date_part", begin, trees(std::move(part), std::move(time)));
  }
  const bool distinct = accept("distinct");
  if (is_sql() && !distinct) accept("all");
  std::vector<Syntax> arguments;
  if (!at(")")) {
    do arguments.push_back(argument(name));
    while (accept(","));
  }
  Syntax result = call(name, begin, std::move(arguments));
  result.distinct = distinct;
  result = as_special_form(std::move(result));
  if (is_sql() && accept("order")) {
    expect("by", "write string_agg(x, ',' ORDER BY y)");
    Syntax order = order_keys();
    result = call(kOrderedCall, begin, trees(std::move(result), std::move(order)));
  }
  result = with_null_treatment(std::move(result));
  close(opened);
  result.end = std::max(begin, previous_end_);
  return result;
}

Syntax SyntaxParser::argument(const std::string&) { return at("*") ? star() : expression(); }

// These functions do not evaluate all of their arguments.
Syntax SyntaxParser::as_special_form(Syntax tree) {
  const size_t count = tree.arguments.size();
  if (tree.text == "if") {
    if (count != 3) fail(tree.at, "`if` takes 3 arguments", "write if(CONDITION, A, B)");
    tree.kind = Syntax::Kind::kCase;
  } else if (tree.text == "coalesce" || tree.text == "ifnull") {
    if (count == 0) fail(tree.at, "`" + tree.text + "` needs arguments", "write " + tree.text + "(VALUE, DEFAULT)");
    tree.kind = Syntax::Kind::kCoalesce;
  }
  return tree;
}

Syntax SyntaxParser::cast(std::string_view verb, Syntax value, uint32_t sign) {
  constexpr std::string_view kTypes =
      "the types are integer, decimal, double, text, boolean, timestamp, date, interval and json";
  const std::string type = token_.keyword;
  const std::string_view target = cast_target(type);
  if (target.empty()) {
    const std::string meant(nearest_type_name(type));
    fail_expected("a type", meant.empty() ? std::string(kTypes) : "did you mean " + meant + "?");
  }
  advance();
  if (type == "double") accept("precision");
  std::vector<Syntax> arguments = trees(std::move(value));
  const uint32_t opened = token_.begin;
  if (target == "decimal" && accept("(")) {
    arguments.push_back(expression());
    arguments.push_back(accept(",") ? expression() : literal(Type::kDecimal, "0", opened));
    close(opened);
  }
  return call(std::string(verb).append("_").append(target), sign, std::move(arguments));
}

Syntax SyntaxParser::operation(Syntax left, const Infix& infix) {
  const uint32_t sign = token_.begin;
  const std::string_view function = infix.function.empty() ? infix.keyword : infix.function;
  if (infix.level == Level::kOr || infix.level == Level::kAnd) return junction(std::move(left), infix);
  if (infix.level == Level::kMatch) return match(std::move(left));
  advance();
  if (infix.level == Level::kIs) return is_test(std::move(left), sign);
  if (infix.keyword == "::") return cast("cast", std::move(left), sign);
  if (infix.keyword == "[") return subscript(std::move(left), sign);
  if (infix.level == Level::kZone) {
    for (const char* word : {"time", "zone"}) expect(word, "write TIME at time zone 'Europe/Oslo'");
    return call("timezone", sign, trees(expression(infix.level), std::move(left)));
  }
  Syntax right = expression(infix.level);
  if (is_postgres() &&
      infix.keyword.starts_with("->")) {  // Drivers cast the key, which PostgreSQL does before the arrow.
    const std::string type = at("::") ? peek().keyword : "";
    const bool is_text = right.kind == Syntax::Kind::kLiteral && right.type == Type::kText;
    if (type == "text" || type == "varchar" ||
        (type.starts_with("int") && !is_text && right.kind != Syntax::Kind::kColumn)) {
      advance();
      right = cast("cast", std::move(right), sign);
    }
    return call(infix.keyword, sign, trees(std::move(left), std::move(right)));
  }
  if (infix.level == Level::kComparison) return comparison(function, sign, std::move(left), std::move(right));
  if (function == "+" && left.text == kMonthsCall) std::swap(left, right);
  if (infix.level == Level::kSum && right.kind == Syntax::Kind::kCall && right.text == kMonthsCall) {
    std::vector<Syntax> months = std::move(right.arguments);
    Syntax count = function == "-" ? call("negate", sign, std::move(months)) : std::move(months.front());
    return call("add_months", sign, trees(std::move(left), std::move(count)));
  }
  return call(function, sign, trees(std::move(left), std::move(right)));
}

// A chain becomes one node, so that its length costs no depth.
Syntax SyntaxParser::junction(Syntax first, const Infix& infix) {
  const uint32_t sign = token_.begin;
  std::vector<Syntax> terms = trees(std::move(first));
  while (accept(infix.keyword)) terms.push_back(expression(infix.level));
  RS_CHECK(terms.size() >= 2, "the chain has an operator");
  const Syntax::Kind kind = infix.level == Level::kOr ? Syntax::Kind::kOr : Syntax::Kind::kAnd;
  return node(kind, infix.keyword, sign, std::move(terms));
}

Syntax SyntaxParser::comparison(std::string_view function, uint32_t sign, Syntax left, Syntax right) {
  if (const Infix* again = find_infix(token_); again != nullptr && again->level == Level::kComparison) {
    if (right.kind == Syntax::Kind::kCall && right.text == "||")
      fail(right.at, "|| joins texts, not conditions", "write `or`");
    fail(token_.begin, "comparisons cannot be chained", "write a < x and x < b, or x between a and b");
  }
  return predicate(function, sign, trees(std::move(left), std::move(right)));
}

// Refuses a test of constants whose first operand would name a column in the short form of `where`, or in SQL.
Syntax SyntaxParser::predicate(std::string_view function, uint32_t sign, std::vector<Syntax> operands) {
  RS_CHECK(!operands.empty(), "a predicate tests something");
  const Syntax& first = operands.front();
  const bool is_bare_literal = first.kind == Syntax::Kind::kLiteral && first.begin == first.at && !first.text.empty();
  if (error_.ok() && !is_sql() && is_bare_literal && std::ranges::none_of(operands, reads_rows)) {
    const std::string& word = first.text;
    const bool is_position = word[0] != '0' && word.find_first_not_of("0123456789") == std::string::npos;
    const bool against_number =
        absl::ascii_isalpha(static_cast<unsigned char>(word[0])) && operands.back().type == Type::kDecimal;
    if (first.type == Type::kDecimal && is_position)
      fail(first.at, "in an expression, " + word + " is a number and not a column",
           "write field(" + word + ") for a field of the line, or `" + word + "` for a column of a table");
    else if (first.type == Type::kText && (text_[first.at] == '"' || against_number))
      fail(first.at, "in an expression, quotes enclose a text and not a column",
           "put the column in backticks: `" + word + "`");
  }
  return call(function, sign, std::move(operands));
}

Syntax SyntaxParser::is_test(Syntax left, uint32_t sign) {
  constexpr std::string_view kForms =
      "write is [not] null, is [not] true, or is [not] distinct from; for a value, use =";
  const bool negated = accept("not");
  if (accept("null")) return negated_if(negated, predicate("is_null", sign, trees(std::move(left))));
  if (at("true") || at("false")) {
    Syntax truth = call("cast_boolean", sign, trees(std::move(left)));
    return negated_if(!negated, call("is_distinct_from", sign, trees(std::move(truth), take_literal(Type::kBoolean))));
  }
  if (!accept("distinct")) fail_expected("`null`", kForms);
  expect("from", kForms);
  return negated_if(negated, predicate("is_distinct_from", sign, trees(std::move(left), expression(Level::kIs))));
}

Syntax SyntaxParser::match(Syntax left) {
  const uint32_t sign = token_.begin;
  const bool negated = accept("not") != at("!~");
  const std::string word = at("!~") ? "~" : token_.keyword;
  if (const Infix* infix = find_infix(token_); infix == nullptr || infix->level != Level::kMatch || at("not"))
    fail_expected("`in`, `between` or `like`", "write x is not null, x != 1, or not before a whole condition");
  advance();
  std::vector<Syntax> operands = trees(std::move(left));
  if (word == "in" && is_sql() && !at("(")) {
    operands.insert(operands.begin(), expression(Level::kMatch));
    return negated_if(negated, call("contains", sign, std::move(operands)));
  }
  if (word == "in") {
    const uint32_t opened = token_.begin;
    expect("(", "write x in (1, 2, 3); to search, use list_contains(ARRAY, x) or contains(TEXT, x)");
    do operands.push_back(expression());
    while (accept(",") && !(is_sql() && at(")")));
    close(opened);
    return negated_if(negated, predicate(word, sign, std::move(operands)));
  }
  if (word == "similar") {
    expect("to", "write x SIMILAR TO 'pattern'");
    operands.push_back(expression(Level::kMatch));
    if (is_postgres()) return negated_if(negated, call("similar()", sign, std::move(operands)));
    // DuckDB takes a regular expression here, and PostgreSQL one with the wildcards of LIKE.
    if (operands.back().text.find('%') != std::string::npos)
      fail(sign, "SIMILAR TO is not supported with %", "write .* for any text, or call regexp_full_match");
    return negated_if(negated, call("regexp_full_match", sign, std::move(operands)));
  }
  const bool ignores_case = is_sql() && word == "~" && accept("*");
  operands.push_back(expression(Level::kMatch));
  if (ignores_case) {
    operands.push_back(literal(Type::kText, "i", sign));
    return negated_if(negated, call("regexp_matches", sign, std::move(operands)));
  }
  if (word == "between") {
    Syntax again = repeated(operands.front());
    Syntax from = predicate(">=", sign, std::move(operands));
    expect("and", "write x between 1 and 5");
    Syntax to = call("<=", sign, trees(std::move(again), expression(Level::kMatch)));
    return negated_if(negated, node(Syntax::Kind::kAnd, "and", sign, trees(std::move(from), std::move(to))));
  }
  if (word != "~" && accept("escape")) operands.push_back(expression(Level::kMatch));
  return negated_if(negated, predicate(word, sign, std::move(operands)));
}

// The lexer has taken the subscripts that are part of a path, which count from 0. These count from 1, as in SQL.
Syntax SyntaxParser::subscript(Syntax left, uint32_t sign) {
  const bool same_from_either_base = token_.kind == Lexeme::Kind::kText || at("-");
  if (left.kind == Syntax::Kind::kColumn && !same_from_either_base)
    fail(token_.begin, "the index in a path must be a number, without spaces",
         "write items[0] for the first element, or list_extract(items, n), which counts from 1");
  Syntax index = expression();
  expect("]", "add the closing ]");
  return call("list_extract", sign, trees(std::move(left), std::move(index)));
}

StatusOr<Syntax> parse_expression(std::string_view text, size_t* end) {
  SyntaxParser parser(text, Dialect::kVerbs);
  Syntax tree = parser.expression();
  RS_RETURN_IF_ERROR(parser.finish(end));
  return tree;
}

StatusOr<std::vector<ListItem>> parse_list(std::string_view text, size_t* end) {
  SyntaxParser parser(text, Dialect::kVerbs);
  std::vector<ListItem> items = parser.list();
  RS_RETURN_IF_ERROR(parser.finish(end));
  RS_CHECK(!items.empty(), "a list has an item");
  return items;
}

std::vector<const Syntax*> aggregates_in(const Syntax& tree) {
  std::vector<const Syntax*> found;
  collect_nodes(
      tree, [](const Syntax& node) { return node.kind == Syntax::Kind::kCall && is_aggregate_name(node.text); },
      &found);
  return found;
}

std::vector<const Syntax*> columns_in(const Syntax& tree) {
  std::vector<const Syntax*> found;
  collect_nodes(
      tree, [](const Syntax& node) { return node.kind == Syntax::Kind::kColumn; }, &found);
  return found;
}
}  // namespace rs::rows
