#include "codecs/parquet/print_value.h"

#include <bit>
#include <cmath>

#include "base/bytes.h"
#include "base/check.h"
#include "format/json/json_null.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"

namespace rs::codecs {
namespace {
float half_float(std::string_view bytes) {
  const auto bits = ByteReader(bytes).fixed<uint16_t>();
  const int exponent = bits >> 10 & 31, fraction = bits & 1023;
  const float size = exponent == 31  ? (fraction == 0 ? INFINITY : NAN)
                     : exponent == 0 ? std::ldexp(static_cast<float>(fraction), -24)
                                     : std::ldexp(static_cast<float>(fraction + 1024), exponent - 25);
  return bits >> 15 != 0 ? -size : size;
}

// DuckDB writes the largest number of the physical type for an infinite date or time.
void print_temporal(const SchemaNode& leaf, int64_t ticks, std::string* out) {
  const int64_t infinite = leaf.physical == Physical::kInt32 ? INT32_MAX : INT64_MAX;
  out->push_back('"');
  if (ticks == infinite || ticks == -infinite) {
    out->append(ticks < 0 ? "-infinity" : "infinity");
  } else {
    if (leaf.logical == Logical::kDate) print_day(ticks, out);
    if (leaf.logical == Logical::kTime) print_clock(ticks, leaf.scale, out);
    if (leaf.logical == Logical::kTimestamp) print_instant(0, ticks, leaf.scale, out);
    if (leaf.is_utc) out->push_back('Z');
  }
  out->push_back('"');
}

void print_int96(std::string_view bytes, std::string* out) {
  constexpr int64_t kJulianDayOf1970 = 2'440'588;
  ByteReader in(bytes);
  const auto nanos = in.fixed<int64_t>();
  print_instant(in.fixed<int32_t>() - kJulianDayOf1970, nanos, 9, &out->append(1, '"'));
  out->push_back('"');
}

void print_json(std::string_view text, bool keeps_null, std::string* out) {
  thread_local JsonScanner scanner({});
  if (!scanner.scan(text)) return rows::put_json_string(text, out);
  if (keeps_null && scanner.whole().kind == JsonSpan::Kind::kNull)
    out->append(kJsonNull);
  else
    put_strict_json(scanner.whole().in(text), out);
}

void print_bytes(const SchemaNode& leaf, std::string_view bytes, std::string* out) {
  if (leaf.logical == Logical::kText) return rows::put_json_string(bytes, out);
  if (leaf.logical == Logical::kJson) return print_json(bytes, leaf.keeps_json_null, out);
  if (leaf.logical == Logical::kUuid) return print_uuid(bytes, out);
  if (leaf.logical == Logical::kInterval) return print_interval(bytes, out);
  if (leaf.logical == Logical::kFloat16) return print_real(half_float(bytes), out);
  if (leaf.logical == Logical::kDecimal && bytes.size() <= kLongestDecimalBytes)
    return print_long_decimal(bytes, leaf.scale, out);
  if (leaf.physical == Physical::kInt96) return print_int96(bytes, out);
  print_blob(bytes, out);
}

void print_whole(const SchemaNode& leaf, int64_t number, std::string* out) {
  const auto bits = static_cast<uint64_t>(number);
  if (leaf.logical == Logical::kDecimal) return print_decimal(number, leaf.scale, out);
  if (leaf.logical == Logical::kDate || leaf.logical == Logical::kTime || leaf.logical == Logical::kTimestamp)
    return print_temporal(leaf, number, out);
  if (!leaf.is_unsigned) return print_integer(number, out);
  print_integer(leaf.physical == Physical::kInt32 ? static_cast<uint32_t>(bits) : bits, out);
}
}  // namespace

void print_value(const SchemaNode& leaf, const PlainValues& values, size_t value, std::string* out) {
  RS_CHECK(leaf.physical != Physical::kGroup, "only a leaf has values");
  switch (leaf.physical) {
    case Physical::kBoolean:
      out->append(values.numbers[value] != 0 ? "true" : "false");
      return;
    case Physical::kInt32:
    case Physical::kInt64:
      return print_whole(leaf, values.numbers[value], out);
    case Physical::kFloat:
      return print_real(std::bit_cast<float>(static_cast<int32_t>(values.numbers[value])), out);
    case Physical::kDouble:
      return print_real(std::bit_cast<double>(values.numbers[value]), out);
    default:
      return print_bytes(leaf, values.bytes[value], out);
  }
}
}  // namespace rs::codecs
