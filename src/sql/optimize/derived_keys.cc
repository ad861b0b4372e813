#include "sql/optimize/derived_keys.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "sql/algebra/comparisons.h"
#include "sql/algebra/estimates.h"

namespace rs::sql {
namespace {
// The two tables whose columns a condition uses.
struct LinkedTables {
  std::array<size_t, 2> places = {};
  std::array<ColumnSet, 2> columns = {};
  bool is_guarded = false;  // Another condition may keep rows from it, on which it would fail.

  std::optional<size_t> side_of(const Expr& value) const {
    for (const size_t side : {0, 1})
      if (uses_any(value, columns[side]) && uses_only(value, columns[side])) return side;
    return std::nullopt;
  }
  bool separates(const Expr& a, const Expr& b) const { return side_of(a) && side_of(b) && side_of(a) != side_of(b); }
};

std::optional<LinkedTables> tables_linked_by(const Expr& condition, const std::vector<Expr>& conditions,
                                             const std::vector<RelationPtr>& tables) {
  LinkedTables link;
  ColumnSet both;
  size_t count = 0;
  for (size_t place = 0; place < tables.size(); ++place) {
    ColumnSet columns = columns_of(*tables[place]);
    if (!uses_any(condition, columns)) continue;
    if (count == 2) return std::nullopt;
    both.insert(columns.begin(), columns.end());
    link.places[count] = place;
    link.columns[count++] = std::move(columns);
  }
  if (count < 2 || uses_now(condition)) return std::nullopt;
  link.is_guarded =
      std::ranges::any_of(conditions, [&](const Expr& other) { return &other != &condition && uses_any(other, both); });
  return link;
}

// Returns the comparison within `a IS NOT DISTINCT FROM b` or `a = b OR (a IS NULL AND b IS NULL)`, or else null.
const Expr* null_safe_comparison(const Expr& condition) {
  const std::vector<Expr>& terms = condition.arguments;
  if (condition.is_call("not")) return terms[0].is_call("is_distinct_from") ? terms.data() : nullptr;
  if (!condition.is_call("or") || terms.size() != 2) return nullptr;
  const size_t place = terms[0].is_call("=") ? 0 : 1;
  if (!terms[place].is_call("=")) return nullptr;
  std::vector<Expr> null_tests;
  for (const Expr& operand : terms[place].arguments)
    null_tests.push_back(test_expr("is_null", {without_collation(operand)}));
  return std::ranges::is_permutation(null_tests, conjuncts_of(terms[1 - place])) ? &terms[place] : nullptr;
}

std::optional<Expr> null_safe_equality(const Expr& comparison, const LinkedTables& link, const PlanBuilder& builder) {
  const Expr &a = comparison.arguments[0], &b = comparison.arguments[1];
  if (!link.separates(a, b) || !are_alike(a, b)) return std::nullopt;
  if (link.is_guarded && !std::ranges::all_of(comparison.arguments, is_safe_operand)) return std::nullopt;
  return test_expr("=", {null_safe_key(a, builder), null_safe_key(b, builder)});
}

struct Summand {
  Expr value;
  bool is_negative = false;
};

// Sums of such numbers stay far below the 38 digits beyond which they would be rounded.
bool is_short_exact_number(const DataType& type) {
  constexpr int kMostDigits = 20, kMostPlaces = 9;
  if (type.kind != TypeKind::kDecimal) return type.is_integer() && type.kind != TypeKind::kInt128;
  return !type.is_numeric() && type.precision <= kMostDigits && type.scale <= kMostPlaces;
}

bool is_difference_of_dates(const Expr& value) {
  return value.is_call("date_diff") && value.arguments.size() == 3 && value.arguments[0] == text_expr("day") &&
         value.arguments[1].has_type(TypeKind::kDate) && value.arguments[2].has_type(TypeKind::kDate);
}

// Splits a value into summands of which none uses both tables. Returns false if there are no such exact numbers.
bool add_summands(const Expr& value, bool is_negative, const LinkedTables& link, std::vector<Summand>* all) {
  if (uses_only(value, {}) || link.side_of(value)) {
    all->push_back({value, is_negative});
    return is_short_exact_number(value.type) && (!link.is_guarded || cannot_fail(value));
  }
  if (is_difference_of_dates(value)) {
    const auto add_days = [&](const Expr& date, bool subtracts) {
      const Expr origin = call_expr("cast_date", types::kDate, {text_expr("1970-01-01")});
      return (uses_only(date, {}) || link.side_of(date)) &&
             add_summands(call_expr("date_diff", types::kBigint, {value.arguments[0], origin, date}), subtracts, link,
                          all);
    };
    return add_days(value.arguments[2], is_negative) && add_days(value.arguments[1], !is_negative);
  }
  return (value.is_call("+") || value.is_call("-")) && add_summands(value.arguments[0], is_negative, link, all) &&
         add_summands(value.arguments[1], is_negative != value.is_call("-"), link, all);
}

// A value of a sampled type always takes part in a sum, which refuses it unless it is a number.
Expr sum_of(const std::vector<Summand>& summands) {
  std::optional<Expr> sum;
  for (const auto& [value, is_negative] : summands)
    sum = !sum && !is_negative && value.type.is_final()
              ? value
              : call_expr(is_negative ? "-" : "+", types::kNumeric, {sum.value_or(integer_expr(0)), value});
  return sum.value_or(integer_expr(0));
}

// Moves the summands of one table to the left of an equation, and all others to the right.
std::optional<Expr> solved_equation(const Expr& equation, const LinkedTables& link) {
  std::vector<Summand> all;
  if (link.separates(equation.arguments[0], equation.arguments[1]) ||
      !add_summands(equation.arguments[0], false, link, &all) || !add_summands(equation.arguments[1], true, link, &all))
    return std::nullopt;
  const auto first = std::ranges::find_if(all, [](const Summand& each) { return !uses_only(each.value, {}); });
  std::vector<Summand> left, right;
  for (const auto& [value, is_negative] : all) {
    const bool stays = link.side_of(value) == link.side_of(first->value);
    (stays ? left : right).push_back({value, (is_negative != first->is_negative) == stays});
  }
  return test_expr("=", {sum_of(left), sum_of(right)});
}

// A condition that is true exactly if `wanted` equals an element of `list`.
struct ListSearch {
  Expr wanted, list;
  bool is_safe = false;  // Neither can fail.
};

std::optional<ListSearch> search_of_values(const Expr& test, const PlanBuilder& builder) {
  const Expr& wanted = test.arguments[0];
  std::vector<Expr> values;
  for (size_t i = 1; i < test.arguments.size(); ++i) {
    if (!are_alike(wanted, test.arguments[i])) return std::nullopt;
    // A distant date and its midnight would be two elements, and so give a pair twice.
    if (is_dated(wanted.type) && !test.arguments[i].has_type(test.arguments[1].type.kind)) return std::nullopt;
    values.push_back(builder.keys().missing_as_null(without_collation(test.arguments[i])));
  }
  return ListSearch{wanted, call_expr("list_value", types::kAny, std::move(values)),
                    std::ranges::all_of(test.arguments, is_safe_operand)};
}

// The binder surrounds the search with tests that only tell false from null.
std::optional<ListSearch> search_of(const Expr& test, const PlanBuilder& builder) {
  const std::vector<Expr>& parts = test.arguments;
  if (test.is_call("in")) return search_of_values(test, builder);
  if (test.is_call("or") && parts.size() == 2 && std::ranges::count(conjuncts_of(parts[1]), Expr()) > 0)
    return search_of(parts[0], builder);
  if (test.is_call("case") && parts.size() == 3 && parts[1] == boolean_expr(false)) {
    std::optional<ListSearch> search = search_of(parts[2], builder);
    const bool skips_empty_list =
        search && parts[0] == test_expr("=", {call_expr("length", types::kBigint, {search->list}), integer_expr(0)});
    return skips_empty_list ? search : std::nullopt;
  }
  const bool has_texts = test.is_call("list_contains_text");
  if (!has_texts && !test.is_call("list_contains") && !test.is_call("array_contains")) return std::nullopt;
  const Expr &list = parts[0], &wanted = parts[1];
  if (!list.has_type(TypeKind::kList) || (!has_texts && !are_alike(wanted, column_expr(0, list.type.children.at(0)))))
    return std::nullopt;
  const bool is_built = list.is_call("list_value") || list.is_call("string_split");
  const bool is_safe = is_built ? std::ranges::all_of(list.arguments, is_safe_operand) : cannot_fail(list);
  return ListSearch{has_texts ? call_expr("collate", wanted.type, {wanted, text_expr("bytes")}) : wanted, list,
                    is_safe && is_safe_operand(wanted)};
}

// True if the statistics promise so few pairs that testing each costs no more than unnesting the lists.
bool has_few_pairs(const Relation& lists, const Relation& other, const std::vector<Expr>& conditions,
                   const PlanBuilder& builder) {
  constexpr double kMostPairsPerRow = 32;
  const JoinConditions split = split_conditions(conditions, columns_of(lists), columns_of(other));
  const std::optional<double> share = selectivity_of_keys(split, lists.rows, other.rows, builder);
  return other.rows < 2 || (share && lists.rows * other.rows * *share <= kMostPairsPerRow * (lists.rows + other.rows));
}
}  // namespace

// An equation stays beside its solution, because a value of a sampled type may turn out to be a float.
void derive_equalities(const std::vector<RelationPtr>& tables, std::vector<Expr>* conditions, PlanBuilder* builder) {
  if (!derives_keys(*builder)) return;
  std::vector<Expr> solutions;
  for (Expr& condition : *conditions) {
    const Expr* const comparison = null_safe_comparison(condition);
    if (comparison == nullptr && !condition.is_call("=")) continue;
    const std::optional<LinkedTables> link = tables_linked_by(condition, *conditions, tables);
    if (!link) continue;
    if (comparison != nullptr)
      condition = null_safe_equality(*comparison, *link, *builder).value_or(condition);
    else if (std::optional<Expr> solution = solved_equation(condition, *link))
      solutions.push_back(*std::move(solution));
  }
  for (Expr& solution : solutions)
    if (std::ranges::count(*conditions, solution) == 0) conditions->push_back(std::move(solution));
}

// A live result would lose its unique key.
void unnest_searched_lists(std::vector<RelationPtr>* tables, std::vector<Expr>* conditions, PlanBuilder* builder) {
  const auto is_finite = [builder](const RelationPtr& table) { return builder->may_wait_for_right(*table); };
  if (!derives_keys(*builder) || !std::ranges::all_of(*tables, is_finite)) return;
  for (Expr& condition : *conditions) {
    const std::optional<ListSearch> search = search_of(condition, *builder);
    const std::optional<LinkedTables> link = search ? tables_linked_by(condition, *conditions, *tables) : std::nullopt;
    if (!search || !link || !link->separates(search->wanted, search->list) || (link->is_guarded && !search->is_safe))
      continue;
    const size_t side = link->side_of(search->list).value_or(0);
    RelationPtr& table = (*tables)[link->places[side]];
    if (has_few_pairs(*table, *(*tables)[link->places[1 - side]], *conditions, *builder)) continue;
    const Expr& wanted = search->wanted;
    const Expr elements = wrapped("list_distinct", collated_like(wanted, search->list));
    const bool respells_nan = wanted.type.is_floating() && wanted.type.is_final();  // A list has it as NaN.
    const DataType type = wanted.is_call("collate") ? types::kText : respells_nan ? types::kDouble : types::kAny;
    Expr element = builder->unnest(&table, elements, type, table->at);
    if (is_dated(wanted.type)) element = wrapped("distant_time", std::move(element));  // A list has it as a text.
    condition = test_expr("=", {wanted, collated_like(wanted, std::move(element))});
  }
}

RelationPtr join_with_extremes(const Relation& join, const JoinConditions& split, PlanBuilder* builder) {
  constexpr std::string_view kSigns[] = {"<", "<=", ">", ">=", "!="};
  if (!derives_keys(*builder) || !builder->may_wait_for_right(join) || join.join < JoinKind::kSemi ||
      split.others.size() != 1)
    return nullptr;
  const Expr& test = split.others[0];
  const LinkedTables link{.columns = {columns_of(*join.inputs[0]), columns_of(*join.inputs[1])}};
  if (std::ranges::none_of(kSigns, [&test](std::string_view sign) { return test.is_call(sign); }) ||
      !link.separates(test.arguments[0], test.arguments[1]) || !are_alike(test.arguments[0], test.arguments[1]))
    return nullptr;
  const size_t place = link.side_of(test.arguments[0]) == 1 ? 0 : 1;
  const Expr& operand = test.arguments[place];
  if (!split.keys.empty() && !is_safe_operand(operand)) return nullptr;
  std::vector<Output> keys;
  std::vector<Call> calls;
  std::vector<Expr> conditions, tests;
  for (const auto& [of_left, of_right] : split.keys)
    conditions.push_back(test_expr("=", {of_left, builder->define_match_key(of_right, &keys)}));
  for (const char* function : {"min", "max"}) {
    const Expr extreme = builder->new_column(function, operand.type);
    calls.push_back({.id = extreme.column, .function = function, .arguments = {operand}});
    tests.emplace_back(test).arguments[place] = collated_like(operand, extreme);
  }
  conditions.push_back(any_of(std::move(tests)));
  const RelationPtr extremes = builder->aggregate(join.inputs[1], std::move(keys), std::move(calls), join.at);
  return builder->join(join.join, join.inputs[0], extremes, std::move(conditions), join.at);
}
}  // namespace rs::sql
