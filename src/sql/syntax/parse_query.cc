// Queries: WITH, set operations, SELECT, VALUES, ORDER BY and LIMIT.
#include <utility>

#include "absl/strings/ascii.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
namespace {
QueryPtr shared_query(Query query) { return std::make_shared<const Query>(std::move(query)); }
}  // namespace

// PIVOT, UNPIVOT and SUMMARIZE are not reserved, so what follows tells them from names.
bool ScriptParser::begins_query(const rows::Lexeme& word) const {
  const std::string& first = word.keyword;
  if (first == "select" || first == "with" || first == "values" || first == "from") return true;
  if (first != "pivot" && first != "unpivot" && first != "summarize") return false;
  const rows::Lexeme next = rows::next_lexeme(text_, word.end, rows::Dialect::kSql);
  const bool is_operator = next.keyword == "is" || next.keyword == "not" || next.keyword == "between";
  return next.kind == rows::Lexeme::Kind::kText || next.keyword == "(" || next.keyword == "select" ||
         next.keyword == "with" || (first == "summarize" && next.keyword == "from") ||
         (next.kind == rows::Lexeme::Kind::kName && !is_reserved_word(next.keyword) && !is_operator);
}

QueryPtr ScriptParser::query() {
  ++scopes_;
  if (++depth_ > rows::kMaxExpressionDepth) fail_too_deep(token_.begin);
  std::vector<NamedQuery> with = with_clause();
  Query result = set_operations(false);
  result.with = std::move(with);
  ordering_and_limit(&result);
  --depth_;
  --scopes_;
  return shared_query(std::move(result));
}

std::vector<NamedQuery> ScriptParser::with_clause() {
  constexpr std::string_view kForm = "write WITH name AS (SELECT ...)";
  std::vector<NamedQuery> queries;
  if (!accept("with")) return queries;
  const bool is_recursive = accept("recursive");
  do {
    NamedQuery named{.name = identifier("the name of a query"), .is_recursive = is_recursive};
    query_names_.insert(absl::AsciiStrToLower(named.name.text));
    named.columns = identifiers_if_enclosed();
    expect("as", kForm);
    accept("not");
    accept("materialized");
    const uint32_t opened = open(kForm);
    named.query = query();
    close(opened);
    queries.push_back(std::move(named));
  } while (accept(","));
  return queries;
}

// INTERSECT binds more tightly than UNION and EXCEPT.
Query ScriptParser::set_operations(bool only_intersections) {
  const auto next_operand = [&] { return only_intersections ? simple_query() : set_operations(true); };
  Query left = next_operand();
  while (only_intersections ? at("intersect") : at_any({"union", "except"})) {
    using enum Query::Kind;
    Query operation{.kind = at("union") ? kUnion : at("except") ? kExcept : kIntersect, .at = token_.begin};
    advance();
    operation.keeps_duplicates = !accept("distinct") && accept("all");
    operation.matches_by_name = operation.kind == kUnion && accept("by");
    if (operation.matches_by_name) expect("name", "write UNION ALL BY NAME");
    operation.left = shared_query(std::move(left));
    operation.right = shared_query(next_operand());
    left = std::move(operation);
  }
  return left;
}

Query ScriptParser::simple_query() {
  count_table();
  Query result{.at = token_.begin};
  if (accept("(")) {
    result.kind = Query::Kind::kNested;
    result.left = query();
    close(result.at);
  } else if (accept("describe")) {
    result = description(Query::Kind::kDescribe);
  } else if (accept("summarize")) {
    result = description(Query::Kind::kSummarize);
  } else if (at_any({"pivot", "unpivot"})) {
    result = reshaping_statement();
  } else if (accept("table")) {
    result = all_columns_of_table();
  } else if (accept("values")) {
    result.kind = Query::Kind::kValues;
    do {
      const uint32_t opened = open("write VALUES (1, 'a'), (2, 'b')");
      result.values.push_back(expressions());
      close(opened);
    } while (accept(","));
  } else {
    result.select = select();
  }
  return result;
}

Query ScriptParser::description(Query::Kind kind) {
  Query result{.kind = kind, .at = token_.begin};
  if (at("table") && peek().keyword != "(") advance();
  result.left = at_query() || at("(") ? query() : std::make_shared<const Query>(all_columns_of_table());
  return result;
}

Query ScriptParser::all_columns_of_table() {
  const uint32_t begin = token_.begin;
  return all_columns_of(std::make_shared<const TableReference>(unaliased_table()), begin);
}

Query ScriptParser::all_columns_of(TablePtr table, uint32_t at) {
  Query all{.at = at};
  all.select.items.push_back({node(Syntax::Kind::kStar, "*", all.at)});
  all.select.from = std::move(table);
  return all;
}

void ScriptParser::ordering_and_limit(Query* query) {
  if (accept("order")) {
    expect("by", "write ORDER BY a, b DESC");
    query->order = with_null_order(order_keys());
  }
  while (at_any({"limit", "offset", "fetch"})) {
    const bool is_offset = at("offset"), is_fetch = at("fetch");
    std::optional<Syntax>& count = is_offset ? query->offset : query->limit;
    if (count) fail(token_.begin, "this clause appears twice", "remove one of them");
    advance();
    if (is_fetch && !accept("first")) expect("next", "write FETCH FIRST 10 ROWS ONLY");
    if (is_fetch && at_any({"row", "rows"}))
      count = literal(rows::Type::kDecimal, "1", token_.begin);
    else if (peek().keyword == "%")
      refuse("LIMIT with a percentage", "write QUALIFY percent_rank() OVER (ORDER BY x) < 0.1");
    else if (!accept("all"))
      count = expression();
    if (at_any({"row", "rows"})) advance();
    if (at("with")) refuse("WITH TIES", "write QUALIFY rank() OVER (ORDER BY x) <= N");
    if (is_fetch) expect("only", "write FETCH FIRST 10 ROWS ONLY");
    if (at(",") && depth_ == 1) refuse("LIMIT a, b", "write LIMIT b OFFSET a");
  }
}

Select ScriptParser::select() {
  Select result;
  if (accept("from")) result.from = from_clause();
  if (result.from != nullptr && !at("select")) {
    result.items.push_back({node(Syntax::Kind::kStar, "*", previous_end_)});
  } else {
    expect("select", "a query begins with SELECT, WITH, VALUES or FROM");
    result.is_distinct = !accept("all") && accept("distinct");
    if (result.is_distinct && accept("on")) {
      const uint32_t opened = open("write DISTINCT ON (a, b)");
      result.distinct_on = expressions();
      close(opened);
    }
    do result.items.push_back(select_item());
    while (accept(",") && !at("from"));
  }
  if (at("into")) refuse("SELECT INTO", "write COPY (SELECT ...) TO 'SINK'");
  if (result.from == nullptr && accept("from")) result.from = from_clause();
  if (accept("where")) result.where = expression();
  if (accept("group")) {
    expect("by", "write GROUP BY a, b");
    result.groups_by_all = accept("all");
    for (bool more = !result.groups_by_all; more; more = accept(",") && !at_any({"order", "having", ")", ";"}))
      result.group_by.push_back(grouping_element());
  }
  if (accept("having")) result.having = expression();
  for (bool more = accept("window"); more; more = accept(",")) {
    Name name = identifier("the name of a window");
    expect("as", "write WINDOW w AS (PARTITION BY a ORDER BY b)");
    Syntax definition = window_definition(literal(rows::Type::kNull, "null", name.at));
    if (definition.arguments.back().arguments.size() == 3 && definition.arguments.back().text == "rows")
      fail(name.at, "EXCLUDE is not supported in a named window", "write the frame in OVER");
    result.windows.push_back({std::move(name), with_null_order(std::move(definition))});
  }
  if (accept("qualify")) result.qualify = expression();
  return result;
}

SelectItem ScriptParser::select_item() {
  const rows::Lexeme first = token_, second = peek();
  const bool names_table = first.path.size() == 1 && second.keyword == "." &&
                           rows::next_lexeme(text_, second.end, rows::Dialect::kSql).keyword == "*";
  if (at_identifier() && second.keyword == ":") {
    advance();
    advance();
    return {expression(), {first.text, first.begin}};
  }
  if (!at("*") && !names_table) {
    SelectItem item{expression()};
    if (is_postgres() && is_call_of(item.value, "regexp_matches") && first.keyword == "regexp_matches") {
      item.value.text += "()";
      item.value = with_column_name(call("unnest", first.begin, rows::trees(std::move(item.value))), first.keyword);
    }
    item.alias = alias();
    return item;
  }
  if (names_table) {
    advance();
    advance();
  }
  SelectItem item{star()};
  item.value.path = first.path;
  item.value.begin = item.value.at = first.begin;
  star_modifiers(&item);
  if (!at_any({"like", "ilike"})) return item;
  const std::string test = token_.keyword;
  if (names_table || !item.excluded.empty() || !item.replaced.empty() || !item.renamed.empty())
    refuse("LIKE after such a star", "write COLUMNS(c -> c LIKE 'a%' AND c <> 'ab')");
  advance();
  Syntax name = node(Syntax::Kind::kColumn, "name", first.begin);
  name.path = {{"name"}};
  Syntax matches = lambda_of({{"name", first.begin}}, call(test, first.begin, rows::trees(name, expression())));
  return {call(kColumnsCall, first.begin, rows::trees(std::move(matches)))};
}

void ScriptParser::star_modifiers(SelectItem* item) {
  if (accept("exclude")) item->excluded = at("(") ? identifiers_if_enclosed() : std::vector{identifier("a column")};
  for (const bool renames : {false, true}) {
    if (!accept(renames ? "rename" : "replace")) continue;
    if (renames && at("column") && peek().kind == rows::Lexeme::Kind::kName && peek().keyword != "as") {
      advance();
      Name old_name = identifier("a column");
      expect("to", "write * RENAME COLUMN old TO new");
      item->renamed.emplace_back(std::move(old_name), identifier("a name"));
      item->needs_free_name = true;
      continue;
    }
    const uint32_t opened = token_.begin;
    const bool is_list = accept("(");
    do {
      Syntax value = expression();
      expect("as", "write * REPLACE (x + 1 AS x), or * RENAME (old AS new)");
      if (renames)
        item->renamed.emplace_back(Name{value.text, value.begin}, identifier("a name"));
      else
        item->replaced.push_back({identifier("a column"), std::move(value)});
    } while (is_list && accept(","));
    if (is_list) close(opened);
  }
}

Syntax ScriptParser::grouping_element() {
  const uint32_t begin = token_.begin;
  if (at("(") && peek().keyword == ")") {
    advance();
    advance();
    return call("row", begin, {});
  }
  if (!at("grouping") || peek().keyword != "sets") return expression();
  if (++depth_ > rows::kMaxExpressionDepth) fail_too_deep(begin);
  advance();
  advance();
  const uint32_t opened = open("write GROUPING SETS ((a, b), (a), ())");
  std::vector<Syntax> sets;
  do sets.push_back(grouping_element());
  while (accept(","));
  close(opened);
  --depth_;
  return call("grouping sets", begin, std::move(sets));
}
}  // namespace rs::sql
