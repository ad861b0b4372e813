// Writes typed values (convert.h) straight into a buffer, for code that writes many rows.
#pragma once
#include <cstddef>
#include <span>

#include "rows/value/numbers.h"
#include "rows/value/value.h"

namespace rs::rows {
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
