// The fast path for numbers: an optional minus sign and up to 18 digits with an optional point, which covers nearly all
// numbers of real input.
#pragma once
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "rows/value/value.h"

namespace rs::rows {
// The value of the `count` digits, one to eight, in the low bytes of `word`.
inline int64_t value_of_digits(uint64_t word, size_t count) {
  word = (word << 8 * (8 - count)) & 0x0f0f0f0f0f0f0f0f;
  word = (word * 10 + (word >> 8)) & 0x00ff00ff00ff00ff;
  word = (word * 100 + (word >> 16)) & 0x0000ffff0000ffff;
  return static_cast<int64_t>((word * 10000 + (word >> 32)) & 0xffffffff);
}

// Sets a kInteger, or a kDecimal if `scale` is not 0. It stores each member directly: a Value that is built on the
// stack and then copied in 16-byte pieces stalls the processor.
inline void set_exact(int64_t digits, size_t scale, std::string_view spelling, Value* number) {
  number->type = scale == 0 ? Type::kInteger : Type::kDecimal;
  number->scale = static_cast<uint8_t>(scale);
  number->mark = DecimalMark::kPlain;
  number->size = static_cast<uint32_t>(spelling.size());
  number->data = spelling.data();
  number->mantissa = digits;  // Its low half is `integer`.
}
static_assert(std::endian::native == std::endian::little);

// Reads one to eight bytes without a branch on each of them, since the lengths of numbers are hard to predict.
[[gnu::always_inline]] inline bool read_tiny_number(const char* text, size_t size, int64_t* digits, size_t* scale) {
  const auto part = [text](auto bytes, size_t at) {
    std::memcpy(&bytes, text + at, sizeof bytes);
    return uint64_t{bytes} << 8 * at;
  };
  uint64_t word = size >= 4 ? part(uint32_t{}, 0) | part(uint32_t{}, size - 4)
                            : part(uint8_t{}, 0) | part(uint8_t{}, size / 2) | part(uint8_t{}, size - 1);
  constexpr uint64_t kOnes = 0x0101010101010101;
  word ^= kOnes * '0';
  const uint64_t others = (((word & kOnes * 0x7f) + kOnes * 0x76) | word) & kOnes * 0x80 >> 8 * (8 - size);
  *scale = 0;
  if (others != 0) {
    const size_t point = static_cast<size_t>(std::countr_zero(others)) / 8;
    if ((others & (others - 1)) != 0 || text[point] != '.' || point + 1 == size) return false;
    const uint64_t before = (uint64_t{1} << 8 * point) - 1;
    word = (word & before) | (word >> 8 & ~before);
    *scale = --size - point;
  }
  *digits = value_of_digits(word, size);
  return true;
}

// Returns false for any other text. The result has no spelling.
[[gnu::always_inline]] inline bool parse_short_number(std::string_view text, DecimalMark mark, Value* number) {
  const bool negative = !text.empty() && text[0] == '-';
  const char* const begin = text.data() + negative;
  const size_t size = text.size() - negative;
  if (size == 0 || size > 18) return false;
  int64_t digits = 0;
  size_t scale = 0;
  if (size <= 8 && !read_tiny_number(begin, size, &digits, &scale)) return false;
  for (size_t i = 0; size > 8 && i < size; ++i) {
    if (begin[i] >= '0' && begin[i] <= '9')
      digits = digits * 10 + (begin[i] - '0');
    else if (begin[i] == '.' && scale == 0 && i + 1 < size)
      scale = size - i - 1;
    else
      return false;
  }
  if (scale != 0 && mark != DecimalMark::kPlain && mark != DecimalMark::kPoint) return false;
  set_exact(negative ? -digits : digits, scale, {}, number);
  return true;
}
}  // namespace rs::rows
