// The fast paths of typed values (convert.h), for code that reads or writes many rows.
#pragma once
#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

#include "rows/value/numbers.h"
#include "rows/value/short_number.h"
#include "rows/value/value.h"

namespace rs::rows {
// Returns the value of 1 to 16 digits, or -1 for any other text. It reads no byte outside the text.
[[gnu::always_inline]] inline int64_t value_of_digits(std::string_view text) {
  if (text.empty() || text.size() > 16) return -1;
  const size_t low_size = std::min<size_t>(text.size(), 8), high_size = text.size() - low_size;
  int64_t high = 0, low = 0;
  size_t scale = 0;
  if (high_size > 0 && (!read_tiny_number(text.data(), high_size, &high, &scale) || scale != 0)) return -1;
  if (!read_tiny_number(text.data() + high_size, low_size, &low, &scale) || scale != 0) return -1;
  return high * 100'000'000 + low;
}

// An upper bound of what put_typed() writes, and of a tab after it.
inline size_t most_typed_bytes(const Value& value) { return size_t{2} * value.size + kMaxNumberText + 5; }
char* put_typed(const Value& value, char* to);  // Returns the end of the text.

// The same for several values of a row, with tabs between them.
inline size_t most_typed_bytes(std::span<const Column> columns, std::span<const Slot> slots, uint32_t row) {
  size_t bytes = 0;
  for (const Slot slot : slots) bytes += most_typed_bytes(columns[slot][row]);
  return bytes;
}
inline char* put_typed(std::span<const Column> columns, std::span<const Slot> slots, uint32_t row, char* to) {
  for (size_t i = 0; i < slots.size(); ++i) {
    if (i > 0) *to++ = '\t';
    to = put_typed(columns[slots[i]][row], to);
  }
  return to;
}
}  // namespace rs::rows
