// WITH, VALUES, set operations, ORDER BY and LIMIT.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "rows/value/convert.h"
#include "sql/algebra/keys.h"
#include "sql/bind/binder.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/casts.h"
#include "sql/bind/database_use.h"
#include "sql/bind/functions.h"

namespace rs::sql {
namespace {
constexpr size_t kMaxValuesRows = 1000;  // Each row is a branch of one expression.

// Adds a null to each list for the names that only the other has, and orders the second like the first.
void align_by_name(std::vector<NamedColumn>* first, std::vector<NamedColumn>* second) {
  std::vector<NamedColumn> aligned(first->size());
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < first->size(); ++i) places.emplace(absl::AsciiStrToLower((*first)[i].name()), i);
  for (NamedColumn& column : *second) {
    const size_t index = places.try_emplace(absl::AsciiStrToLower(column.name()), first->size()).first->second;
    if (index == first->size()) first->push_back({.path = column.path});
    aligned.resize(first->size());
    aligned[index] = std::move(column);
  }
  *second = std::move(aligned);
}

// Numbers the copies of each row, so that INTERSECT ALL and EXCEPT ALL can treat them as different rows.
void number_copies(RelationPtr* rows, std::vector<NamedColumn>* columns, uint32_t at, PlanBuilder* builder) {
  const Expr number = builder->new_column("copy", types::kBigint);
  Relation over{.kind = Relation::Kind::kOver,
                .at = at,
                .inputs = {*rows},
                .calls = {{.id = number.column, .function = "row_number"}}};
  for (const NamedColumn& column : *columns) over.partition.push_back(builder->keys().group_key(column.value));
  *rows = builder->make(std::move(over));
  columns->push_back({.path = {"copy"}, .value = number});
}

// `table` is the union of both inputs, and `side` is 0 or 1.
void keep_by_set_rule(const Query& query, const Expr& side, Table* table, PlanBuilder* builder) {
  std::vector<Output> keys;
  for (NamedColumn& column : table->columns)
    column.value = builder->define(builder->keys().group_key(column.value), &keys);
  std::vector<Call> calls;
  std::vector<Expr> conditions;
  const auto require = [&](const char* function, int64_t wanted) {
    const Expr result = builder->new_column("side", types::kBigint);
    calls.push_back({.id = result.column, .function = function, .arguments = {side}});
    conditions.push_back(test_expr("=", {result, integer_expr(wanted)}));
  };
  if (query.kind != Query::Kind::kUnion) require("max", query.kind == Query::Kind::kIntersect ? 1 : 0);
  if (query.kind == Query::Kind::kIntersect) require("min", 0);
  table->relation = builder->filter(builder->aggregate(table->relation, keys, calls, query.at), conditions);
}
}  // namespace

Table Binder::query(const Query& query, Block* outer) {
  if (!builder_.spend(1, query.at)) return {builder_.range(1), {{.path = {"error"}}}};
  const size_t defined = definitions_.size();
  for (const NamedQuery& named : query.with) {
    std::optional<Table> table = named.is_recursive ? recursion(named, outer) : std::nullopt;
    if (!table) table = renamed(this->query(*named.query, outer), named.columns);
    definitions_.push_back({named.name.text, *std::move(table)});
  }
  Table table = query.kind == Query::Kind::kSelect      ? select(query, outer)
                : query.kind == Query::Kind::kValues    ? ordered(values(query, outer), query, outer)
                : query.kind == Query::Kind::kDescribe  ? description(*query.left)
                : query.kind == Query::Kind::kSummarize ? summary(*query.left)
                : query.kind == Query::Kind::kNested    ? ordered(this->query(*query.left, outer), query, outer)
                                                        : ordered(set_operation(query, outer), query, outer);
  definitions_.resize(defined);
  return table;
}

Table Binder::values(const Query& query, Block* outer) {
  if (query.values.size() > kMaxValuesRows)
    builder_.fail(query.at, absl::StrCat("VALUES has more than ", kMaxValuesRows, " rows"), "put them in a file");
  Expr index;
  Block block{.outer = outer, .table = {builder_.range(query.values.size(), &index)}, .clause = "VALUES"};
  std::vector<Output> numbered;
  index = builder_.define(index, &numbered);
  block.table.relation = builder_.project(block.table.relation, std::move(numbered));
  std::vector<std::vector<Expr>> cases(query.values.front().size());
  for (size_t row = 0; row < query.values.size() && !builder_.failed(); ++row) {
    if (query.values[row].size() != cases.size())
      builder_.fail(query.values[row][0].begin, "this row has another number of values than the first", "");
    for (size_t i = 0; i < cases.size() && !builder_.failed(); ++i) {
      cases[i].push_back(test_expr("=", {index, integer_expr(static_cast<int64_t>(row))}));
      cases[i].push_back(with_calendar_days(expression(query.values[row][i], &block), &builder_));
    }
  }
  Table table;
  std::vector<Output> outputs;
  for (std::vector<Expr>& branches : cases) {
    const std::string name = absl::StrCat("col", outputs.size());
    const Expr value = builder_.failed() ? Expr() : bind_function("case", std::move(branches), query.at, &builder_);
    table.columns.push_back({"", {name}, builder_.define(value, &outputs, name)});
  }
  table.relation = builder_.project(block.table.relation, std::move(outputs));
  return table;
}

// The columns are those of DuckDB. The rows are the elements of one constant, so the query itself is not run.
Table Binder::description(const Query& query) {
  const std::vector<Definition> unused = definitions_;
  std::string rows;
  for (const NamedColumn& column : fixed_columns(this->query(query, nullptr), query.at)) {
    rows += rows.empty() ? "[[" : ",[";
    rows::put_json_string(column.name(), &rows);
    rows::put_json_string(sql_type_name(column.value.type), &rows.append(","));
    rows += ']';
  }
  definitions_ = unused;
  const Expr row = builder_.new_column("row", types::kAny);
  const Expr all = call_expr("cast_json", types::kAny, {text_expr(rows + "]")});
  const RelationPtr listed = builder_.make(
      {.kind = Relation::Kind::kUnnest, .at = query.at, .inputs = {builder_.range(1)}, .outputs = {{row.column, all}}});
  Table table;
  std::vector<Output> outputs;
  const auto add = [&](const char* name, Expr value) {
    table.columns.push_back({"", {name}, builder_.define(std::move(value), &outputs, name)});
  };
  add("column_name", call_expr("list_extract", types::kText, {row, integer_expr(1)}));
  add("column_type", call_expr("list_extract", types::kText, {row, integer_expr(2)}));
  add("null", text_expr("YES"));
  for (const char* name : {"key", "default", "extra"}) add(name, call_expr("cast_text", types::kText, {Expr()}));
  table.relation = builder_.project(listed, std::move(outputs));
  return table;
}

Table Binder::set_operation(const Query& query, Block* outer) {
  Table left = this->query(*query.left, outer), right = this->query(*query.right, outer);
  std::vector<NamedColumn> first = fixed_columns(left, query.at), second = fixed_columns(right, query.at);
  if (query.matches_by_name) align_by_name(&first, &second);
  if (first.size() != second.size())
    builder_.fail(query.at,
                  absl::StrCat("the first query has ", first.size(), " columns, and the second ", second.size()),
                  "list the same number of columns in both, or write UNION ALL BY NAME");
  if (builder_.failed()) return left;
  const bool is_union = query.kind == Query::Kind::kUnion, counts_copies = query.keeps_duplicates && !is_union;
  if (counts_copies) {
    number_copies(&left.relation, &first, query.at, &builder_);
    number_copies(&right.relation, &second, query.at, &builder_);
  }
  Table table;
  std::vector<Output> of_left, of_right;
  const auto add = [&](const std::string& name, Expr a, Expr b) {
    Expr column = builder_.new_column(name, unify({&a, &b}, &builder_));
    if (a.is_column()) builder_.facts(column.column).delay_micros = builder_.facts(a.column).delay_micros;
    of_left.push_back({column.column, std::move(a)});
    of_right.push_back({column.column, std::move(b)});
    return column;
  };
  for (size_t i = 0; i < first.size(); ++i)
    table.columns.push_back({"", first[i].path, add(first[i].name(), first[i].value, second[i].value)});
  const Expr side = add("side", integer_expr(0), integer_expr(1));
  table.relation = builder_.unite(builder_.project(left.relation, std::move(of_left)),
                                  builder_.project(right.relation, std::move(of_right)), query.at);
  if (!is_union || !query.keeps_duplicates) keep_by_set_rule(query, side, &table, &builder_);
  if (counts_copies) table.columns.pop_back();
  return table;
}

Table Binder::ordered(Table table, const Query& query, Block* outer) {
  Block block{.outer = outer, .table = std::move(table)};
  for (const NamedColumn& column : block.table.shown()) block.items.push_back({column.name(), nullptr, column.value});
  std::vector<SortKey> order = sort_keys(query, &block);
  block.table.relation = sort_and_limit(block.table.relation, std::move(order), query);
  return std::move(block.table);
}

RelationPtr Binder::sort_and_limit(RelationPtr rows, std::vector<SortKey> order, const Query& query) {
  std::erase_if(order, [](const SortKey& key) { return uses_only(key.value, {}); });
  if (!order.empty())
    rows = builder_.make({.kind = Relation::Kind::kSort, .at = query.order->begin, .inputs = {rows}, .order = order});
  const std::optional<uint64_t> limit = row_count(query.limit), offset = row_count(query.offset);
  if (!limit && offset.value_or(0) == 0) return rows;
  return builder_.make({.kind = Relation::Kind::kLimit,
                        .at = (limit ? query.limit : query.offset)->begin,
                        .inputs = {rows},
                        .limit = limit,
                        .offset = offset.value_or(0)});
}

std::optional<uint64_t> Binder::row_count(const std::optional<Syntax>& count) {
  constexpr uint64_t kMostRows = uint64_t{1} << 60;
  if (count && access_.database != nullptr && count->target != nullptr && count->target->is_integer())
    return row_count(count->arguments.at(0));  // Clients cast their parameters.
  std::vector<Expr> given = {count ? constant(*count) : Expr()};
  if (count && is_call_of(*count, kParameterCall)) {
    infer_parameter_types({.text = "limit", .arguments = {*count}}, &given);
    access_.database->needs_values = true;
    return std::nullopt;
  }
  const Expr& bound = given[0];
  if (bound == Expr()) return std::nullopt;
  uint64_t rows = 0;
  if (!bound.is_literal() || !absl::SimpleAtoi(bound.text, &rows))
    builder_.fail(count->begin, "expected a number of rows", "write a whole number, such as LIMIT 10");
  return std::min(rows, kMostRows);
}

Table Binder::renamed(Table table, const std::vector<Name>& columns) {
  if (columns.empty()) return table;
  table.columns = fixed_columns(table, columns[0].at);
  std::vector<Output> outputs;
  for (NamedColumn& column : table.columns) {
    if (outputs.size() < columns.size()) column.path = {columns[outputs.size()].text};
    column.value = builder_.define(column.value, &outputs, column.name());
  }
  if (columns.size() > outputs.size())
    builder_.fail(columns[outputs.size()].at, absl::StrCat("the table has only ", outputs.size(), " columns"), "");
  table.relation = builder_.project(table.relation, std::move(outputs));
  return table;
}

std::vector<NamedColumn> Binder::fixed_columns(const Table& table, uint32_t at) {
  std::vector<NamedColumn> columns = table.shown();
  if (columns.empty()) {
    builder_.fail(at, "the columns of this source are not known before it is read, so `*` cannot stand for them here",
                  "list the columns, or declare them with CREATE TABLE");
    columns.push_back({.path = {"error"}});
  }
  if (table.is_open()) warn("`*` stands for the columns of the first records; list any that only later records have");
  return columns;
}
}  // namespace rs::sql
