#include "operators/weighted/typed_key.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/bytes.h"
#include "base/check.h"
#include "re2/re2.h"
#include "rows/functions/conversion.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::weighted {
namespace {
// Returns nothing if the value needs no other treatment than a cast.
std::optional<rows::Value> text_in_key(std::string_view text, const DataType& type, rows::Arena* arena) {
  if (std::string bytes; type.kind == DataType::Kind::kBlob && absl::Base64Unescape({text.data(), text.size()}, &bytes))
    return rows::Value::of_text(arena->copy(absl::Base64Escape(bytes)));
  const bool has_local_times = type.is_timestamp() && type.is_inferred;
  const auto time = type.kind == DataType::Kind::kDate || has_local_times ? rows::parse_time(text) : std::nullopt;
  if (!time || time->form != rows::Ticks::Form::kComplete) return std::nullopt;
  if (!has_local_times)  // A date is the day that the text names, in whatever zone.
    return rows::converted(rows::Value::of_time(time->micros + time->offset_minutes * rows::kMinuteMicros), type,
                           rows::Conversion::kConstraint, arena);
  // A time without an offset is in the session's zone, whose rules may change while a state holds the key. So it equals
  // only other such times.
  static const RE2 offset(R"(\d:\d\d.*([zZ]|[-+]\d|UTC|GMT))");
  if (RE2::PartialMatch({text.data(), text.size()}, offset)) return std::nullopt;
  return rows::Value::of_text(arena->copy("local " + std::to_string(time->micros)));
}

// Its text is its key, whether or not it fits the type.
bool is_plain_integer(const rows::Value& value) {
  if (value.type != rows::Type::kInteger || value.data == nullptr || value.size == 0) return false;
  const auto is_digit = [](char byte) { return byte >= '0' && byte <= '9'; };
  return !value.text().starts_with('0') && std::ranges::all_of(value.text(), is_digit);
}

// Equal values of the type give results with the same text.
rows::Value value_in_key(const rows::Value& given, const DataType& type, rows::Arena* arena) {
  constexpr rows::ValueRules kRules = {rows::ValueRules::kInfiniteTimes | rows::ValueRules::kExactFloats};
  if (type.kind == DataType::Kind::kAny || (type.is_integer() && is_plain_integer(given))) return given;
  if (given.type >= rows::Type::kText && given.size > 0)
    if (const std::optional<rows::Value> key = text_in_key(given.text(), type, arena)) return *key;
  const std::optional<rows::Value> value = rows::converted(given, type, rows::Conversion::kConstraint, arena, kRules);
  if (!value) return given;
  if (value->type == rows::Type::kFloat && value->real == 0) return rows::Value::of_float(0);
  if (value->type != rows::Type::kDecimal)
    return type.is_number() || type.is_interval() ? rows::without_spelling(*value) : *value;
  aggregate::Decimal number = value->decimal();
  for (; number.scale > 0 && number.mantissa % 10 == 0; --number.scale) number.mantissa /= 10;
  return rows::exact_value(number);
}

std::string_view percent_decoded(std::string_view text, rows::Arena* arena) {
  char* to = arena->reserve(text.size());
  for (size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<uint8_t>(text[at]);
    if (byte == '%' && at + 2 < text.size()) {
      std::from_chars(text.data() + at + 1, text.data() + at + 3, byte, 16);
      at += 2;
    }
    *to++ = static_cast<char>(byte);
  }
  return arena->commit(to);
}
}  // namespace

TypedKey::TypedKey(const std::string& types) : columns_(parse_schema(types).value_or(DataType()).children) {
  for (const DataType& column : columns_) {
    JsonPath path;
    for (const absl::string_view name : absl::StrSplit(column.name, '.')) path.push_back({std::string(name)});
    column_readers_.emplace_back(path);
  }
}

std::string_view TypedKey::of_values(std::span<const rows::Value> values) {
  RS_CHECK(values.size() == columns_.size(), "each column of the key has a type");
  key_.clear();
  for (size_t i = 0; i < values.size(); ++i) {
    const rows::Value value = value_in_key(values[i], columns_[i], &arena_);
    key_.push_back(rows::is_absent(value) ? 'n' : 'v');
    put_string(&key_, rows::to_text(value, &arena_));
  }
  arena_.clear();
  return key_;
}

std::string_view TypedKey::of_row(std::string_view json_object) {
  values_.clear();
  for (rows::JsonReader& reader : column_readers_)
    reader.member(rows::Value::of_json(json_object), &arena_, &values_.emplace_back());
  return of_values(values_);
}

bool TypedKey::take_members(const rows::Value& object) {
  members_.clear();
  values_.clear();
  if (!reader_.members(object, &arena_, &members_) || members_.size() != columns_.size()) return false;
  for (const DataType& column : columns_) {
    const auto member = std::ranges::find_if(members_, [&column](const auto& each) {
      return absl::EqualsIgnoreCase({each.first.data, each.first.size}, column.name);
    });
    if (member == members_.end()) return false;
    values_.push_back(member->second);
  }
  return true;
}

std::string_view TypedKey::of_message(std::string_view json) {
  const std::string_view text = json.size() >= 2 ? json.substr(1, json.size() - 2) : json;
  if (text.starts_with('{') && take_members(rows::Value::of_json(percent_decoded(text, &arena_))))
    return of_values(values_);
  arena_.clear();
  if (columns_.size() > 1) return key_.assign("m").append(text);
  // Four bytes may be a binary integer, which can look like 0007 or 7.00 by chance.
  if (text.size() == sizeof(int32_t) && columns_[0].is_integer()) {
    put_string(&key_.assign("v"), text);
    return key_;
  }
  const rows::Value key = rows::Value::of_text(text);
  return of_values({&key, 1});
}
}  // namespace rs::weighted
