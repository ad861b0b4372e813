#include "views/layout.h"

#include <bit>
#include <cmath>

#include "absl/strings/ascii.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/times.h"

namespace rs::views {
namespace {
constexpr size_t kKeyTextBytes = 128;
constexpr uint64_t kSignBit = uint64_t{1} << 63;
// The first byte of a key part. The second kind is for a value that does not have the type of its column.
constexpr char kValuePart = '\1', kOtherPart = '\2', kNullPart = '\3';

void put_ordered(uint64_t number, size_t bytes, std::string* out) {
  const uint64_t ordered = __builtin_bswap64(number);
  out->append(reinterpret_cast<const char*>(&ordered + 1) - bytes, bytes);
}

uint64_t read_ordered(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

void put_signed(int64_t number, std::string* out) {
  put_varint(out, static_cast<uint64_t>(number) << 1 ^ static_cast<uint64_t>(number >> 63));
}

int64_t read_signed(ByteReader* in) {
  const uint64_t zigzag = in->varint();
  return static_cast<int64_t>(zigzag >> 1) ^ -static_cast<int64_t>(zigzag & 1);
}

// Rounding to a double keeps the order, and gives numbers that SQL takes for equal the same bits. NaN is the highest.
uint64_t ordered_bits(const rows::Value& number) {
  const double real = rows::to_double(number) + 0.0;
  const auto bits = std::bit_cast<uint64_t>(real);
  return std::isnan(real) ? UINT64_MAX : real < 0 ? ~bits : bits | kSignBit;
}

void put_text_part(std::string_view text, std::string* key) {
  text = text.substr(0, kKeyTextBytes);
  key->append(1, kValuePart).append(text.substr(0, text.find('\0'))).push_back('\0');
}

bool is_point_in_time(const DataType& column) { return column.is_timestamp() || column.kind == DataType::Kind::kDate; }

// Returns nothing for a value that is not of that type, and null for a missing one.
std::optional<rows::Value> as_type_of(const DataType& column, const rows::Value& value) {
  return column.is_number()         ? rows::as_number(value)
         : is_point_in_time(column) ? rows::as_any_time(value)
                                    : rows::as_boolean(value);
}

bool has_numeric_keys(const DataType& column) {
  return column.is_number() || is_point_in_time(column) || column.kind == DataType::Kind::kBoolean;
}
}  // namespace

std::string table_prefix(uint32_t table) {
  std::string prefix(1, kRowMark);
  put_ordered(table, kTablePrefixBytes - 1, &prefix);
  return prefix;
}

void put_key_part(const DataType& column, const rows::Value& value, std::string* key) {
  if (value.is_null()) return key->push_back(kNullPart);
  if (has_numeric_keys(column)) {
    const std::optional<rows::Value> typed = as_type_of(column, value);
    if (!typed || typed->is_null()) return key->push_back(kOtherPart);
    key->push_back(kValuePart);
    return put_ordered(column.is_number() ? ordered_bits(*typed) : static_cast<uint64_t>(typed->integer) ^ kSignBit, 8,
                       key);
  }
  rows::Arena arena;
  if (column.kind == DataType::Kind::kUuid)
    return put_text_part(absl::AsciiStrToLower(std::string(rows::to_text(value, &arena))), key);
  if (column.kind != DataType::Kind::kAny) return put_text_part(rows::to_text(value, &arena), key);
  rows::Value plain = value;
  if (plain.type >= rows::Type::kText) plain.scale = static_cast<uint8_t>(rows::Collation::kByValue);
  std::string by_value;
  rows::put_order_key(plain, false, &by_value);
  key->push_back(kValuePart);
  put_ordered(hash64(by_value), 8, key);
}

// Without a type, a time equals its number of seconds, and a double any decimal that rounds to it.
bool finds_equal_values(const DataType& column, const rows::Value& value) {
  using enum DataType::Kind;
  if (value.is_null()) return true;
  if (has_numeric_keys(column)) return !as_type_of(column, value).value_or(rows::Value()).is_null();
  if (column.kind == kText || column.kind == kUuid) return value.type == rows::Type::kText;
  if (value.type == rows::Type::kText && value.text().find_first_of("[{") == 0) return false;  // It may equal JSON.
  const rows::Value meant = rows::recognize(value);
  // A column without a type may hold booleans, which equal such values as 'true' and 1.
  return column.kind == kAny && !rows::as_boolean(value) &&
         !(meant.type == rows::Type::kInteger && (meant.integer == 0 || meant.integer == 1)) &&
         (meant.type == rows::Type::kText || (meant.type == rows::Type::kInteger && !rows::likely_unix_time(meant)));
}

bool orders_keys(const DataType& column) {
  return column.is_number() || is_point_in_time(column) || column.kind == DataType::Kind::kText;
}

std::string_view first_key_part(const DataType& column, std::string_view key) {
  return key.substr(0, !is_value_part(key) ? 1 : has_numeric_keys(column) ? 1 + sizeof(uint64_t) : key.find('\0') + 1);
}

bool is_value_part(std::string_view part) { return part.starts_with(kValuePart); }
std::string_view last_part_before_null() { return {&kOtherPart, 1}; }

void put_row_hash(std::string_view row, std::string* key) {
  put_fixed(key, hash64(row));
  put_fixed(key, hash64(row, 1));
}

void put_counted_row(const CountedRow& counted, std::string* out) {
  put_signed(counted.count, out);
  out->append(counted.row);
}

CountedRow read_counted_row(std::string_view value) {
  ByteReader in(value);
  const int64_t count = read_signed(&in);
  return {count, in.raw(in.remaining())};
}

std::string change_key(const ChangePlace& place, uint32_t number) {
  std::string key(1, kChangeMark);
  put_ordered(place.epoch, 8, &key);
  put_ordered(place.piece, 4, &key);
  put_ordered(number, kTablePrefixBytes - 1, &key);
  return key;
}

std::optional<ChangeKey> read_change_key(std::string_view key) {
  if (!key.starts_with(kChangeMark) || key.size() != 16) return std::nullopt;
  return ChangeKey{{read_ordered(key.substr(1, 8)), static_cast<uint32_t>(read_ordered(key.substr(9, 4)))},
                   static_cast<uint32_t>(read_ordered(key.substr(13)))};
}

void put_change(const Change& change, std::string* piece) {
  put_signed(change.before, piece);
  put_signed(change.after, piece);
  put_string(piece, change.row);
}

bool take_change(std::string_view* piece, Change* change) {
  ByteReader in(*piece);
  change->before = read_signed(&in);
  change->after = read_signed(&in);
  change->row = in.string();
  *piece = in.raw(in.remaining());
  return in.ok();
}
}  // namespace rs::views
