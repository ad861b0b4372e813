#include "sql/algebra/estimates.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "base/rules.h"
#include "rows/value/reading.h"

namespace rs::sql {
namespace {
const ColumnFacts* source_column(const Expr& value, const PlanBuilder& builder) {
  const std::optional<ColumnId> id = underlying_column(value);
  return id ? &builder.source_facts(*id) : nullptr;
}

double distinct_values_of(const Expr& value, const PlanBuilder& builder) {
  const ColumnFacts* const column = source_column(value, builder);
  return column != nullptr ? column->statistics.distinct_values : 0;
}

// The part of a column's range that comparisons with constants leave, from 0 to 1.
struct RangeShare {
  double from = 0, to = 1;
};

// Returns false unless the condition compares a column that has a range with a constant.
bool narrow_range(const Expr& condition, const PlanBuilder& builder, std::map<const ColumnFacts*, RangeShare>* shares) {
  const bool is_less = condition.is_call("<") || condition.is_call("<=");
  if (!is_less && !condition.is_call(">") && !condition.is_call(">=")) return false;
  const size_t side = uses_only(condition.arguments[1], {}) ? 0 : 1;
  const ColumnFacts* const column = source_column(condition.arguments[side], builder);
  if (column == nullptr || !column->statistics.range || !uses_only(condition.arguments[1 - side], {})) return false;
  const std::optional<double> constant = constant_magnitude(condition.arguments[1 - side]);
  if (!constant) return false;
  // Each distinct value takes an equal step of the range.
  const auto [least, greatest] = column->statistics.range.value_or(ColumnStatistics::Range());
  const double values = column->statistics.distinct_values, step = values > 0 ? 1 / values : 0;
  const bool is_upper = is_less == (side == 0), is_strict = condition.text.size() == 1;
  const double place = greatest > least ? (*constant - least) / (greatest - least) : 0;
  const double share = *constant < least      ? 0
                       : *constant > greatest ? 1
                                              : place * (1 - step) + (is_upper != is_strict ? step : 0);
  RangeShare& kept = (*shares)[column];
  if (is_upper)
    kept.to = std::min(kept.to, share);
  else
    kept.from = std::max(kept.from, share);
  return true;
}

double selectivity_of_test(const Expr& condition, const PlanBuilder& builder) {
  if (condition.is_call("or")) {
    double others = 1;
    for (const Expr& term : condition.arguments) others *= 1 - selectivity_of(term, builder);
    return 1 - others;
  }
  const bool is_negated = condition.is_call("not");
  if (const Expr& test = is_negated ? condition.arguments[0] : condition; test.is_call("is_null")) {
    const ColumnFacts* const column = source_column(test.arguments[0], builder);
    const double share = column != nullptr ? column->statistics.null_share.value_or(0.1) : 0.1;
    // In a column without nulls, such a test finds the rows that an outer join has not matched.
    return is_negated ? 1 - share : share > 0 ? share : 0.5;
  }
  if (is_negated) return 1 - selectivity_of(condition.arguments[0], builder);
  const auto count = static_cast<double>(condition.arguments.size());
  if (condition.is_call("in")) {
    const double values = distinct_values_of(condition.arguments[0], builder);
    return values > 0 ? std::min(1.0, (count - 1) / values) : std::min(0.5, 0.05 * count);
  }
  if (condition.is_call("=") || condition.is_call("!=")) {
    const double values = std::max(distinct_values_of(condition.arguments[0], builder),
                                   distinct_values_of(condition.arguments[1], builder));
    if (values == 0) return condition.is_call("=") ? 0.1 : 0.9;
    return condition.is_call("=") ? 1 / values : 1 - 1 / std::max(values, 2.0);
  }
  return condition.is_literal() ? 1 : condition.is_call("like") ? 0.1 : 0.4;
}

double selectivity_of_conjuncts(const std::vector<Expr>& conjuncts, const PlanBuilder& builder) {
  std::map<const ColumnFacts*, RangeShare> shares;
  double fraction = 1;
  std::set<Expr> seen;
  for (const Expr& condition : conjuncts) {
    if (builder.rules->uses_statistics && !seen.insert(condition).second) continue;
    if (condition.is_call("and"))
      fraction *= selectivity_of(condition, builder);
    else if (!narrow_range(condition, builder, &shares))
      fraction *= selectivity_of_test(condition, builder);
  }
  for (const auto& [column, kept] : shares) fraction *= std::max(kept.to - kept.from, 0.0001);
  return fraction;
}

// Without statistics, a join is assumed to follow a foreign key, so each row of the larger table has one match before
// filters.
double joined_rows(const Relation& join, const PlanBuilder& builder) {
  const Relation &left = *join.inputs[0], &right = *join.inputs[1];
  if (join.join == JoinKind::kAnti) return left.rows * 0.5;
  const JoinConditions split = split_conditions(join.conditions, columns_of(left), columns_of(right));
  const double pairs = left.rows * right.rows * selectivity_of(all_of(split.others), builder);
  const std::optional<double> matching = selectivity_of_keys(split, left.rows, right.rows, builder);
  if (join.join == JoinKind::kLeft) return std::max(left.rows, pairs * matching.value_or(0));
  if (join.join == JoinKind::kSemi) return matching ? std::min(left.rows, pairs * *matching) : left.rows * 0.1;
  if (matching) return pairs * *matching;
  return split.keys.empty() ? pairs : pairs / std::min(left.table_rows, right.table_rows);
}

double groups_of(const Relation& aggregate, const PlanBuilder& builder) {
  double groups = 1;
  for (const Output& key : aggregate.outputs) groups *= distinct_values_of(key.value, builder);
  return groups > 0 ? std::min(groups, aggregate.input()->rows) : aggregate.input()->rows / 4;
}
}  // namespace

std::optional<double> constant_magnitude(const Expr& value) {
  const StatusOr<rows::BoundExpression> bound = bind_alone(value);
  rows::Arena arena;
  const std::optional<rows::Value> constant =
      bound.ok() ? rows::plain_constant(bound->expression, &arena) : std::nullopt;
  return constant ? rows::magnitude_of_value(*constant) : std::nullopt;
}

std::optional<ColumnId> underlying_column(const Expr& value) {
  constexpr std::string_view kForms[] = {"conform",       "collate",    "uncollate",   "canonical",
                                         "canonical_key", "cast_date",  "cast_time",   "cast_integer",
                                         "cast_to",       "cast_float", "cast_decimal"};
  if (value.is_column()) return value.column;
  const bool is_form = std::ranges::count(kForms, std::string_view(value.text)) > 0 ||
                       (value.arguments.size() == 1 && (value.is_call("coalesce") || value.is_call("spelling_key")));
  return is_form && !value.arguments.empty() ? underlying_column(value.arguments[0]) : std::nullopt;
}

double selectivity_of(const Expr& condition, const PlanBuilder& builder) {
  return selectivity_of_conjuncts(condition.is_call("and") ? condition.arguments : std::vector{condition}, builder);
}

// The input with fewer distinct keys is assumed to have only keys of the other. A key of several columns has at most as
// many values as the smaller of the two sources has rows.
std::optional<double> selectivity_of_keys(const JoinConditions& split, double left_rows, double right_rows,
                                          const PlanBuilder& builder) {
  double values = 1, most = 1;
  for (const auto& [of_left, of_right] : split.keys) {
    const ColumnFacts *const left = source_column(of_left, builder), *const right = source_column(of_right, builder);
    if (left == nullptr || right == nullptr) return std::nullopt;
    if (left->statistics.distinct_values == 0 || right->statistics.distinct_values == 0) return std::nullopt;
    const double larger = std::max(std::min(left->statistics.distinct_values, left_rows),
                                   std::min(right->statistics.distinct_values, right_rows));
    values *= larger;
    most = std::max({most, larger, std::min(left->source_rows, right->source_rows)});
  }
  return split.keys.empty() ? std::nullopt : std::optional(1 / std::min(values, most));
}

double estimated_rows(const Relation& relation, const PlanBuilder& builder) {
  using enum Relation::Kind;
  if (relation.kind == kScan) return relation.scan->source->rows;
  const double rows = relation.input()->rows;
  if (relation.kind == kFilter) return rows * selectivity_of(all_of(relation.conditions), builder);
  if (relation.kind == kAggregate) return groups_of(relation, builder);
  if (relation.kind == kJoin) return joined_rows(relation, builder);
  if (relation.kind == kUnion) return rows + relation.inputs[1]->rows;
  return relation.limit && relation.partition.empty() ? std::min(rows, static_cast<double>(*relation.limit)) : rows;
}
}  // namespace rs::sql
