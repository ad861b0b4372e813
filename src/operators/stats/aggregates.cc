#include "operators/stats/aggregates.h"

#include <cmath>

#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::stats {
std::unique_ptr<Aggregate> make_aggregate(const Aggregation& aggregation) {
  using enum Aggregation::Kind;
  switch (aggregation.kind) {
    case kCountRows:
    case kCount:
    case kCountIf:
      return make_count(aggregation);
    case kSum:
    case kAverage:
    case kDecimalAverage:
      return make_sum(aggregation);
    case kStddev:
    case kPopulationStddev:
    case kVariance:
    case kPopulationVariance:
      return make_variance(aggregation);
    case kMin:
    case kMax:
    case kArgMin:
    case kArgMax:
      return make_extreme(aggregation);
    case kCountDistinct:
      return make_exact_distinct(aggregation);
    case kApproxDistinct:
      return make_approximate_distinct(aggregation);
    case kQuantile:
    case kContinuousQuantile:
      return make_quantile(aggregation);
    case kFirst:
    case kLast:
    case kList:
    case kJoinedText:
      return make_ordered_values(aggregation);
  }
  RS_CHECK(false, "each kind of aggregation has an accumulator");
}

std::optional<rows::Value> Units::apply(const rows::Value& number) const {
  RS_CHECK(number.is_number(), "arithmetic gives a number");
  if ((bits_ & kDurations) == 0) return number;
  if (bits_ & kNumbers) return std::nullopt;
  if (number.type == rows::Type::kInteger) return rows::Value::of_duration(number.integer);
  const double micros = rows::to_double(number);
  return std::abs(micros) < 0x1p63 ? rows::Value::of_duration(std::llround(micros)) : rows::Value();
}
}  // namespace rs::stats
