// A binary number of any length, for sums that must not depend on the order of their terms.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace rs::stats {
// Everything but division is exact. It stores only the digits between its lowest and its highest bit, so a sum of
// floats of similar size takes a few words.
class BigNumber {
 public:
  BigNumber() = default;
  explicit BigNumber(__int128 integer) { add(integer, 0); }

  void add(__int128 mantissa, int exponent);  // Adds mantissa * 2^exponent.
  // It does the same, and is faster if the digits that it changes exist.
  void add_short(int64_t mantissa, int exponent) {
    const ptrdiff_t at = (exponent >> 5) - low_;
    if (at < 0 || at + 2 >= std::ssize(digits_) || additions_ + 1 == kMostAdditions) return add(mantissa, exponent);
    const __int128 shifted = __int128{mantissa} * (int64_t{1} << (exponent & 31));
    int64_t* const digits = digits_.data() + at;
    digits[0] += static_cast<uint32_t>(shifted);
    digits[1] += static_cast<uint32_t>(shifted >> 32);
    digits[2] += static_cast<int64_t>(shifted >> 64);
    ++additions_;
  }
  void add(const BigNumber& other);
  BigNumber times(const BigNumber& other) const;
  BigNumber times_power_of_ten(int exponent) const;
  // The quotient has at least 64 correct bits and is odd if it is inexact, so that to_double() rounds it correctly.
  BigNumber over(uint64_t divisor) const;
  BigNumber over_power_of_ten(int exponent) const;

  double to_double() const;
  double square_root() const;                  // The number itself may be beyond the range of a double.
  std::optional<__int128> to_integer() const;  // nullopt: it has a fraction, or more than 127 bits.

  void write(std::string* out) const;  // Equal numbers give equal bytes.
  bool read(ByteReader& in);           // Returns false if the bytes are malformed.

 private:
  static constexpr uint32_t kMostAdditions = 1u << 29;  // Each adds less than 2^32 to a digit.
  void cover(int from, int to);
  void carry();
  void normalize();
  BigNumber normalized() const;

  // The value is the sum of digits_[i] * 2^(32 * (low_ + i)). Carries wait in the upper halves of the digits. After
  // normalize(), all digits have one sign and at most 32 bits, and those at both ends are not zero.
  std::vector<int64_t> digits_;
  int32_t low_ = 0;
  uint32_t additions_ = 0;  // Since the last normalize().
};

inline uint64_t zigzag(int64_t value) { return static_cast<uint64_t>(value) << 1 ^ static_cast<uint64_t>(value >> 63); }
inline int64_t unzigzag(uint64_t value) { return static_cast<int64_t>(value >> 1 ^ (0 - (value & 1))); }
}  // namespace rs::stats
