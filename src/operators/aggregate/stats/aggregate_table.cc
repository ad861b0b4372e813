#include "operators/aggregate/stats/aggregate_table.h"

#include <algorithm>

#include "base/check.h"
#include "operators/aggregate/stats/aggregate_type.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/moments.h"
#include "operators/aggregate/stats/removable.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "operators/over/frame_aggregate.h"
#include "operators/weighted/group_aggregate.h"

namespace rs {
namespace aggregate_rows {
namespace {
using enum Aggregation::Kind;
using Result = AggregateMethod::Result;
using Second = AggregateArguments::Second;
using TypeKind = DataType::Kind;

// A result that depends on the kind of an inferred argument is inferred too.
DataType following(const DataType& x, DataType result) {
  result.is_inferred = x.is_inferred && result.kind != TypeKind::kAny;
  return result;
}

template <TypeKind kKind>
DataType fixed_type(const DataType&) {
  return {kKind};
}
DataType own_type(const DataType& x) { return x.named(""); }
DataType list_type(const DataType& x) { return DataType::list(x); }

DataType mean_type(const DataType& x) {
  return following(x, {x.is_number() ? TypeKind::kDouble : x.is_interval() ? x.kind : TypeKind::kAny});
}

DataType sum_type(const DataType& x) {
  const bool is_wide = x.kind == TypeKind::kInt64 || x.kind == TypeKind::kUint64 || x.kind == TypeKind::kInt128;
  if (is_wide && !x.is_inferred) return {TypeKind::kInt128};
  if (x.is_integer() || x.kind == TypeKind::kBoolean) return following(x, {TypeKind::kInt64});
  if (x.kind != TypeKind::kDecimal) return mean_type(x);
  return following(x, DataType::decimal(x.is_numeric() ? 0 : kDecimalTypeDigits, x.scale));
}

// The deviation of durations is a duration, and values of an unknown type may be durations.
DataType deviation_type(const DataType& x) {
  if (x.is_interval()) return mean_type(x);
  return {.kind = TypeKind::kDouble, .is_inferred = !x.is_final() || !x.is_number()};
}

DataType interpolated_type(const DataType& x) {
  if (x.kind == TypeKind::kDate) return following(x, {TypeKind::kTimestamp});
  const bool is_kept = x.kind == TypeKind::kDecimal || x.is_timestamp() || x.is_time_of_day();
  return is_kept ? following(x, {x.kind, "", x.precision, x.scale}) : mean_type(x);
}

constexpr AggregateArguments kValue = {}, kCondition = {"x > 0", "cast_boolean"}, kNumber = {"x", "number"},
                             kSummand = {"x", "summand"}, kSortable = {"x", "sortable"},
                             kWithOrder = {"a, x", nullptr, Second::kOrder},
                             kWithFraction = {"x, 0.95", "summand", Second::kFraction},
                             kValueAtFraction = {"x, 0.95", nullptr, Second::kFraction},
                             kWithLimit = {"x[, LIMIT]", nullptr, Second::kLimit},
                             kWithSeparator = {"x, ','[, LIMIT]", nullptr, Second::kSeparatorAndLimit};

// One state of constant size serves both frames and weighted rows.
template <class Removable>
constexpr AggregateMethod removable(Result result, decltype(AggregateMethod::for_groups) for_groups) {
  return {result, false, for_groups, over::RemovingFrame<Removable>::make, weighted::RemovingGroup<Removable>::make};
}

// A sketch cannot remove a value, so frames and weighted rows keep all values, and their results are exact.
constexpr AggregateMethod distinct(decltype(AggregateMethod::for_groups) for_groups) {
  return {Result::kCount, false, for_groups, over::RemovingFrame<stats::RemovableCount>::make,
          weighted::make_group_distinct};
}

constexpr AggregateMethod kCounter = removable<stats::RemovableCount>(Result::kCount, stats::make_count);
constexpr AggregateMethod kSums = removable<stats::RemovableSum>(Result::kArithmetic, stats::make_sum);
constexpr AggregateMethod kSquares = removable<stats::RemovableSum>(Result::kArithmetic, stats::make_variance);
constexpr AggregateMethod kPowers = removable<stats::PowerSums>(Result::kArithmetic, stats::make_moment);
constexpr AggregateMethod kSet = distinct(stats::make_exact_distinct);
constexpr AggregateMethod kSketch = distinct(stats::make_approximate_distinct);
constexpr AggregateMethod kExtreme = {Result::kOneValue, false, stats::make_extreme, over::make_frame_extreme,
                                      weighted::make_group_extreme};
constexpr AggregateMethod kRanks = {Result::kQuantile, false, stats::make_quantile, over::make_frame_quantile,
                                    weighted::make_group_quantile};
constexpr AggregateMethod kSorted = {Result::kOneValue, false, stats::make_exact_quantile, nullptr,
                                     weighted::make_group_exact_quantile};
constexpr AggregateMethod kPlaced = {Result::kOneValue, true, stats::make_ordered_values, over::make_frame_values};
constexpr AggregateMethod kListed = {Result::kAllValues, true, stats::make_ordered_values, over::make_frame_values,
                                     weighted::make_group_list};

constexpr AggregateFunction kTable[] = {
    {{}, kCountRows, 10, kValue, fixed_type<TypeKind::kInt64>, kCounter},  // A frame gives it only the rows that count.
    {{"count"}, kCount, 10, kValue, fixed_type<TypeKind::kInt64>, kCounter},
    {{"count_if", "countif"}, kCountIf, 11, kCondition, fixed_type<TypeKind::kInt64>, kCounter},
    {{"count_distinct"}, kCountDistinct, 10, kValue, fixed_type<TypeKind::kInt64>, kSet},
    {{"approx_distinct", "approx_count_distinct"}, kApproxDistinct, 10, kValue, fixed_type<TypeKind::kInt64>, kSketch},
    {{"sum"}, kSum, 12, kSummand, sum_type, kSums},
    {{"avg", "mean"}, kAverage, 13, kSummand, mean_type, kSums},
    {{}, kDecimalAverage, 0, kNumber, fixed_type<TypeKind::kAny>, kSums},
    {{"stddev", "stddev_samp"}, kStddev, 14, kSummand, deviation_type, kSquares},
    {{"stddev_pop"}, kPopulationStddev, 15, kSummand, deviation_type, kSquares},
    {{"variance", "var_samp"}, kVariance, 16, kNumber, fixed_type<TypeKind::kDouble>, kSquares},
    {{"var_pop"}, kPopulationVariance, 17, kNumber, fixed_type<TypeKind::kDouble>, kSquares},
    {{"covariance"}, kCovariance, 22, {"list_value(x, y)"}, fixed_type<TypeKind::kDouble>, kPowers},
    {{"third_moment"}, kThirdMoment, 23, kNumber, fixed_type<TypeKind::kDouble>, kPowers},
    {{"fourth_moment"}, kFourthMoment, 24, kNumber, fixed_type<TypeKind::kDouble>, kPowers},
    {{"min"}, kMin, 18, kSortable, own_type, kExtreme},
    {{"max"}, kMax, 19, kSortable, own_type, kExtreme},
    {{"arg_min", "argmin", "min_by"}, kArgMin, 18, kWithOrder, own_type, kExtreme},
    {{"arg_max", "argmax", "max_by"}, kArgMax, 19, kWithOrder, own_type, kExtreme},
    {{"quantile", "quantile_disc"}, kQuantile, 20, kWithFraction, own_type, kRanks},
    {{"approx_quantile"}, kQuantile, 20, kWithFraction, interpolated_type, kRanks},
    {{"quantile_cont"}, kContinuousQuantile, 21, kWithFraction, interpolated_type, kRanks},
    {{"median"}, kContinuousQuantile, 21, kSummand, interpolated_type, kRanks},
    {{"value_below"}, kValueBelow, 0, kValueAtFraction, own_type, kSorted},
    {{"value_above"}, kValueAbove, 0, kValueAtFraction, own_type, kSorted},
    {{"value_reaching"}, kValueReaching, 0, kValueAtFraction, own_type, kSorted},
    {{"first"}, kFirst, 6, kValue, own_type, kPlaced},
    {{"last"}, kLast, 7, kValue, own_type, kPlaced},
    {{"list"}, kList, 8, kWithLimit, list_type, kListed},
    {{"string_agg"}, kJoinedText, 9, kWithSeparator, fixed_type<TypeKind::kText>, kListed},
    {{}, kList, stats::kWholeListFrame, kWithLimit, list_type, kListed},
    {{}, kJoinedText, stats::kWholeTextFrame, kWithSeparator, fixed_type<TypeKind::kText>, kListed},
};

// A frame is made for each key, so its row is found without a search.
template <class Number>
constexpr std::array<const AggregateFunction*, UINT8_MAX + 1> first_rows_by(Number AggregateFunction::*number) {
  std::array<const AggregateFunction*, UINT8_MAX + 1> first = {};
  for (size_t i = std::size(kTable); i-- > 0;) first[static_cast<uint8_t>(kTable[i].*number)] = &kTable[i];
  return first;
}
constexpr auto kByKind = first_rows_by(&AggregateFunction::kind);
constexpr auto kByFrameKind = first_rows_by(&AggregateFunction::frame_kind);
}  // namespace
}  // namespace aggregate_rows

std::span<const AggregateFunction> aggregate_table() { return aggregate_rows::kTable; }

const AggregateFunction& aggregate_of(Aggregation::Kind kind) {
  const AggregateFunction* const row = aggregate_rows::kByKind[static_cast<uint8_t>(kind)];
  RS_CHECK(row != nullptr, "each kind of aggregation has a row");
  return *row;
}

const AggregateFunction* aggregate_named(std::string_view name) {
  for (const AggregateFunction& row : aggregate_table())
    if (!name.empty() && std::ranges::count(row.names, name) > 0) return &row;
  return nullptr;
}

const AggregateFunction* aggregate_of_frame(uint8_t frame_kind) {
  return frame_kind == 0 ? nullptr : aggregate_rows::kByFrameKind[frame_kind];
}

bool Aggregation::follows_order() const { return aggregate_of(kind).method.follows_order; }

bool Aggregation::is_valid() const {
  const uint32_t most = aggregate_of(kind).arguments.has_limit() ? kMostListValues : 1;
  return fraction <= kWhole && place.size() <= 3 && limit >= 1 && limit <= most;
}
}  // namespace rs
