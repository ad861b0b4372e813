// The aggregates of `stats` and of the simple verbs. Those of text are in python/aggregates.py and sums.py.
#include "base/check.h"
#include "rows/value/convert.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
using AggregateKind = Aggregation::Kind;

std::string fraction_literal(const Aggregation& aggregation) {
  RS_CHECK(aggregation.fraction <= Aggregation::kWhole, "a quantile lies between 0 and 1");
  return text_operand(
      constant_of(rows::Value::of_float(static_cast<double>(aggregation.fraction) / Aggregation::kWhole)));
}

// REQUIRES: `aggregate` is one call of an aggregate function of Spark.
Value in_use(const AggregateUse& use, const Value& aggregate) {
  return use.window.empty() ? aggregate : method(aggregate.type, aggregate, "over(" + use.window + ")");
}

// Aggregates a DOUBLE, or the microseconds of a duration.
Value of_reals(const Aggregation& aggregation, const Value& real) {
  switch (aggregation.kind) {
    case AggregateKind::kSum:
      return call(real.type, "F.sum", {real.argument()});
    case AggregateKind::kAverage:
    case AggregateKind::kDecimalAverage:
      return call(Type::kFloat, "F.avg", {real.argument()});
    case AggregateKind::kStddev:
      return call(Type::kFloat, "F.stddev_samp", {real.argument()});
    case AggregateKind::kPopulationStddev:
      return call(Type::kFloat, "F.stddev_pop", {real.argument()});
    case AggregateKind::kVariance:
      return call(Type::kFloat, "F.var_samp", {real.argument()});
    case AggregateKind::kPopulationVariance:
      return call(Type::kFloat, "F.var_pop", {real.argument()});
    case AggregateKind::kQuantile:
      if (real.type == Type::kFloat)
        return call(Type::kNumber, "approximate_quantile", {real.code, fraction_literal(aggregation)});
      return call(real.type, "F.percentile_approx", {real.argument(), fraction_literal(aggregation)});
    default:
      RS_CHECK(aggregation.kind == AggregateKind::kContinuousQuantile, "the other aggregates need no numbers");
      if (aggregation.fraction == Aggregation::kWhole / 2) return call(Type::kFloat, "approximate_median", {real.code});
      return call(Type::kFloat, "F.percentile", {real.argument(), fraction_literal(aggregation)});
  }
}

Value of_durations(const Aggregation& aggregation, const std::string& duration, const AggregateUse& use) {
  const Value micros = in_use(use, of_reals(aggregation, call(Type::kInteger, "microseconds_in", {duration})));
  return call(Type::kDuration, "duration_of", {micros.code});
}

StatusOr<Value> of_numbers(const Aggregation& aggregation, const Value& value, const AggregateUse& use,
                           const AddColumn& add_column) {
  const bool is_variance =
      aggregation.kind == AggregateKind::kVariance || aggregation.kind == AggregateKind::kPopulationVariance;
  if (value.type == Type::kDuration && !is_variance) return of_durations(aggregation, value.code, use);
  if (value.may_be_duration && !is_variance) {
    RS_ASSIGN_OR_RETURN(numbers,
                        of_numbers(aggregation, call(Type::kNumber, "unless_duration", {value.code}), use, add_column));
    const Value durations = of_durations(aggregation, "only_duration(" + value.code + ")", use);
    return call(Type::kCell, "F.coalesce", {as_text(durations).code, as_text(numbers).code});
  }
  RS_ASSIGN_OR_RETURN(real, as_float(value));
  if (value.type == Type::kFloat || value.type == Type::kNull) return in_use(use, of_reals(aggregation, real));
  if (aggregation.kind == AggregateKind::kSum && (value.type == Type::kInteger || value.type == Type::kDecimal))
    return in_use(use, of_reals(aggregation, value));
  const auto of_summands = [&](Type type, const char* function) {
    Value summand = call_on_number(Type::kText, "summand", value);  // A struct, which only `function` reads.
    summand.name = value.name + " digits";
    return call(type, function, {add_column(summand).argument() + (use.window.empty() ? "" : ", " + use.window)});
  };
  if (aggregation.kind == AggregateKind::kSum) return of_summands(Type::kNumber, "exact_sum");
  if (aggregation.kind == AggregateKind::kDecimalAverage) return of_summands(Type::kNumber, "exact_mean");
  if (aggregation.kind == AggregateKind::kAverage && value.type != Type::kInteger)
    return of_summands(Type::kFloat, "float_mean");
  return in_use(use, of_reals(aggregation, real));
}

Value with_traits_of(const Value& value, Value result) {
  result.mark = value.mark;
  result.collation = value.collation;
  result.may_lack_year = value.may_lack_year;
  result.may_be_duration = value.may_be_duration;
  return result;
}

// An exact number loses its spelling, except that `stats` keeps that of a code such as 007. A window function keeps
// every spelling.
Value extreme(bool greatest, const Value& value, const AggregateUse& use) {
  if (value.type < Type::kText || (value.type == Type::kText && value.collation == rows::Collation::kBytes))
    return with_traits_of(value, in_use(use, call(value.type, greatest ? "F.max" : "F.min", {value.argument()})));
  const bool is_checked = value.accepts != Value::Accepts::kAnything;
  const Value found =
      with_traits_of(value, in_use(use, call(value.type, "extreme",
                                             {greatest ? "F.max_by" : "F.min_by", value.code, order_key(value).code})));
  if (value.is_collated()) return found;
  if (!use.window.empty() || value.type == Type::kNumber || (value.type != Type::kCell && !is_checked)) return found;
  std::vector<std::string> options;
  if (!is_checked) options.emplace_back("keeps_codes=True");
  Value printed = with_traits_of(value, call_with_mark(Type::kCell, "canonical_cell", found, options));
  printed.mark = DecimalMark::kPlain;
  return printed;
}

StatusOr<Value> first_or_last(bool is_last, const Value& value, const Value& position) {
  if (position.type == Type::kNull)
    return cannot_translate("in windows and on live input, first() and last() need an order that a shuffle loses",
                            "use arg_min(x, TIME) or arg_max(x, TIME)");
  const Value rank = call(Type::kInteger, "F.when", {without_missing(value).operand() + ".isNotNull()", position.code});
  return with_traits_of(value, call(value.type, is_last ? "F.max_by" : "F.min_by", {value.code, rank.code}));
}

Value count_distinct(const Value& value, const AggregateUse& use) {
  const bool has_one_spelling = value.type < Type::kText && value.type != Type::kFloat && value.type != Type::kNull;
  const std::string counted = (has_one_spelling ? value : as_text(without_missing(value))).argument();
  if (!use.is_live && use.window.empty()) return call(Type::kInteger, "F.count_distinct", {counted});
  const Value values = in_use(use, call(Type::kNull, "F.collect_set", {counted}));
  return cast_to(Type::kInteger, call(Type::kInteger, "F.size", {values.code}), "long");
}
}  // namespace

StatusOr<Value> translate_aggregate(const Aggregation& aggregation, const Value& argument, const Value& order,
                                    const AggregateUse& use, const AddColumn& add_column) {
  const Value value = storable(argument);
  switch (aggregation.kind) {
    case AggregateKind::kCountRows:
      return computed(Type::kInteger, "F.count(\"*\")");
    case AggregateKind::kCount:
      return in_use(use,
                    call(Type::kInteger, value.type == Type::kCell ? "count_present" : "F.count", {value.argument()}));
    case AggregateKind::kCountIf: {
      RS_ASSIGN_OR_RETURN(truth, as_boolean(value));
      return in_use(use, call(Type::kInteger, "F.count_if", {truth.argument()}));
    }
    case AggregateKind::kCountDistinct:
      return count_distinct(value, use);
    case AggregateKind::kApproxDistinct:
      return call(Type::kInteger, "approximate_distinct", {as_text(without_missing(value)).argument()});
    case AggregateKind::kMin:
    case AggregateKind::kMax:
      return extreme(aggregation.kind == AggregateKind::kMax, value, use);
    case AggregateKind::kArgMin:
    case AggregateKind::kArgMax: {
      const char* const choose = aggregation.kind == AggregateKind::kArgMax ? "F.max_by" : "F.min_by";
      const std::string rank = order_key(storable(order)).code;
      return with_traits_of(value, in_use(use, call(value.type, "extreme_by", {choose, value.code, rank})));
    }
    case AggregateKind::kFirst:
    case AggregateKind::kLast:
      return first_or_last(aggregation.kind == AggregateKind::kLast, value, order);
    case AggregateKind::kList:
    case AggregateKind::kJoinedText:
      return cannot_translate("list() and string_agg() depend on the order of the input, which a shuffle loses",
                              "use the embedded engine");
    case AggregateKind::kValueBelow:
    case AggregateKind::kValueAbove:
    case AggregateKind::kValueReaching:
      return cannot_translate("Spark has no value_below, value_above or value_reaching",
                              "use quantile(x, 0.5), or SQL");
    case AggregateKind::kCovariance:
    case AggregateKind::kThirdMoment:
    case AggregateKind::kFourthMoment:
      return cannot_translate("corr, covar_*, regr_*, skewness and kurtosis do not run on Spark",
                              "use the embedded engine");
    default:
      return of_numbers(aggregation, value, use, add_column);
  }
}
}  // namespace rs::spark
