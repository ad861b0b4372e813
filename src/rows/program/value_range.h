// What is known about all values of a column in a part of the input.
#pragma once
#include <cstdint>
#include <optional>

#include "rows/value/value.h"

namespace rs::rows {
struct ValueRange {
  bool may_have_nulls = true, may_have_values = true;
  // No value lies outside these two. Each is null if it is not known.
  Value least = {}, greatest = {};
  bool is_text = false;  // The bounds hold for the order of bytes. Otherwise the values are numbers, or spell times.
  std::optional<uint64_t> nulls = {};  // Their number, if it is known.
};
}  // namespace rs::rows
