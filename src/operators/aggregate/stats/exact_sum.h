// A sum of integers, decimals and floats without any rounding, so that it does not depend on the order of its terms.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "operators/aggregate/stats/big_number.h"
#include "rows/value/value.h"

namespace rs::stats {
// It keeps the greatest scale of its terms. It allocates only for floats, and for sums beyond 64 bits.
class ExactSum {
 public:
  void add(int64_t mantissa, uint8_t scale) {
    int64_t sum = 0;
    if (__builtin_expect(scale != scale_ || __builtin_add_overflow(small_, mantissa, &sum), 0))
      return add_decimal(mantissa, scale);
    small_ = sum;
  }
  void add_decimal(__int128 mantissa, uint8_t scale);
  void add_floats(__int128 mantissa, int exponent);  // Adds finite floats whose sum is mantissa * 2^exponent.
  void add(const rows::Value& number);
  void add_square(const rows::Value& number);

  std::optional<aggregate::Decimal> decimal() const;  // nullopt: a term was a float, or 38 digits do not hold the sum.
  double mean(uint64_t count) const;                  // Rounded once.
  bool is_finite() const { return (flags_ & (kPlusInfinity | kMinusInfinity)) == 0; }
  // A finite sum is numerator() / 10^scale().
  BigNumber numerator() const;
  int scale() const { return scale_; }

  void write(std::string* out) const;  // The same terms give the same bytes, in any order.
  bool is_short() const { return wide_ == nullptr; }
  char* write_short(char* to) const;  // The same in at most 12 bytes. REQUIRES: is_short().
  // Adds a sum that write() has written. Returns false if it is malformed, or its scale is above `most_scale`.
  bool merge(ByteReader& in, int most_scale);

 private:
  // NaN is both infinities. kLong appears only in the written form.
  enum Flag : uint8_t { kFloats = 1, kPlusInfinity = 2, kMinusInfinity = 4, kLong = 8 };
  struct Wide {
    BigNumber decimals;  // In units of 10^-scale_, like small_.
    BigNumber floats;
  };

  Wide& wide();
  [[gnu::noinline]] bool merge_wide(ByteReader& in, uint8_t flags, uint8_t scale);
  void raise_scale(uint8_t scale);
  void add_long(const BigNumber& mantissa, uint8_t scale);
  template <bool kSquared>
  void add_power_of_float(double real);
  BigNumber decimals() const;

  int64_t small_ = 0;
  std::unique_ptr<Wide> wide_;
  uint8_t scale_ = 0, flags_ = 0;
};

inline bool fits_64_bits(__int128 value) { return value == static_cast<int64_t>(value); }
}  // namespace rs::stats
