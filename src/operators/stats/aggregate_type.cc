#include "operators/stats/aggregate_type.h"

#include <algorithm>
#include <initializer_list>

namespace rs {
namespace {
using ResultKind = DataType::Kind;

// A result that depends on the kind of an inferred argument is inferred too.
DataType following(const DataType& x, DataType result) {
  result.is_inferred = x.is_inferred && result.kind != ResultKind::kAny;
  return result;
}

DataType sum_type(const DataType& x) {
  const bool is_wide = x.kind == ResultKind::kInt64 || x.kind == ResultKind::kUint64 || x.kind == ResultKind::kInt128;
  if (is_wide && !x.is_inferred) return {ResultKind::kInt128};
  if (x.is_integer() || x.kind == ResultKind::kBoolean) return following(x, {ResultKind::kInt64});
  if (x.kind == ResultKind::kDecimal)
    return following(x, DataType::decimal(x.is_numeric() ? 0 : kDecimalTypeDigits, x.scale));
  if (x.is_floating()) return following(x, {ResultKind::kDouble});
  return following(x, {x.is_interval() ? x.kind : ResultKind::kAny});
}

DataType mean_type(const DataType& x) {
  if (x.is_number()) return following(x, {ResultKind::kDouble});
  return following(x, {x.is_interval() ? x.kind : ResultKind::kAny});
}

// The deviation of durations is a duration, and values of an unknown type may be durations.
DataType deviation_type(const DataType& x) {
  if (x.is_interval()) return following(x, {x.kind});
  return {.kind = ResultKind::kDouble, .is_inferred = !x.is_final() || !x.is_number()};
}

DataType interpolated_type(const DataType& x) {
  if (x.is_integer() || x.is_floating()) return following(x, {ResultKind::kDouble});
  if (x.kind == ResultKind::kDate) return following(x, {ResultKind::kTimestamp});
  const bool is_kept = x.kind == ResultKind::kDecimal || x.is_timestamp() || x.is_time_of_day() || x.is_interval();
  return is_kept ? following(x, {x.kind, "", x.precision, x.scale}) : DataType();
}
}  // namespace

DataType aggregate_result_type(std::string_view function, std::span<const DataType> arguments) {
  const auto is = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, function) > 0;
  };
  const DataType x = arguments.empty() ? DataType() : arguments[0].named("");
  if (is({"count", "count_if", "countif", "count_distinct", "approx_distinct", "approx_count_distinct"}))
    return {ResultKind::kInt64};
  if (is({"sum"})) return sum_type(x);
  if (is({"avg", "mean"})) return mean_type(x);
  if (is({"stddev", "stddev_samp", "stddev_pop"})) return deviation_type(x);
  if (is({"variance", "var_samp", "var_pop"})) return {ResultKind::kDouble};
  if (is({"min", "max", "first", "last", "arg_min", "argmin", "min_by", "arg_max", "argmax", "max_by", "quantile",
          "quantile_disc"}))
    return x;
  if (is({"median", "quantile_cont", "approx_quantile"})) return interpolated_type(x);
  if (is({"list"})) return DataType::list(x);
  return {is({"string_agg"}) ? ResultKind::kText : ResultKind::kAny};
}
}  // namespace rs
