#include "operators/aggregate/payload.h"

#include "base/check.h"

namespace rs::aggregate {
namespace {
using Wide = unsigned __int128;

char* put_groups(Wide value, char* to) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(static_cast<unsigned char>(value) | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}

}  // namespace

char* put_decimal(const Decimal& number, char* to) {
  RS_CHECK(number.scale <= kMaxDigits, "a scale fits a byte with its top bit set");
  *to++ = static_cast<char>(0x80 | number.scale);
  const Wide sign = number.mantissa < 0 ? ~Wide{0} : Wide{0};
  return put_groups((static_cast<Wide>(number.mantissa) << 1) ^ sign, to);
}

char* put_inner(uint64_t value, char* to) {
  char* const head = to++;
  for (; value != 0; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *head = static_cast<char>(0x80 | (to - head - 1));
  return to;
}

const char* get_inner(const char* at, const char* end, uint64_t* value) {
  if (at == end) return nullptr;
  const size_t groups = static_cast<unsigned char>(*at++) ^ 0x80;
  if (groups > kMaxVarint || groups > static_cast<size_t>(end - at)) return nullptr;
  char plain[kMaxVarint];  // the same groups as a varint, which is checked there
  for (size_t i = 0; i < groups; ++i) {
    if (static_cast<signed char>(at[i]) >= 0) return nullptr;
    plain[i] = static_cast<char>(i + 1 < groups ? at[i] : at[i] ^ 0x80);
  }
  *value = 0;
  if (groups > 0 && (get_varint(plain, plain + groups, value) != plain + groups || *value == 0)) return nullptr;
  return at + groups;
}

const char* get_decimal(const char* at, const char* end, Decimal* number) {
  if (at == end) return nullptr;
  const auto scale = static_cast<unsigned char>(*at++) ^ 0x80;
  Wide folded = 0;
  at = get_groups(at, end, 128, &folded);
  if (at == nullptr || scale > kMaxDigits) return nullptr;
  const auto mantissa = static_cast<__int128>((folded >> 1) ^ (~(folded & 1) + 1));
  *number = {mantissa, static_cast<uint8_t>(scale)};
  return is_valid(*number) ? at : nullptr;
}
}  // namespace rs::aggregate
