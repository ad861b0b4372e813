// The binary form of a number, a time or a date in a typed line (docs/internals/formats/rows.md). It is a tag and the
// digits of a word in base 128. Every byte has its highest bit set, so tabs and line feeds still end cells and rows.
// The bytes depend only on the value, and not on the form of the vector that holds it.
#pragma once
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "rows/value/times.h"
#include "rows/vector/columns.h"

namespace rs::rows {
// These numbers are stored. The scale of a decimal is added to kExact.
enum PackedTag : uint8_t {
  kPackedExact = 0x80,
  kPackedSpelledInteger = kPackedExact + kMostWordScale + 1,
  kPackedFloat,
  kPackedTime,
  kPackedBoolean,
  kPackedSpelledBoolean,
  kPackedDate,  // It is a text such as 2026-03-01, and its word counts days.
};
WordForm form_of_tag(uint8_t tag);  // REQUIRES: read_packed() has accepted a cell with this tag.

inline bool is_packed(std::string_view cell) { return !cell.empty() && static_cast<uint8_t>(cell[0]) >= kPackedExact; }

// The seven low bits of each byte of `bytes`, and `high`, form the zigzag code of the word. Returns false if no value
// has this tag and word.
[[gnu::always_inline]] inline bool unpack_word(uint8_t tag, uint64_t bytes, uint64_t high, int64_t* word) {
  uint64_t bits = (bytes & 0x007f007f007f007f) | (bytes & 0x7f007f007f007f00) >> 1;
  bits = (bits & 0x00003fff00003fff) | (bits & 0x3fff00003fff0000) >> 2;
  bits = (bits & 0x000000000fffffff) | (bits & 0x0fffffff00000000) >> 4 | high;
  *word = static_cast<int64_t>(bits >> 1 ^ -(bits & 1));
  if (tag <= kPackedFloat) return true;
  if (tag == kPackedDate) return !__builtin_mul_overflow(*word, kDayMicros, word) && is_valid_time(*word);
  return tag == kPackedTime ? is_valid_time(*word) : tag < kPackedDate && (*word == 0 || *word == 1);
}

// Sets the word of form_of_tag(cell[0]). Returns false if the cell is malformed. REQUIRES: is_packed(cell).
inline bool read_packed(std::string_view cell, int64_t* word) {
  uint64_t bytes = 0, high = 0;
  if (cell.size() > 11) return false;
  if (cell.size() > 8) std::memcpy(&bytes, &cell[1], sizeof bytes);
  for (size_t at = 1; at < cell.size() && cell.size() <= 8; ++at)
    bytes |= uint64_t{static_cast<uint8_t>(cell[at])} << 8 * (at - 1);
  for (size_t at = 9; at < cell.size(); ++at) high |= (uint64_t{static_cast<uint8_t>(cell[at])} & 0x7f) << 7 * (at - 1);
  return unpack_word(static_cast<uint8_t>(cell[0]), bytes, high, word);
}

// The same for a cell of up to eight bytes whose end is not known. Nine bytes must be readable. Returns its size, or 0.
[[gnu::always_inline]] inline size_t read_short_packed(const char* cell, int64_t* word) {
  uint64_t bytes = 0;
  std::memcpy(&bytes, cell + 1, sizeof bytes);
  const uint64_t ends = ~bytes & 0x8080808080808080;
  if (ends == 0 || !unpack_word(static_cast<uint8_t>(cell[0]), bytes & (ends ^ (ends - 1)) >> 8, 0, word)) return 0;
  return 1 + static_cast<size_t>(std::countr_zero(ends)) / 8;
}

std::optional<int64_t> day_of_date(std::string_view text);  // Counts from 1970, for a valid text such as 2026-03-01.

struct TaggedWord {
  uint8_t tag = 0;
  int64_t word = 0;  // It has the form of that tag.
};
std::optional<TaggedWord> word_of_value(const Value& value);  // There is none unless the value can be packed.

// Like put_typed(), but it packs the value if it can. It may overwrite all of most_typed_bytes().
char* put_packed(const Value& value, char* to);

// Writes some columns of the rows of one batch as the cells of typed lines. Words are packed without becoming values.
class RowEncoder {
 public:
  explicit RowEncoder(bool packs) : packs_(packs) {}
  void begin_batch(const Columns& columns, std::span<const Slot> slots, Selected rows);
  size_t most_bytes(uint32_t row) const;
  char* put(uint32_t row, char* to) const;  // Tabs separate the cells.

 private:
  struct Source {
    uint8_t tag = 0;  // It is 0 if the column is read from its values.
    const int64_t* words = nullptr;
    const uint8_t* nulls = nullptr;
    const Value* values = nullptr;
  };
  const bool packs_;
  std::vector<Source> sources_;
  std::vector<const Value*> values_;  // Of the sources that have values.
};
}  // namespace rs::rows
