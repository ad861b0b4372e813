// PIVOT, UNPIVOT and SUMMARIZE.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "rows/expr/over.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"

namespace rs::sql {
namespace {
constexpr size_t kMostPivotColumns = 500;

Syntax syntax_at(uint32_t at, Syntax::Kind kind, std::string_view text, std::vector<Syntax> arguments = {}) {
  Syntax tree{
      .kind = kind, .text = std::string(text), .arguments = std::move(arguments), .begin = at, .end = at, .at = at};
  if (kind == Syntax::Kind::kLiteral) tree.type = rows::Type::kText;
  if (kind == Syntax::Kind::kColumn) tree.path = {{tree.text}};
  return tree;
}

Syntax both_conditions(Syntax a, Syntax b) {
  const uint32_t at = a.at;
  return syntax_at(at, Syntax::Kind::kAnd, "and", {std::move(a), std::move(b)});
}

// Makes each aggregate in the tree take only the rows that meet the condition.
Syntax with_filter(Syntax tree, const Syntax& condition) {
  if (!is_aggregate_call(tree)) {
    for (Syntax& argument : tree.arguments) argument = with_filter(std::move(argument), condition);
  } else if (tree.text == rows::kFilterCall) {
    tree.arguments[1] = both_conditions(condition, tree.arguments[1]);
  } else {
    tree = syntax_at(tree.at, Syntax::Kind::kCall, rows::kFilterCall, {tree, condition});
  }
  return tree;
}

bool is_mentioned(const NamedColumn& column, const Syntax& tree) {
  const auto names_it = [&](const JsonStep& step) { return same_name(step.name, column.name()); };
  const bool is_qualified = tree.path.size() > 1 && same_name(tree.path[0].name, column.table);
  return (!tree.path.empty() && names_it(tree.path[is_qualified ? 1 : 0])) ||
         std::ranges::any_of(tree.arguments, [&](const Syntax& argument) { return is_mentioned(column, argument); });
}

// Returns the value at a position, which counts from 0.
Expr nth_of(const Expr& position, std::vector<Expr> values, DataType type) {
  values.insert(values.begin(), call_expr("+", types::kBigint, {position, integer_expr(1)}));
  return call_expr("nth_argument", std::move(type), std::move(values));
}
}  // namespace

// Returns a condition for each value of the key, with the name of its column. Values that are not listed are found by
// a job of their own, and a hidden column of the block then has their text.
std::vector<SelectItem> Binder::pivot_conditions(const PivotKey& key, size_t number, Block* block) {
  using enum Syntax::Kind;
  const uint32_t at = key.value.begin;
  std::vector<SelectItem> conditions;
  for (const auto& listed : key.listed) {
    const Syntax value = listed.value.kind == kColumn ? syntax_at(at, kLiteral, listed.value.text) : listed.value;
    const Syntax differs = syntax_at(at, kCall, "is_distinct_from", {key.value, value});
    const std::string name = value.kind == kLiteral ? value.text : default_name(value, text_);
    conditions.push_back(
        {syntax_at(at, kCall, "not", {differs}), {listed.alias.text.empty() ? name : listed.alias.text, at}});
  }
  if (!conditions.empty()) return conditions;
  std::vector<Output> keys, texts;
  const Expr value = builder_.keys().group_key(expression(key.value, block));
  const RelationPtr input = block->table.relation;
  if (input->is_live || !input->outer.empty())
    builder_.fail(at,
                  input->is_live ? "on live input, PIVOT cannot find its columns by itself"
                                 : "here, PIVOT cannot find its columns by itself",
                  "list them: ON a IN ('x', 'y')");
  if (builder_.failed()) return {};
  const Expr distinct = builder_.define(value, &keys);
  RelationPtr rows = builder_.aggregate(builder_.filter(input, {is_not_null(value)}), std::move(keys), {}, at);
  rows = builder_.make(
      {.kind = Relation::Kind::kSort, .at = at, .inputs = {rows}, .order = {{builder_.keys().collated(distinct)}}});
  rows = builder_.make({.kind = Relation::Kind::kLimit, .at = at, .inputs = {rows}, .limit = kMostPivotColumns + 1});
  const Expr digits = builder_.define(
      call_expr("||", types::kText,
                {text_expr("x"), call_expr("hex", types::kText, {call_expr("cast_text", types::kText, {distinct})})}),
      &texts);
  const StatusOr<std::vector<std::string>> found = run_query_(
      {.relation = builder_.project(rows, std::move(texts)), .columns = {{"value", digits.column}}, .at = at});
  if (!found.ok()) builder_.fail(at, found.status());
  const std::string hidden = absl::StrCat("pivot key ", number);
  std::vector<Output> added;
  block->table.columns.push_back({"",
                                  {hidden},
                                  builder_.define(call_expr("cast_text", types::kText, {value}), &added),
                                  NamedColumn::Visibility::kMember});
  block->table.relation = builder_.extend(input, std::move(added));
  for (const std::string& text : found.value_or(std::vector<std::string>()))
    conditions.push_back({syntax_at(at, kCall, "=", {syntax_at(at, kColumn, hidden), syntax_at(at, kLiteral, text)}),
                          {text.empty() ? "''" : text, at}});
  return conditions;
}

// This is a SELECT with one filtered aggregate for each combination of values.
Table Binder::pivot(const TableReference& reference, Block* outer) {
  using enum Syntax::Kind;
  const Reshaping& pivot = *reference.reshaping;
  const uint32_t at = reference.name.at;
  if (!builder_.rules->has_column_types) fail_without_types(at, "PIVOT", &builder_);
  Block block{.outer = outer, .table = from(*reference.left, outer), .clause = "PIVOT"};
  Query grouping{.at = at, .select = {.group_by = pivot.group_by}};
  const std::vector<NamedColumn> columns = fixed_columns(block.table, at);
  for (const NamedColumn& column : columns) {
    const auto mentions = [&](const auto& each) { return is_mentioned(column, each.value); };
    if (pivot.group_by.empty() && std::ranges::none_of(pivot.keys, mentions) &&
        std::ranges::none_of(pivot.items, mentions))
      grouping.select.group_by.push_back(syntax_at(at, kColumn, column.name()));
  }
  for (const Syntax& key : grouping.select.group_by) grouping.select.items.push_back({key});
  std::vector<SelectItem> cells = pivot_conditions(pivot.keys.at(0), 0, &block);
  for (size_t i = 1; i < pivot.keys.size(); ++i) {
    const std::vector<SelectItem> values = pivot_conditions(pivot.keys[i], i, &block);
    for (const SelectItem& cell : std::exchange(cells, {}))
      for (size_t k = 0; k < values.size() && cells.size() <= kMostPivotColumns; ++k)
        cells.push_back(
            {both_conditions(cell.value, values[k].value), {cell.alias.text + "_" + values[k].alias.text, at}});
  }
  std::vector<SelectItem> aggregates = pivot.items;
  if (aggregates.empty()) aggregates.push_back({syntax_at(at, kCall, "count")});
  if (cells.size() * aggregates.size() > kMostPivotColumns)
    builder_.fail(at, absl::StrCat("PIVOT would make more than ", kMostPivotColumns, " columns"),
                  "list the values: ON a IN ('x', 'y'), or use GROUP BY");
  for (const SelectItem& item : aggregates)
    if (!contains_call(item.value, is_aggregate_call))
      builder_.fail(item.value.begin, "PIVOT needs an aggregate", "write USING first(x), or USING sum(x)");
  if (cells.empty() && grouping.select.items.empty())
    builder_.fail(at, "PIVOT has no columns, because its input has no values", "list them: ON a IN ('x', 'y')");
  if (builder_.failed()) return std::move(block.table);
  for (const SelectItem& cell : cells) {
    for (const SelectItem& item : aggregates) {
      const std::string suffix = !item.alias.text.empty() ? item.alias.text
                                 : aggregates.size() > 1  ? default_name(item.value, text_)
                                                          : "";
      grouping.select.items.push_back(
          {with_filter(item.value, cell.value), {cell.alias.text + (suffix.empty() ? "" : "_") + suffix, at}});
    }
  }
  const std::string name = columns[0].table.empty() ? "pivot" : columns[0].table;
  grouping.select.from = std::make_shared<const TableReference>(TableReference{.name = {name, at}});
  definitions_.push_back({name, std::move(block.table)});
  Table result = select(grouping, outer);
  definitions_.pop_back();
  return result;
}

Table Binder::unpivot(const TableReference& reference, Block* outer) {
  const Reshaping& unpivot = *reference.reshaping;
  const uint32_t at = reference.name.at;
  Block block{.outer = outer, .table = from(*reference.left, outer), .clause = "UNPIVOT"};
  std::vector<NamedColumn> kept = fixed_columns(block.table, at);
  std::vector<Expr> names, values;
  for (SelectItem listed : unpivot.items) {
    if (listed.value.kind == Syntax::Kind::kStar) {
      listed.value = syntax_at(at, Syntax::Kind::kCall, kColumnsCall, {listed.value});
      for (const Name& name : listed.excluded)
        listed.value.arguments.push_back(syntax_at(name.at, Syntax::Kind::kLiteral, name.text));
    }
    for (SelectItem& item : expanded_item(listed, block.table)) {
      if (item.value.type == rows::Type::kText)
        item.value = syntax_at(item.value.at, Syntax::Kind::kColumn, item.value.text);
      const std::vector<const Syntax*> used = rows::columns_in(item.value);
      names.push_back(text_expr(!item.alias.text.empty() ? item.alias.text
                                                         : default_name(used.empty() ? item.value : *used[0], text_)));
      values.push_back(builder_.keys().missing_as_null(expression(item.value, &block)));
      std::erase_if(kept, [&](const NamedColumn& column) { return is_mentioned(column, item.value); });
    }
  }
  if (builder_.failed()) return std::move(block.table);
  std::vector<Expr*> all;
  for (Expr& value : values) all.push_back(&value);
  const DataType type = unify(all, &builder_);
  RelationPtr rows = block.table.relation;
  const Expr position = builder_.unnest(&rows, numbers_below(std::ssize(values)), types::kBigint, at);
  kept.push_back({"", {unpivot.name_column}, nth_of(position, std::move(names), types::kText)});
  kept.push_back({"", {unpivot.value_column}, nth_of(position, std::move(values), type)});
  std::vector<Output> outputs;
  for (NamedColumn& column : kept) column.value = builder_.define(column.value, &outputs, column.name());
  rows = builder_.project(rows, std::move(outputs));
  return {unpivot.keeps_nulls ? rows : builder_.filter(rows, {is_not_null(kept.back().value)}), std::move(kept)};
}

// Each cell becomes a row, so the number of aggregates does not grow with that of the columns.
Table Binder::summary(const Query& query) {
  const uint32_t at = query.at;
  if (!builder_.rules->has_column_types) fail_without_types(at, "SUMMARIZE", &builder_);
  const Table input = this->query(query, nullptr);
  std::vector<Expr> names, type_names, values, numbers;
  for (const NamedColumn& column : fixed_columns(input, at)) {
    const Expr value = builder_.keys().missing_as_null(column.value);
    names.push_back(text_expr(column.name()));
    type_names.push_back(text_expr(sql_type_name(value.type)));
    values.push_back(builder_.keys().comparable(value));
    numbers.push_back(value.type.is_number() ? call_expr("try_cast_float", types::kDouble, {value}) : Expr());
  }
  const Expr positions = numbers_below(std::ssize(names));
  RelationPtr cells = input.relation, listed = builder_.range(1);
  const Expr position = builder_.unnest(&cells, positions, types::kBigint, at),
             place = builder_.unnest(&listed, positions, types::kBigint, at);
  const Expr value = nth_of(position, std::move(values), types::kAny),
             number = nth_of(position, std::move(numbers), types::kDouble);
  std::vector<Call> calls;
  const auto result = [&](const char* function, std::vector<Expr> arguments, const DataType& type) {
    return add_call({.function = function, .arguments = std::move(arguments)}, type, &calls);
  };
  const auto text = [](Expr each) { return call_expr("cast_text", types::kText, {std::move(each)}); };
  const auto or_zero = [](Expr count) {
    return call_expr("coalesce", types::kBigint, {std::move(count), integer_expr(0)});
  };
  const auto quartile = [&](const char* fraction) {
    return text(result("approx_quantile", {number, literal_expr(DataType::decimal(3, 2), fraction)}, types::kDouble));
  };
  const Expr rows = result("count", {}, types::kBigint),
             nulls = call_expr("-", types::kBigint, {rows, result("count", {value}, types::kBigint)});
  const Expr percent =
      call_expr("/", types::kDouble, {call_expr("*", types::kBigint, {nulls, integer_expr(100)}), rows});
  std::vector<NamedColumn> columns = {
      {"", {"column_name"}, nth_of(place, std::move(names), types::kText)},
      {"", {"column_type"}, nth_of(place, std::move(type_names), types::kText)},
      {"", {"min"}, text(result("min", {value}, types::kAny))},
      {"", {"max"}, text(result("max", {value}, types::kAny))},
      {"", {"approx_unique"}, or_zero(result("approx_distinct", {builder_.keys().group_key(value)}, types::kBigint))},
      {"", {"avg"}, text(result("avg", {number}, types::kDouble))},
      {"", {"std"}, text(result("stddev", {number}, types::kDouble))},
      {"", {"q25"}, quartile("0.25")},
      {"", {"q50"}, quartile("0.5")},
      {"", {"q75"}, quartile("0.75")},
      {"", {"count"}, or_zero(rows)},
      {"", {"null_percentage"}, cast_to_type(percent, DataType::decimal(9, 2), at, &builder_)}};
  std::vector<Output> keys, outputs;
  const Expr key = builder_.define(position, &keys);
  RelationPtr joined =
      builder_.join(JoinKind::kLeft, listed, builder_.aggregate(cells, std::move(keys), std::move(calls), at),
                    {test_expr("=", {place, key})}, at);
  joined = builder_.make({.kind = Relation::Kind::kSort, .at = at, .inputs = {joined}, .order = {{place}}});
  for (NamedColumn& column : columns) column.value = builder_.define(column.value, &outputs, column.name());
  return {builder_.project(joined, std::move(outputs)), std::move(columns)};
}
}  // namespace rs::sql
