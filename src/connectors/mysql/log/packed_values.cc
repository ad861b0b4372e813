#include "connectors/mysql/log/packed_values.h"

#include <algorithm>
#include <charconv>

#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
constexpr uint32_t kGroupDigits = 9, kMostDecimalDigits = 81;
constexpr size_t kBytesOfDigits[kGroupDigits + 1] = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};

// Returns false if the number has more digits than that.
bool put_padded(uint64_t number, size_t digits, std::string* out) {
  char text[20];
  const auto size = static_cast<size_t>(std::to_chars(text, std::end(text), number).ptr - text);
  out->append(digits - std::min(size, digits), '0').append(text, size);
  return size <= digits;
}

void put_clock(uint64_t hours, uint64_t packed, std::string* out) {
  put_padded(hours, 2, out);
  put_padded(packed >> 30 & 63, 2, &out->append(":"));
  put_padded(packed >> 24 & 63, 2, &out->append(":"));
  put_padded(packed & 0xffffff, 6, &out->append("."));
}
}  // namespace

// Each group of nine digits has four bytes, and the groups are aligned at the point. A negative number has all bits
// inverted, and then the first bit of any number is inverted.
bool print_decimal(ByteReader* in, uint32_t precision, uint32_t scale, std::string* out) {
  if (precision == 0 || precision > kMostDecimalDigits || scale > precision) return false;
  std::string digits;
  bool is_negative = false;
  for (uint32_t whole = precision - scale; digits.size() < precision;) {
    const size_t done = digits.size();
    const size_t count =
        done < whole ? (whole - done - 1) % kGroupDigits + 1 : std::min<size_t>(precision - done, kGroupDigits);
    const uint64_t sign = uint64_t{0x80} << 8 * (kBytesOfDigits[count] - 1);
    uint64_t group = big_endian(in->raw(kBytesOfDigits[count]));
    if (done == 0) is_negative = (group & sign) == 0;
    if (done == 0) group ^= sign;
    if (is_negative) group ^= 2 * sign - 1;
    if (!in->ok() || !put_padded(group, count, &digits)) return false;
  }
  const size_t point = precision - scale, first = std::min(digits.find_first_not_of('0'), digits.size());
  if (is_negative && first < digits.size()) out->push_back('-');
  first < point ? out->append(digits, first, point - first) : out->append("0");
  if (scale > 0) out->append(".").append(digits, point);
  return true;
}

void print_datetime(int64_t packed, std::string* out) {
  const auto bits = static_cast<uint64_t>(packed);
  put_padded((bits >> 46) / 13, 4, out);
  put_padded((bits >> 46) % 13, 2, &out->append("-"));
  put_padded(bits >> 41 & 31, 2, &out->append("-"));
  put_clock(bits >> 36 & 31, bits, &out->append(" "));
}

void print_duration(int64_t packed, std::string* out) {
  const uint64_t bits = packed < 0 ? -static_cast<uint64_t>(packed) : static_cast<uint64_t>(packed);
  put_clock(bits >> 36 & 1023, bits, &out->append(packed < 0 ? "-" : ""));
}
}  // namespace rs::mysql
