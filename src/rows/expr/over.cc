#include "rows/expr/over.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "rows/expr/parser.h"

namespace rs::rows {
namespace {
// These are the names of nodes, in the order of the enumerators.
constexpr std::string_view kFrameUnits[] = {"rows", "range", "groups"};
constexpr std::string_view kFrameBounds[] = {"unbounded preceding", "preceding", "current row", "following",
                                             "unbounded following"};
constexpr std::string_view kFrameForm = "write rows between 2 preceding and current row";

FrameBound frame_bound_of(const Syntax& bound) {
  const auto* found = std::ranges::find(kFrameBounds, std::string_view(bound.text));
  RS_CHECK(found != std::end(kFrameBounds), "the parser has named the bound");
  return {static_cast<FrameBound::Kind>(found - kFrameBounds), bound.arguments.empty() ? nullptr : &bound.arguments[0]};
}

bool ends_before_start(const Syntax& start, const Syntax& end) {
  const FrameBound::Kind first = frame_bound_of(start).kind, last = frame_bound_of(end).kind;
  return first > last || first == FrameBound::Kind::kUnboundedFollowing ||
         last == FrameBound::Kind::kUnboundedPreceding;
}

void read_over_clause(const Syntax& over, CallClauses* clauses) {
  RS_CHECK(over.arguments.size() >= 3, "`over` has a function, a partition and an order");
  clauses->has_over = true;
  if (!over.path.empty()) clauses->window_name = over.path[0].name;
  clauses->partition = over.arguments[1].arguments;
  clauses->order = order_keys_of(over.arguments[2]);
  if (over.arguments.size() == 3) return;
  const Syntax& frame = over.arguments[3];
  const auto unit = std::ranges::find(kFrameUnits, std::string_view(frame.text)) - kFrameUnits;
  clauses->frame = {static_cast<Frame::Unit>(unit), frame_bound_of(frame.arguments[0]),
                    frame_bound_of(frame.arguments[1])};
}

Syntax clause_node(std::string_view name, std::vector<Syntax> arguments) {
  return {.kind = Syntax::Kind::kCall, .text = std::string(name), .arguments = std::move(arguments)};
}

Syntax frame_bound_node(const FrameBound& bound) {
  return clause_node(kFrameBounds[static_cast<size_t>(bound.kind)],
                     bound.offset != nullptr ? trees(*bound.offset) : std::vector<Syntax>());
}

bool is_valid_frame(const Syntax& frame) {
  const auto is_bound = [](const Syntax& bound) {
    const bool has_offset = bound.text == "preceding" || bound.text == "following";
    return std::ranges::count(kFrameBounds, bound.text) > 0 && bound.arguments.size() == (has_offset ? 1 : 0);
  };
  return std::ranges::count(kFrameUnits, frame.text) > 0 && frame.arguments.size() == 2 &&
         std::ranges::all_of(frame.arguments, is_bound) && !ends_before_start(frame.arguments[0], frame.arguments[1]);
}
}  // namespace

Syntax SyntaxParser::with_null_treatment(Syntax function) {
  if ((!at("ignore") && !at("respect")) || peek().keyword != "nulls") return function;
  const bool ignores = at("ignore");
  advance();
  advance();
  const uint32_t place = function.at;
  if (!ignores) return function;
  return call(kIgnoreNullsCall, place, trees(std::move(function)));
}

Syntax SyntaxParser::with_call_clauses(Syntax function) {
  const uint32_t place = function.at;
  // Before a closing parenthesis, `ignore nulls` belongs to the enclosing call.
  const bool has_words = at("ignore") || at("respect");
  if (has_words && next_lexeme(text_, std::max(peek().end, token_.end), dialect_).keyword != ")")
    function = with_null_treatment(std::move(function));
  if (at("filter") && peek().keyword == "(") {
    advance();
    const uint32_t opened = token_.begin;
    advance();
    accept("where");
    Syntax condition = expression();
    close(opened);
    function = call(kFilterCall, place, trees(std::move(function), std::move(condition)));
  }
  if (!at("over") || (peek().keyword != "(" && !is_sql())) return function;
  advance();
  return window_definition(std::move(function));
}

Syntax SyntaxParser::window_definition(Syntax function) {
  const uint32_t opened = token_.begin, place = function.at;
  const bool is_enclosed = accept("(");
  JsonPath name;
  const bool at_clause = at("partition") || at("order") || std::ranges::count(kFrameUnits, token_.keyword) > 0;
  if (is_sql() && token_.kind == Lexeme::Kind::kName && !at_clause) {
    name = token_.path;
    advance();
  } else if (!is_enclosed) {
    fail_expected("`(`", "write OVER (PARTITION BY a ORDER BY b)");
  }
  std::vector<Syntax> keys;
  if (is_enclosed && accept("partition")) {
    expect("by", "write partition by a, b");
    do keys.push_back(expression());
    while (accept(","));
  }
  std::vector<Syntax> parts = trees(std::move(function), call("partition by", opened, std::move(keys)));
  const bool has_order = is_enclosed && accept("order");
  if (has_order) expect("by", "write order by a, b desc");
  parts.push_back(has_order ? order_keys() : call("order keys", opened, {}));
  if (is_enclosed && std::ranges::count(kFrameUnits, token_.keyword) > 0) parts.push_back(frame());
  if (is_enclosed) close(opened);
  Syntax over = call(kOverCall, place, std::move(parts));
  over.path = std::move(name);
  return over;
}

Syntax SyntaxParser::order_keys() {
  const uint32_t begin = token_.begin;
  std::vector<Syntax> keys;
  do {
    Syntax value = expression();
    std::string direction = at("desc") ? "desc" : "asc";
    if (at("asc") || at("desc")) advance();
    if (accept("nulls")) {
      direction += at("first") ? " nulls first" : " nulls last";
      if (!accept("first")) expect("last", "write nulls first or nulls last");
    }
    const uint32_t place = value.at;
    keys.push_back(call(direction, place, trees(std::move(value))));
  } while (accept(","));
  return call("order keys", begin, std::move(keys));
}

Syntax SyntaxParser::frame() {
  const Lexeme unit = token_;
  advance();
  const bool has_end = accept("between");
  Syntax start = frame_bound();
  if (has_end) expect("and", kFrameForm);
  Syntax end = has_end ? frame_bound() : call("current row", unit.begin, {});
  const bool excludes_row = is_sql() && unit.keyword == "rows" && at("exclude") && peek().keyword == "current";
  if (at("exclude") && !excludes_row)
    fail(token_.begin, "`exclude` in this frame is not supported",
         "subtract the current row's value; in SQL, a frame of ROWS takes EXCLUDE CURRENT ROW");
  if (ends_before_start(start, end)) fail(unit.begin, "this frame ends before it starts", kFrameForm);
  std::vector<Syntax> parts = trees(std::move(start), std::move(end));
  if (excludes_row) {  // The parser of SQL replaces a call whose frame has this third part.
    for (const char* word : {"exclude", "current", "row"}) expect(word, "write EXCLUDE CURRENT ROW");
    parts.push_back(call("current row", unit.begin, {}));
  }
  return call(unit.keyword, unit.begin, std::move(parts));
}

Syntax SyntaxParser::frame_bound() {
  const uint32_t begin = token_.begin;
  if (accept("current")) {
    expect("row", kFrameForm);
    return call("current row", begin, {});
  }
  std::vector<Syntax> offset;
  if (!accept("unbounded")) offset.push_back(expression(Level::kComparison));
  const std::string name =
      std::string(offset.empty() ? "unbounded " : "") + (at("following") ? "following" : "preceding");
  if (!accept("following")) expect("preceding", kFrameForm);
  return call(name, begin, std::move(offset));
}

bool is_call_clause(const Syntax& tree) {
  return tree.kind == Syntax::Kind::kCall && (tree.text == kOverCall || tree.text == kFilterCall ||
                                              tree.text == kIgnoreNullsCall || tree.text == kOrderedCall);
}

CallClauses clauses_of(const Syntax& tree) {
  CallClauses clauses{.function = &tree};
  for (; is_call_clause(*clauses.function); clauses.function = &clauses.function->arguments.at(0)) {
    const Syntax& clause = *clauses.function;
    if (clause.text == kOverCall) read_over_clause(clause, &clauses);
    if (clause.text == kFilterCall) clauses.filter = &clause.arguments.at(1);
    if (clause.text == kOrderedCall) clauses.argument_order = order_keys_of(clause.arguments.at(1));
    clauses.ignores_nulls |= clause.text == kIgnoreNullsCall;
  }
  return clauses;
}

std::vector<OrderKey> order_keys_of(const Syntax& list) {
  std::vector<OrderKey> keys;
  for (const Syntax& key : list.arguments)
    keys.push_back({&key.arguments.at(0), key.text.starts_with("desc"), key.text.ends_with("first")});
  return keys;
}

Syntax with_clauses(const CallClauses& clauses) {
  Syntax call = *clauses.function;
  if (clauses.ignores_nulls) call = clause_node(kIgnoreNullsCall, trees(std::move(call)));
  if (clauses.filter != nullptr) call = clause_node(kFilterCall, trees(std::move(call), *clauses.filter));
  if (!clauses.has_over) return call;
  std::vector<Syntax> keys;
  for (const OrderKey& key : clauses.order)
    keys.push_back(clause_node(std::string(key.descending ? "desc" : "asc") + (key.nulls_first ? " nulls first" : ""),
                               trees(*key.value)));
  std::vector<Syntax> parts =
      trees(std::move(call), clause_node("partition by", {}), clause_node("order keys", std::move(keys)));
  if (clauses.frame)
    parts.push_back(clause_node(kFrameUnits[static_cast<size_t>(clauses.frame->unit)],
                                trees(frame_bound_node(clauses.frame->start), frame_bound_node(clauses.frame->end))));
  return clause_node(kOverCall, std::move(parts));
}

bool is_valid_clause(const Syntax& tree) {
  const std::vector<Syntax>& parts = tree.arguments;
  if (parts.empty() || parts[0].kind != Syntax::Kind::kCall) return false;
  if (tree.text == kIgnoreNullsCall) return parts.size() == 1;
  if (tree.text == kFilterCall) return parts.size() == 2;
  const auto is_key = [](const Syntax& key) { return key.arguments.size() == 1; };
  return tree.text == kOverCall && (parts.size() == 3 || (parts.size() == 4 && is_valid_frame(parts[3]))) &&
         parts[1].arguments.empty() && std::ranges::all_of(parts[2].arguments, is_key);
}
}  // namespace rs::rows
