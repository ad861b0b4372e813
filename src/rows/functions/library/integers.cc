// Functions of whole numbers: bits, divisors, buckets, and the random values that follow from a seed.
#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <numeric>
#include <string>

#include "absl/strings/str_format.h"
#include "base/hash.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
template <class Operation>
Value combine_bits(Operands& in) {
  return Value::of_integer(Operation()(in.integer(0), in.integer(1)));
}
Value invert_bits(Operands& in) { return Value::of_integer(~in.integer(0)); }
Value count_bits(Operands& in) { return Value::of_integer(std::popcount(static_cast<uint64_t>(in.integer(0)))); }

template <bool kLeft>
Value shift_bits(Operands& in) {
  const int64_t number = in.integer(0), count = std::min<int64_t>(in.integer(1), 63);
  if (count < 0) return in.refuse(1, {"is a negative number of bits", "shift in the other direction"});
  if (!kLeft) return Value::of_integer(number >> count);
  if ((number << count) >> count != number || in.integer(1) > 63)
    return in.refuse(0, {"does not fit into 64 bits after the shift", "multiply it by a power of two"});
  return Value::of_integer(number << count);
}

uint64_t magnitude_of(int64_t number) {
  return number < 0 ? 0 - static_cast<uint64_t>(number) : static_cast<uint64_t>(number);
}

template <bool kMultiple>
Value common_factor(Operands& in) {
  const uint64_t a = magnitude_of(in.integer(0)), b = magnitude_of(in.integer(1)), divisor = std::gcd(a, b);
  const __int128 result = kMultiple && divisor > 0 ? __int128{a / divisor} * b : __int128{divisor};
  return result <= INT64_MAX ? Value::of_integer(static_cast<int64_t>(result))
                             : in.refuse(0, {"gives a result that does not fit into 64 bits", {}});
}

Value factorial_of(Operands& in) {
  constexpr int64_t kLargest = 33;  // Its factorial has 37 digits.
  if (in.integer(0) < 0 || in.integer(0) > kLargest) return in.refuse(0, {"is not a number from 0 to 33", {}});
  __int128 product = 1;
  for (int64_t factor = 2; factor <= in.integer(0); ++factor) product *= factor;
  return exact_value({product, 0});
}

// Exact numbers are compared exactly, so that one on a border is in the bucket that begins there.
Value bucket_number(Operands& in) {
  const int64_t count = in.integer(3);
  if (count <= 0 || count > INT32_MAX) return in.refuse(3, {"is not a number of buckets", "write 1 or more"});
  const int direction = compare_numbers(in[2], in[1]);
  const double low = to_double(in[1]), width = to_double(in[2]) - low;
  if (direction == 0 || !std::isfinite(width) || width == 0)
    return in.refuse(2, {"is no upper bound", "write two different, finite bounds"});
  if (std::isnan(to_double(in[0]))) return in.refuse(0, {"is in no bucket", "filter it out with isnan()"});
  if (compare_numbers(in[0], in[1]) * direction < 0) return Value::of_integer(0);
  if (compare_numbers(in[0], in[2]) * direction >= 0) return Value::of_integer(count + 1);
  constexpr int kPlaces = 9;
  const auto is_short = [](const Value& x) {
    return x.type != Type::kFloat && x.scale <= kPlaces && std::abs(to_double(x)) < 1e18;
  };
  const auto units = [](const Value& x) { return to_decimal(x).mantissa * power_of_ten(kPlaces - x.scale); };
  if (is_short(in[0]) && is_short(in[1]) && is_short(in[2]))
    return Value::of_integer(
        static_cast<int64_t>((units(in[0]) - units(in[1])) * count / (units(in[2]) - units(in[1]))) + 1);
  const double place = (to_double(in[0]) - low) / width * static_cast<double>(count);
  return Value::of_integer(std::min(static_cast<int64_t>(place) + 1, count));
}

// The arguments are the seed of the call and the number of the row.
uint64_t random_bits(Operands& in, char part) {
  return hash64(std::to_string(in.integer(1)) + part, static_cast<uint64_t>(in.integer(0)));
}

Value random_fraction(Operands& in) { return Value::of_float(std::ldexp(random_bits(in, 'a') >> 11, -53)); }

Value random_uuid(Operands& in) {
  const uint64_t high = random_bits(in, 'a'), low = random_bits(in, 'b');
  in.empty_buffer() = absl::StrFormat("%08x-%04x-4%03x-%04x-%012x", high >> 32, high >> 16 & 0xffff, high & 0xfff,
                                      0x8000 | low >> 50, low & 0xffff'ffff'ffff);
  return in.buffered();
}

constexpr Function kIntegerFunctions[] = {
    described({Topic::kNumbers, "bitwise_and(a, b)", "integer, integer -> bigint",
               "the bits that both have; in SQL also a & b", "6 & 3"},
              by_row<combine_bits<std::bit_and<>>, Need::kInteger>),
    described({Topic::kNumbers, "bitwise_or(a, b)", "integer, integer -> bigint",
               "the bits that either has; in SQL also a | b", "6 | 3"},
              by_row<combine_bits<std::bit_or<>>, Need::kInteger>),
    described({Topic::kNumbers, "xor(a, b)", "integer, integer -> bigint", "the bits that only one has", "xor(6, 3)"},
              by_row<combine_bits<std::bit_xor<>>, Need::kInteger>),
    described({Topic::kNumbers, "bitwise_not(a)", "integer -> bigint", "inverts all bits; in SQL also ~a", "~5"},
              by_row<invert_bits, Need::kInteger>),
    described({Topic::kNumbers, "shift_left(a, n)", "integer, integer -> bigint",
               "moves the bits up; in SQL also a << n", "1 << 4"},
              by_row<shift_bits<true>, Need::kInteger>),
    described({Topic::kNumbers, "shift_right(a, n)", "integer, integer -> bigint",
               "moves the bits down; in SQL also a >> n", "40 >> 2"},
              by_row<shift_bits<false>, Need::kInteger>),
    described({Topic::kNumbers, "bit_count(a)", "integer -> bigint", "the number of its 64 bits that are set",
               "bit_count(13)"},
              by_row<count_bits, Need::kInteger>),
    described(
        {Topic::kNumbers, "gcd(a, b)", "integer, integer -> bigint", "the greatest common divisor", "gcd(12, 18)"},
        by_row<common_factor<false>, Need::kInteger>),
    described({Topic::kNumbers, "lcm(a, b)", "integer, integer -> bigint", "the least common multiple", "lcm(4, 6)"},
              by_row<common_factor<true>, Need::kInteger>),
    described(
        {Topic::kNumbers, "factorial(n)", "integer -> numeric", "the product of 1 to n, up to 33", "factorial(5)"},
        by_row<factorial_of, Need::kInteger>),
    described({Topic::kNumbers, "width_bucket(x, low, high, n)", "number, number, number, integer -> bigint",
               "which of n equal buckets has x; 0 is below them, and n + 1 above", "width_bucket(35, 0, 100, 10)"},
              by_row<bucket_number, Need::kNumber, Need::kNumber, Need::kNumber, Need::kInteger>),
    internal_function("seeded_random", 2, 2, by_row<random_fraction, Need::kInteger>),
    internal_function("seeded_uuid", 2, 2, by_row<random_uuid, Need::kInteger>),
};
}  // namespace

std::span<const Function> integer_functions() { return kIntegerFunctions; }
}  // namespace rs::rows
