#include "operators/join/range_bound.h"

#include <cmath>

#include "rows/value/convert.h"
#include "rows/value/reading.h"

namespace rs::joins {
// Rounding to a double keeps the order, although it may make two values equal.
RangeBound bound_of(const rows::Value& value) {
  using enum RangeBound::Kind;
  using Read = rows::Reading::Kind;
  if (value.is_null()) return {};
  if (value.collation() == rows::Collation::kBytes && value.type != rows::Type::kJson) return {kBytes, 0, value.text()};
  if (value.collation() != rows::Collation::kByValue) return {kUnordered};
  const rows::Reading reading = rows::read_value(value);
  if (reading.form != rows::Ticks::Form::kComplete || !reading.unit.empty()) return {kUnordered};
  if (reading.kind == Read::kWord) return {kWord, 0, value.text()};
  if (reading.kind == Read::kTime || reading.kind == Read::kDuration)
    return {reading.kind == Read::kTime ? kTime : kDuration, static_cast<double>(reading.value.integer)};
  if (reading.kind != Read::kNumber) return {kUnordered};
  const double number = rows::to_double(reading.value);
  return {kNumber, std::isnan(number) ? HUGE_VAL : number};  // NaN is greater than every other number.
}
}  // namespace rs::joins
