#include "operators/aggregate/stats/aggregates.h"

#include <cmath>

#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::stats {
std::optional<rows::Value> Units::apply(const rows::Value& number) const {
  RS_CHECK(number.is_number(), "arithmetic gives a number");
  if ((bits_ & kDurations) == 0) return number;
  if (bits_ & kNumbers) return std::nullopt;
  if (number.type == rows::Type::kInteger) return rows::Value::of_duration(number.integer);
  const double micros = rows::to_double(number);
  return std::abs(micros) < 0x1p63 ? rows::Value::of_duration(std::llround(micros)) : rows::Value();
}
}  // namespace rs::stats
