// The FROM clause.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
namespace {
using TableKind = TableReference::Kind;
TablePtr shared_table(TableReference table) { return std::make_shared<const TableReference>(std::move(table)); }

// A table may be named `describe` too.
bool follows_table_name(const rows::Lexeme& word) {
  const bool begins_query = word.keyword == "select" || word.keyword == "from" || word.keyword == "with";
  return word.keyword == "left" || word.keyword == "right" || word.keyword == ")" ||
         (is_reserved_word(word.keyword) && !begins_query);
}
}  // namespace

TablePtr ScriptParser::from_clause() {
  TablePtr tables = joined_tables();
  for (uint32_t comma = token_.begin; accept(","); comma = token_.begin) {
    TablePtr right = joined_tables();
    tables = shared_table({.kind = TableKind::kJoin, .name = {",", comma}, .left = tables, .right = std::move(right)});
  }
  return tables;
}

TablePtr ScriptParser::joined_tables() {
  constexpr std::string_view kTemporalForm = "write a [LEFT] JOIN b FOR SYSTEM_TIME AS OF a.ts ON a.id = b.id";
  TablePtr tables = table();
  if (tables->system_time) fail(tables->name.at, "FOR SYSTEM_TIME belongs to the table after JOIN", kTemporalForm);
  while (true) {
    TableReference join{.kind = TableKind::kJoin, .name = {token_.text, token_.begin}, .left = tables};
    const bool is_cross = accept("cross");
    if (!is_cross && !join_type(&join)) return tables;
    expect("join", "write LEFT JOIN TABLE ON CONDITION");
    join.right = table();
    if (join.right->system_time && (is_cross || join.is_asof || join.join > JoinKind::kLeft))
      fail(join.name.at, "FOR SYSTEM_TIME needs an inner or a left join with ON or USING", kTemporalForm);
    if (!is_cross && !join.is_natural) {
      if (accept("using")) {
        join.using_columns = identifiers_if_enclosed();
        if (join.using_columns.empty()) fail_expected("`(`", "write USING (a, b)");
      } else {
        expect("on", "write JOIN b ON a.id = b.id, JOIN b USING (id), or CROSS JOIN b");
        join.condition = expression();
      }
    }
    tables = shared_table(std::move(join));
  }
}

// Reads the words before JOIN, and returns false if no join follows.
bool ScriptParser::join_type(TableReference* join) {
  const uint32_t begin = token_.begin;
  join->is_natural = accept("natural");
  join->is_asof = accept("asof");
  if (!accept("inner")) {
    if (accept("left"))
      join->join = JoinKind::kLeft;
    else if (accept("right"))
      join->join = JoinKind::kRight;
    else if (accept("full"))
      join->join = JoinKind::kFull;
    if (join->join != JoinKind::kInner) accept("outer");
    if (join->join <= JoinKind::kLeft && accept("semi")) join->join = JoinKind::kSemi;
    if (join->join <= JoinKind::kLeft && accept("anti")) join->join = JoinKind::kAnti;
  }
  return at("join") || (token_.begin != begin && error_.ok());
}

TablePtr ScriptParser::table() {
  TableReference found = unaliased_table();
  if (at("with") && peek().keyword == "ordinality") {
    if (found.kind != TableKind::kFunction || found.name.text != "unnest")
      refuse("WITH ORDINALITY after anything but UNNEST", "add row_number() OVER ()");
    found.has_ordinality = true;
    advance();
    advance();
  }
  const auto take_system_time = [&] {
    if (found.system_time || !at("for") || peek().keyword != "system_time") return;
    advance();
    advance();
    for (const char* word : {"as", "of"}) expect(word, "write FOR SYSTEM_TIME AS OF a.ts, or AS OF proctime()");
    found.system_time = expression();
  };
  for (size_t reshapings = 0;; ++reshapings) {
    take_system_time();
    if (Name name = alias(); !name.text.empty()) {
      found.alias = std::move(name);
      found.column_aliases = identifiers_if_enclosed();
    }
    take_system_time();
    if (const auto use = table_uses_.find(found.name.at); use != table_uses_.end() && found.kind == TableKind::kNamed)
      use->second.may_take_alias = found.alias.text.empty();
    if (is_postgres() && found.kind == TableKind::kFunction) as_postgres_function(&found);
    if (reshapings > rows::kMaxExpressionDepth) fail_too_deep(token_.begin);
    if (!at_any({"pivot", "unpivot"})) return shared_table(std::move(found));
    found = reshaping_clause(shared_table(std::move(found)));
  }
}

TableReference ScriptParser::unaliased_table() {
  count_table();
  if (++depth_ > rows::kMaxExpressionDepth) fail_too_deep(token_.begin);
  accept("lateral");
  TableReference found{.name = {token_.text, token_.begin}};
  if (at("(")) {
    found = table_in_parentheses();
  } else if (at("table") && peek().keyword == "(") {
    advance();
    found = table_in_parentheses();
  } else if (token_.kind == rows::Lexeme::Kind::kText) {
    found.kind = TableKind::kSource;
    advance();
  } else if ((token_.path.size() == 2 || token_.path.size() == 3) && is_on_database_) {
    if (token_.path.size() == 3) token_.path.erase(token_.path.begin());  // A connection has one database.
    found.schema = absl::AsciiStrToLower(token_.path[0].name);
    found.name.text = token_.path[1].name;
    advance();
    if (at("(")) function_arguments(&found);
    if (found.kind == TableKind::kFunction) expand_table_function(&found);
  } else if (token_.path.size() > 1) {
    fail(token_.begin, "a file goes in single quotes, and a table has no schema", "write '" + token_.text + "'");
  } else if (!at_identifier()) {
    fail_expected("a table", "write a source in single quotes, such as 'orders.csv', or the name of a table");
  } else {
    advance();
    if (at("(")) function_arguments(&found);
    if (found.kind == TableKind::kNamed) table_uses_[found.name.at] = {absl::AsciiStrToLower(found.name.text)};
    if (found.kind == TableKind::kFunction) expand_table_function(&found);
  }
  --depth_;
  return found;
}

// Parentheses hold a query or a join, and a query may itself begin with a parenthesis.
TableReference ScriptParser::table_in_parentheses() {
  const uint32_t opened = open("");
  rows::Lexeme ahead = token_;
  size_t nested = 0;
  for (; ahead.keyword == "(" && nested <= rows::kMaxExpressionDepth; ++nested)
    ahead = rows::next_lexeme(text_, ahead.end, rows::Dialect::kSql);
  bool is_query = begins_query(ahead) || (ahead.keyword == "describe" && nested == 0 && !follows_table_name(peek()));
  while (is_query && nested > 0 && ahead.kind != rows::Lexeme::Kind::kEnd) {
    nested += (ahead.keyword == "(") - (ahead.keyword == ")");
    ahead = rows::next_lexeme(text_, ahead.end, rows::Dialect::kSql);
    constexpr std::string_view kContinuations[] = {"union", "except", "intersect", "order", "limit", "offset", ")"};
    if (nested == 0) is_query = std::ranges::count(kContinuations, std::string_view(ahead.keyword)) > 0;
  }
  TableReference found{.kind = TableKind::kSubquery, .name = {"", opened}};
  if (is_query)
    found.query = query();
  else
    found = *joined_tables();
  close(opened);
  return found;
}

void ScriptParser::function_arguments(TableReference* function) {
  function->kind = TableKind::kFunction;
  std::string& name = function->name.text;
  absl::AsciiStrToLower(&name);
  const uint32_t opened = open("");
  bool has_more = !at(")");
  if (name == "tumble" || name == "hop" || name == "cumulate" || name == "session") {
    accept("table");
    function->left = shared_table(unaliased_table());
    if (accept("partition")) {
      expect("by", "write PARTITION BY a");
      function->partition.push_back(expression());
    }
    has_more = accept(",");
  }
  for (; has_more; has_more = accept(",")) {
    const std::string sign = token_.kind == rows::Lexeme::Kind::kName ? peek().keyword : "";
    if (sign != "=>" && sign != ":=" && (sign != "=" || function->arguments.empty() || function->left != nullptr)) {
      function->arguments.push_back(expression());
      continue;
    }
    Name option{absl::AsciiStrToLower(token_.text), token_.begin};
    advance();
    advance();
    function->options.push_back({std::move(option), expression()});
  }
  close(opened);
}
}  // namespace rs::sql
