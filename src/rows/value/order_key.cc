// Bytes that sort as their values do.
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <string>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "rows/formats/format.h"
#include "rows/value/collation.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs::rows {
namespace {
void put_big_endian(uint64_t number, size_t bytes, std::string* out) {
  RS_CHECK(bytes <= sizeof number, "a word has eight bytes");
  const uint64_t swapped = __builtin_bswap64(number);
  out->append(reinterpret_cast<const char*>(&swapped) + sizeof number - bytes, bytes);
}

void invert_from(size_t start, std::string* out) {
  char* at = out->data() + start;
  char* const end = out->data() + out->size();
  for (uint64_t word = 0; end - at >= 8; at += 8) {
    std::memcpy(&word, at, sizeof word);
    word = ~word;
    std::memcpy(at, &word, sizeof word);
  }
  for (; at != end; ++at) *at = static_cast<char>(~*at);
}

// A zero byte is followed by 0xff, and two zero bytes end the text.
void put_terminated(std::string_view text, std::string* out) {
  for (size_t zero = text.find('\0'); zero != text.npos; zero = text.find('\0')) {
    out->append(text.substr(0, zero + 1)).push_back('\xff');
    text.remove_prefix(zero + 1);
  }
  out->append(text).append(2, '\0');
}

// A magnitude of digits * 10^exponent.
struct Scientific {
  __int128 digits = 0;
  int exponent = 0;
};

// A float counts as its shortest decimal spelling, so that 0.1 has one key whatever its type is.
Scientific magnitude_of(const Value& number) {
  if (number.type != Type::kFloat) {
    const aggregate::Decimal exact = to_decimal(number);
    return {exact.mantissa < 0 ? -exact.mantissa : exact.mantissa, -int{exact.scale}};
  }
  char text[kMaxNumberText];
  const char* const end =
      std::to_chars(text, text + sizeof text, std::abs(number.real), std::chars_format::scientific).ptr;
  Scientific magnitude{0, 1};
  const char* at = text;
  for (; *at != 'e'; ++at) {
    if (*at == '.') continue;
    magnitude.digits = magnitude.digits * 10 + (*at - '0');
    --magnitude.exponent;
  }
  int exponent = 0;
  std::from_chars(at + 2, end, exponent);
  magnitude.exponent += at[1] == '-' ? -exponent : exponent;
  return magnitude;
}

int count_digits(__int128 number) {
  RS_CHECK(number > 0, "zero has a key of its own");
  const auto high = static_cast<uint64_t>(number >> 64), low = static_cast<uint64_t>(number);
  const int bits = high != 0 ? 128 - std::countl_zero(high) : 64 - std::countl_zero(low);
  const int at_least = (bits - 1) * 30'103 / 100'000 + 1;  // log10(2) is 0.30103.
  return at_least + (number >= power_of_ten(at_least) ? 1 : 0);
}

// Writes a class, then the exponent, and then the digits padded to 38.
void put_number_key(const Value& number, std::string* out) {
  enum Class : char { kMinusInfinity, kNegative, kZero, kPositive, kInfinity, kNaN };
  const int sign = compare_numbers(number, Value::of_integer(0));
  if (sign == 0) return out->push_back(kZero);
  if (number.type == Type::kFloat && !std::isfinite(number.real))
    return out->push_back(std::isnan(number.real) ? kNaN : (sign > 0 ? kInfinity : kMinusInfinity));
  out->push_back(sign > 0 ? kPositive : kNegative);
  const size_t start = out->size();
  const Scientific magnitude = magnitude_of(number);
  const int digits = count_digits(magnitude.digits);
  const __int128 padded = magnitude.digits * power_of_ten(aggregate::kMaxDigits - digits);
  put_big_endian(static_cast<uint64_t>(magnitude.exponent + digits + 0x8000), 2, out);
  put_big_endian(static_cast<uint64_t>(padded >> 64), 8, out);
  put_big_endian(static_cast<uint64_t>(padded), 8, out);
  if (sign < 0) invert_from(start, out);
}

void put_version_key(std::string_view text, std::string* out) {
  const std::optional<Version> version = parse_version(text, 1);
  RS_CHECK(version.has_value(), "it was read as a version");
  for (const int number : version->numbers) put_big_endian(static_cast<uint64_t>(number), 4, out);
  out->push_back(version->is_prerelease() ? 0 : 1);
  put_terminated(version->suffix, out);
}

// The elements of an array follow each other, and so do the values of an object, each after its key. An end precedes
// any element, and null follows them.
void put_elements_key(const Value& json, JsonReader* reader, std::string* out) {
  Arena arena;
  std::vector<Value> elements;
  std::vector<std::pair<Value, Value>> members;
  if (!reader->elements(json, &arena, &elements) && !reader->members(json, &arena, &members))
    return put_terminated(json.text(), out);
  for (const auto& [key, value] : members) elements.insert(elements.end(), {key, value});
  for (Value& element : elements) {
    if (element.type >= Type::kText) element.scale = static_cast<uint8_t>(Collation::kBytes);
    put_order_key(element, false, out);
  }
  out->push_back('\0');
}

// A text that is not of its collation follows those that are.
void put_collated_key(const Value& value, std::string* out) {
  const auto put_kind = [out](Reading::Kind kind) { out->push_back(static_cast<char>(static_cast<int>(kind) + 1)); };
  std::string bytes;
  if (value.type == Type::kJson) {
    put_kind(Reading::Kind::kJson);
    JsonReader reader;
    put_elements_key(value, &reader, out);
  } else if (value.collation() == Collation::kVersions && parse_version(value.text(), 1)) {
    put_kind(Reading::Kind::kVersion);
    put_version_key(value.text(), out);
  } else {
    put_kind(Reading::Kind::kWord);
    const bool is_decoded =
        value.collation() == Collation::kBase64 && absl::Base64Unescape({value.data, value.size}, &bytes);
    put_terminated(is_decoded ? bytes : value.text(), out);
  }
}
}  // namespace

int compare_collated(const Value& a, const Value& b) {
  RS_CHECK(share_collation(a, b), "the caller has tested the collations");
  std::string left, right;
  const bool are_plain = a.collation() == Collation::kBytes && a.type != Type::kJson && b.type != Type::kJson;
  if (!are_plain) {
    put_collated_key(a, &left);
    put_collated_key(b, &right);
  }
  return static_cast<int>(order_from(are_plain ? a.text().compare(b.text()) : left.compare(right)));
}

void put_order_key(const Value& value, bool descending, std::string* out) {
  using enum Reading::Kind;
  if (value.collation() != Collation::kByValue) {
    const size_t start = out->size();
    put_collated_key(value, out);
    if (descending) invert_from(start, out);
    return;
  }
  const Reading reading = read_value(value);
  if (reading.kind == kMissing) return out->push_back('\xff');
  const Reading::Kind kind = reading.kind > kMissing ? kWord : reading.kind;
  const size_t start = out->size();
  out->push_back(static_cast<char>(static_cast<int>(kind) + 1));
  if (kind == kNumber) {
    put_number_key(reading.value, out);
  } else if (kind == kVersion) {
    put_version_key(value.text(), out);
  } else if (kind == kWord || kind == kJson) {
    put_terminated(value.text(), out);
  } else {
    put_big_endian(static_cast<uint64_t>(reading.value.integer) ^ (uint64_t{1} << 63), 8, out);
    put_big_endian(static_cast<uint64_t>(reading.nanos), 2, out);
  }
  if (descending) invert_from(start, out);
}
}  // namespace rs::rows
