// Subqueries in expressions. Each becomes a join with the rows of its block.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sql/algebra/comparisons.h"
#include "sql/algebra/decorrelate.h"
#include "sql/algebra/keys.h"
#include "sql/bind/binder.h"
#include "sql/postgres/differences.h"

namespace rs::sql {
namespace {
bool calls_function(const Syntax& tree, std::string_view name, size_t arguments) {
  return is_call_of(tree, name) && tree.arguments.size() == arguments;
}

std::vector<Expr> values_of(const Table& table) {
  std::vector<Expr> values;
  for (const NamedColumn& column : table.columns) values.push_back(column.value);
  return values;
}

// Whether there is a row does not depend on the select list or on the order.
RelationPtr without_presentation(RelationPtr rows) {
  while (rows->kind == Relation::Kind::kProject || rows->kind == Relation::Kind::kSort) rows = rows->input();
  return rows;
}

Expr is_positive(Expr count) { return test_expr(">", {std::move(count), integer_expr(0)}); }

// Compares each wanted value with its column. Returns nothing unless the operands of each comparison are alike,
// and unless those that a condition or an earlier column could keep from some rows are safe.
std::vector<Expr> column_comparisons(const std::string& sign, const std::vector<Expr>& wanted, const Table& rows,
                                     uint32_t at, PlanBuilder* builder) {
  if (!derives_keys(*builder) || !has_safe_outputs(*rows.relation)) return {};
  const bool is_guarded = wanted.size() > 1 || !rows.relation->outer.empty();
  std::vector<Expr> tests;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const Expr& test = tests.emplace_back(written_call(sign, {wanted[i], rows.columns[i].value}, at, builder));
    if (builder->failed() || !test.is_call(sign) || !are_alike(test.arguments[0], test.arguments[1])) return {};
    if (is_guarded && !std::ranges::all_of(test.arguments, is_safe_operand)) return {};
  }
  return tests;
}
}  // namespace

// `columns` is the number that the subquery must have, or 0 if its columns do not matter.
Table Binder::subquery(const Syntax& tree, Block* block, size_t columns) {
  size_t index = 0;
  RS_CHECK(absl::SimpleAtoi(tree.arguments.at(0).text, &index), "the parser has numbered the subquery");
  if (block->table.relation == nullptr)
    builder_.fail(tree.at, absl::StrCat("a subquery is not supported in ", block->clause, " here"),
                  "move it into a WITH query");
  if (!variables_.empty())
    builder_.fail(tree.at, "a subquery is not supported in a lambda", "compute it as a column first");
  const size_t depth = std::exchange(depth_, 0);
  Table rows = query(*script_.subqueries.at(index), block);
  depth_ = depth;
  if (columns == 0) return {builder_.project(without_presentation(rows.relation), {})};
  rows.columns = fixed_columns(rows, tree.at);
  if (rows.columns.size() != columns)
    builder_.fail(tree.at, absl::StrCat("the subquery has ", rows.columns.size(), " columns instead of ", columns), "");
  return rows;
}

// A subquery that looks further out is computed for pairs of this block's rows and the enclosing query's. The
// conditions between those two must therefore come first.
void Binder::filter_before(const Relation& subquery, Block* block) {
  if (derives_keys(builder_) && !std::ranges::includes(columns_of(*block->table.relation), subquery.outer))
    block->table.relation = builder_.filter(block->table.relation, std::exchange(block->correlated, {}));
}

// A term of WHERE that only asks whether a subquery has a matching row is a semi join, or an anti join.
bool Binder::join_semi(const Syntax& condition, Block* block) {
  const bool is_negated = calls_function(condition, "not", 1);
  const Syntax& test = is_negated ? condition.arguments[0] : condition;
  const bool is_exists = calls_function(test, "exists", 1);
  if ((!is_exists && (is_negated || !calls_function(test, "in", 2))) ||
      !calls_function(test.arguments.back(), kSubqueryCall, 1))
    return false;
  const std::vector<Expr> wanted = is_exists ? std::vector<Expr>() : row_of(test.arguments[0], block);
  const Table rows = subquery(test.arguments.back(), block, wanted.size());
  if (builder_.failed()) return true;
  filter_before(*rows.relation, block);
  const Decorrelated all = decorrelate_for_semi_join(block->table.relation, rows.relation, test.at, &builder_);
  std::vector<Expr> conditions = conjuncts_of(comparison("=", wanted, values_of(rows), test.at));
  for (Expr& correlated : all.conditions()) conditions.push_back(std::move(correlated));
  block->table.relation = builder_.join(is_negated ? JoinKind::kAnti : JoinKind::kSemi, block->table.relation,
                                        all.relation, std::move(conditions), test.at);
  return true;
}

// Gives each row of the block these aggregates of its `rows`, and returns their values.
std::vector<Expr> Binder::attach_calls(const RelationPtr& rows, std::vector<Call> calls, uint32_t at, Block* block) {
  std::vector<Expr> results;
  for (Call& call : calls) {
    results.push_back(builder_.new_column(call.function, aggregate_type(call, at, &builder_)));
    call.id = results.back().column;
  }
  if (builder_.failed()) return results;
  Substitution values;
  const RelationPtr aggregate = builder_.aggregate(rows, {}, std::move(calls), at);
  filter_before(*aggregate, block);
  block->table.relation = attach_aggregate(block->table.relation, aggregate, &values, &builder_);
  for (Expr& result : results) result = substituted(result, values);
  return results;
}

Expr Binder::scalar_subquery(const Syntax& tree, Block* block) {
  const Table rows = subquery(tree, block, 1);
  if (builder_.failed()) return {};
  const Relation& top = *rows.relation;
  const bool is_aggregate = top.kind == Relation::Kind::kProject && top.input()->kind == Relation::Kind::kAggregate;
  if (is_aggregate && top.input()->outputs.empty()) {
    // The calls get new columns, because the same aggregate may belong to a view that is used again.
    const std::vector<Expr> results = attach_calls(top.input()->input(), top.input()->calls, tree.at, block);
    Substitution values;
    for (size_t i = 0; i < results.size(); ++i) values[top.input()->calls[i].id] = results[i];
    return substituted(substituted(rows.columns[0].value, definitions_of(top.outputs)), values);
  }
  const Expr& only = rows.columns[0].value;
  const std::vector<Expr> results = attach_calls(
      rows.relation, {{.function = "arg_max", .arguments = {only, integer_expr(1)}}, {.function = "count"}}, tree.at,
      block);
  const Expr problem = text_expr("rows came from a subquery that may give only one");
  return call_expr("limited", only.type, {results[0], results[1], integer_expr(1), problem});
}

Expr Binder::exists(const Syntax& tree, Block* block) {
  return is_positive(attach_calls(subquery(tree, block, 0).relation, {{.function = "count"}}, tree.at, block)[0]);
}

// `x > ANY (...)` is true if a comparison is true, else null if one is null, else false. ALL is its dual.
Expr Binder::quantified(const std::string& sign, const Syntax& left, const Syntax& rows, bool for_all, Block* block) {
  const std::vector<Expr> wanted = row_of(left, block);
  const Table table = subquery(rows, block, wanted.size());
  if (builder_.failed()) return {};
  constexpr size_t kMostMemberColumns = 4;  // Each doubles the work.
  const bool seeks_equal = sign == (for_all ? "!=" : "="), seeks_unequal = sign == (for_all ? "=" : "!=");
  const bool has_shortcut =
      seeks_equal ? wanted.size() > 1 && wanted.size() <= kMostMemberColumns : wanted.size() == 1 || seeks_unequal;
  std::vector<Expr> tests;
  if (has_shortcut) tests = column_comparisons(seeks_equal ? "=" : sign, wanted, table, rows.at, &builder_);
  Expr any;
  if (seeks_equal && wanted.size() == 1) {
    any = membership(wanted[0], table, rows.at, block);
  } else if (seeks_equal && !tests.empty()) {
    any = row_membership(tests, table.relation, rows.at, block);
  } else if (!tests.empty()) {
    for (Expr& test : tests) test = holds_for_extremes(test, for_all, table.relation, rows.at, block);
    any = any_of(std::move(tests));
  } else {
    Expr test = comparison(sign, wanted, values_of(table), rows.at);
    if (for_all) test = test_expr("not", {std::move(test)});
    const std::vector<Expr> counts =
        attach_calls(table.relation,
                     {{.function = "count_if", .arguments = {test}},
                      {.function = "count_if", .arguments = {test_expr("is_null", {test})}}},
                     rows.at, block);
    any = test_expr("case",
                    {is_positive(counts[0]), boolean_expr(true), is_positive(counts[1]), {}, boolean_expr(false)});
  }
  return for_all ? test_expr("not", {std::move(any)}) : std::move(any);
}

// The matches are counted by a hash join, so that the work does not grow with the product of the two sizes.
Expr Binder::membership(const Expr& wanted, const Table& rows, uint32_t at, Block* block) {
  const Expr& listed = rows.columns[0].value;
  const RelationPtr equal = builder_.filter(rows.relation, {written_call("=", {wanted, listed}, at, &builder_)});
  const Expr matches = attach_calls(equal, {{.function = "count"}}, at, block)[0];
  const std::vector<Expr> counts = attach_calls(
      rows.relation, {{.function = "count"}, {.function = "count", .arguments = {builder_.keys().key_or_null(listed)}}},
      at, block);
  const Expr is_unknown =
      any_of({test_expr("is_null", {builder_.keys().key_or_null(wanted)}), test_expr("<", {counts[1], counts[0]})});
  return test_expr("case", {is_positive(matches),
                            boolean_expr(true),
                            all_of({is_positive(counts[0]), is_unknown}),
                            {},
                            boolean_expr(false)});
}

// Two rows may be equal if each pair of values is equal or has a null. There is one hash join for each set of columns
// in which a row of the subquery is null. In each other column, that row is repeated with null in place of its value,
// so that it also meets a null of the wanted row.
Expr Binder::row_membership(const std::vector<Expr>& equalities, const RelationPtr& rows, uint32_t at, Block* block) {
  std::vector<Expr> found;
  for (size_t nulls = 0; nulls < size_t{1} << equalities.size() && !builder_.failed(); ++nulls) {
    RelationPtr candidates = rows;
    std::vector<Expr> conditions;
    for (size_t i = 0; i < equalities.size(); ++i) {
      const Expr &wanted = equalities[i].arguments[0], &listed = equalities[i].arguments[1];
      if ((nulls >> i & 1) != 0) {
        conditions.push_back(test_expr("is_null", {listed}));
        continue;
      }
      const Expr has_value = builder_.unnest(&candidates, both_booleans(), types::kBoolean, at);
      conditions.push_back(
          test_expr("=", {null_safe_key(wanted, builder_), null_safe_key(listed, builder_, has_value)}));
    }
    candidates = builder_.filter(candidates, std::move(conditions));
    found.push_back(is_positive(attach_calls(candidates, {{.function = "count"}}, at, block)[0]));
  }
  std::vector<Expr> is_equal = {found.at(0)};
  for (const Expr& equality : equalities) is_equal.push_back(is_not_null(equality.arguments[0]));
  return test_expr(
      "case", {all_of(std::move(is_equal)), boolean_expr(true), any_of(std::move(found)), {}, boolean_expr(false)});
}

// Tests whether an inequality holds for any row of the subquery, which the least and the greatest value decide.
Expr Binder::holds_for_extremes(const Expr& test, bool is_negated, const RelationPtr& rows, uint32_t at, Block* block) {
  const Expr& listed = test.arguments[1];
  const std::vector<Expr> results = attach_calls(rows,
                                                 {{.function = "min", .arguments = {listed}},
                                                  {.function = "max", .arguments = {listed}},
                                                  {.function = "count", .arguments = {listed}},
                                                  {.function = "count"}},
                                                 at, block);
  std::vector<Expr> tests = {test, test};
  for (size_t i = 0; i < tests.size(); ++i) {
    tests[i].arguments[1] = collated_like(listed, results[i]);
    if (is_negated) tests[i] = test_expr("not", {tests[i]});
  }
  tests.push_back(all_of({test_expr("<", {results[2], results[3]}), Expr()}));  // A null leaves the answer open.
  return all_of({is_positive(results[3]), any_of(std::move(tests))});
}
}  // namespace rs::sql
