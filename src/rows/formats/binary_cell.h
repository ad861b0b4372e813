// The cells of a binary row (docs/internals/formats/rows.md#binary-rows). Each stands for one value of JSON.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "format/json/scanner.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::rows {
// The first byte of a row. In the JSON of the second kind, a space follows each comma and colon between the members.
constexpr char kCompactRow = '\1', kSpacedRow = '\2';

// These numbers are stored. The length of a short string, the scale of a number, or a JsonSpan::Kind is added to some.
enum CellTag : uint8_t {
  kShortStringCell = 0x20,
  kNumberCell = 0x80,
  kDateCell = 0x90,
  kNullValueCell,
  kFalseCell,
  kTrueCell,
  kJsonNullCell,
  kSeekCell,  // It gives the place of the next cell.
  kStringCell,
  kMemberCell,  // A whole member whose name has no place.
  kTokenCell = 0xa0,
};
constexpr size_t kShortStringBytes = kNumberCell - kShortStringCell - 1;

struct BinaryCell {
  uint8_t tag = kNullValueCell;  // A short string has kStringCell.
  size_t place = 0;
  int64_t word = 0;  // The digits of a number, or the days of a date.
  std::string_view text = {};
};

// The last byte holds six bits and lies above the control characters, so a row can be part of a line.
inline char* put_cell_number(uint64_t number, char* to) {
  for (; number >= 0x40; number >>= 7) *to++ = static_cast<char>(number | 0x80);
  *to++ = static_cast<char>(number | 0x40);
  return to;
}
inline char* put_word_cell(int tag, int64_t word, char* to) {
  *to = static_cast<char>(tag);
  return put_cell_number(static_cast<uint64_t>(word) << 1 ^ static_cast<uint64_t>(word >> 63), to + 1);
}
constexpr size_t kMostCellHeadBytes = 11;
char* put_text_cell(int tag, std::string_view text, char* to);
char* put_string_cell(std::string_view content, char* to);  // The content has no escapes. It may become a date.
// `token` is a value of that kind, or kJsonNull. Equal tokens give equal cells.
char* put_token_cell(JsonSpan::Kind kind, std::string_view token, char* to);

// Returns what the parser of JSON makes of the value. REQUIRES: the cell is no kMemberCell.
Value value_of_cell(const BinaryCell& cell, Arena* arena);

// Reads the cells of a row in turn. A damaged row ends at the damage.
class BinaryCellReader {
 public:
  explicit BinaryCellReader(std::string_view row) : at_(row.begin() + 1), end_(row.end()) {}

  [[gnu::always_inline]] bool next(BinaryCell* cell) {
    uint64_t number = 0;
    for (; at_ < end_ && static_cast<uint8_t>(*at_) == kSeekCell; place_ = number) {
      ++at_;
      if (!take_number(&number)) return false;
    }
    if (at_ == end_) return false;
    const auto tag = static_cast<uint8_t>(*at_++);
    cell->tag = tag < kNumberCell ? uint8_t{kStringCell} : tag;
    cell->place = tag == kMemberCell ? SIZE_MAX : place_++;
    if (tag < kNumberCell) return take_text(static_cast<size_t>(tag - kShortStringCell), cell);
    if (tag > kDateCell && tag < kSeekCell) return true;
    if (!take_number(&number)) return false;
    cell->word = static_cast<int64_t>(number >> 1 ^ -(number & 1));
    if (tag <= kDateCell) return tag < kDateCell || (cell->word >= kFirstDay && cell->word <= kLastDay);
    return (tag <= kMemberCell || is_token(tag, number)) && take_text(number, cell);
  }

  static constexpr int64_t kFirstDay = -719'528, kLastDay = 2'932'896;  // Those of the years 0 and 9999.

 private:
  static bool is_token(uint8_t tag, uint64_t bytes) {
    const auto kind = static_cast<JsonSpan::Kind>(tag - kTokenCell);
    return kind >= JsonSpan::Kind::kInteger && kind <= JsonSpan::Kind::kArray && bytes >= 2;
  }
  [[gnu::always_inline]] bool take_number(uint64_t* number) {
    *number = 0;
    for (int shift = 0; at_ < end_ && shift < 64; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at_++);
      *number |= uint64_t{byte & (byte < 0x80 ? 0x3fU : 0x7fU)} << shift;
      if (byte < 0x80) return true;
    }
    return false;
  }
  [[gnu::always_inline]] bool take_text(uint64_t bytes, BinaryCell* cell) {
    if (bytes > static_cast<size_t>(end_ - at_)) return false;
    cell->text = {at_, bytes};
    at_ += bytes;
    return true;
  }

  const char* at_;
  const char* const end_;
  size_t place_ = 0;
};
}  // namespace rs::rows
