// What the joins on inequalities know of a value (docs/internals/design/joins.md#ranges).
#pragma once
#include <cstdint>
#include <string_view>

#include "rows/value/value.h"

namespace rs::joins {
// A value as far as it decides an inequality. Two bounds of the same kind are ordered as their values are, or equal,
// and the comparison of those values cannot fail. The numbers of kinds are never stored.
struct RangeBound {
  enum class Kind : uint8_t { kNull, kUnordered, kNumber, kTime, kDuration, kWord, kBytes };
  Kind kind = Kind::kNull;
  double number = 0;  // It is never NaN.
  std::string_view text = {};
};

RangeBound bound_of(const rows::Value& value);  // The text is that of the value.
}  // namespace rs::joins
