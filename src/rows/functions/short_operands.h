// The fast paths of comparisons and arithmetic, for the values that nearly all rows have: short exact numbers and
// dates.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "rows/value/short_number.h"
#include "rows/value/times.h"
#include "rows/value/value.h"

namespace rs::rows {
constexpr uint8_t kLargestShortScale = 18;

struct ShortNumber {
  int64_t digits = 0;
  uint8_t scale = 0;

  // `larger` is from `scale` to kLargestShortScale, so the result has at most 37 digits.
  __int128 at_scale(uint8_t larger) const {
    static constexpr auto kPowers = [] {
      std::array<int64_t, kLargestShortScale + 1> powers{1};
      for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
      return powers;
    }();
    return __int128{digits} * kPowers[larger - scale];
  }
};

// Returns false unless the value is an exact number, or a cell that spells one, whose digits fit into 64 bits.
[[gnu::always_inline]] inline bool read_short_number(const Value& value, ShortNumber* number) {
  if (value.type == Type::kCell) {
    Value parsed;
    if (!parse_short_number(value.text(), value.mark, &parsed)) return false;
    *number = {parsed.integer, parsed.scale};
    return true;
  }
  const bool is_decimal = value.type == Type::kDecimal;
  *number = {value.integer, is_decimal ? value.scale : uint8_t{0}};
  return value.type == Type::kInteger ||
         (is_decimal && value.mantissa == number->digits && value.scale <= kLargestShortScale);
}

// Returns the eight digits of a valid date such as 2026-03-01 as a number that has the order of the dates, or zero for
// any other value. February 29 is left to the general parser.
[[gnu::always_inline]] inline uint64_t rank_of_short_date(const Value& value) {
  if ((value.type != Type::kText && value.type != Type::kCell) || value.size != 10) return 0;
  uint64_t head = 0;
  uint16_t tail = 0;
  std::memcpy(&head, value.data, sizeof head);
  std::memcpy(&tail, value.data + sizeof head, sizeof tail);
  if ((head & 0xff0000ff00000000) != 0x2d00002d00000000) return 0;
  const uint64_t digits =
      ((head & 0xffffffff) | (head >> 8 & 0xffff00000000) | uint64_t{tail} << 48) ^ 0x3030303030303030;
  if (((digits | (digits + 0x7676767676767676)) & 0x8080808080808080) != 0 || (digits & 0xffffffff) == 0) return 0;
  const uint64_t month = (digits >> 32 & 0xff) * 10 + (digits >> 40 & 0xff),
                 day = (digits >> 48 & 0xff) * 10 + (digits >> 56);
  static constexpr uint8_t kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  return month - 1 < 12 && day - 1 < kDays[month - 1] ? __builtin_bswap64(digits) : 0;
}

// Returns false unless the value is a text or a cell such as 2026-03-01. February 29 is left to the general parser.
[[gnu::always_inline]] inline bool read_short_date(const Value& value, int64_t* micros) {
  const char* const text = value.data;
  if ((value.type != Type::kText && value.type != Type::kCell) || value.size != 10 || text[4] != '-' || text[7] != '-')
    return false;
  unsigned largest = 0;
  const auto pair = [&](size_t at) {
    const unsigned tens = static_cast<unsigned>(text[at] - '0'), ones = static_cast<unsigned>(text[at + 1] - '0');
    largest = std::max({largest, tens, ones});
    return tens * 10 + ones;
  };
  const unsigned year = pair(0) * 100 + pair(2), month = pair(5), day = pair(8);
  static constexpr uint16_t kDaysBefore[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
  if (largest > 9 || year == 0 || month - 1 >= 12 || day - 1 >= unsigned{kDaysBefore[month]} - kDaysBefore[month - 1])
    return false;
  constexpr int64_t kDaysBefore1970 = 1970 * 365 + 1969 / 4 - 1969 / 100 + 1969 / 400;
  const unsigned past = year - (month <= 2 ? 1 : 0);  // The years whose February has ended.
  const int64_t days = year * 365 + past / 4 - past / 100 + past / 400 + kDaysBefore[month - 1] + day - 1;
  *micros = (days - kDaysBefore1970) * kDayMicros;
  return true;
}
}  // namespace rs::rows
