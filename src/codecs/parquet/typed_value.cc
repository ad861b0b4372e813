#include "codecs/parquet/typed_value.h"

#include <bit>
#include <cmath>
#include <utility>

#include "base/check.h"
#include "codecs/parquet/print_value.h"
#include "codecs/spelling.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "rows/value/short_number.h"

namespace rs::codecs {
namespace {
// JsonReader reads only objects and arrays, so each value is put into an array.
JsonPath within_first_element(JsonPath path) {
  path.insert(path.begin(), {.index = 0});
  return path;
}

// Integers are often keys, and keys are compared by their spelling.
bool set_spelled_integer(int64_t number, rows::Arena* arena, rows::Value* value) {
  rows::set_exact(number, 0, arena->commit(spell_integer(number, arena->reserve(kSpellingBytes))), value);
  return true;
}

// Two decimals of at most 15 digits never round to the same double, so one that gives this double is its shortest text.
bool set_short_double(double real, rows::Value* value) {
  if (!(std::abs(real) >= 1e-5 && std::abs(real) < 1e9)) return false;
  auto digits = static_cast<int64_t>(real * 1e6 + std::copysign(0.5, real));
  if (static_cast<double>(digits) / 1e6 != real) return false;
  size_t scale = 6;
  for (; scale > 1 && digits % 10 == 0; --scale) digits /= 10;
  rows::set_exact(digits, scale, {}, value);
  return true;
}

bool is_strict_utf8(std::string_view text) {
  while (!text.empty()) {
    const bool is_ascii = text.size() >= 8 && (ByteReader(text).fixed<uint64_t>() & 0x8080808080808080) == 0;
    const size_t valid = is_ascii ? 8 : (text[0] & 0x80) == 0 ? 1 : rows::valid_character_bytes(text);
    if (valid == 0) return false;
    text.remove_prefix(valid);
  }
  return true;
}

bool set_short_decimal(std::string_view bytes, size_t scale, rows::Value* value) {
  if (bytes.empty() || bytes.size() > 16) return false;
  __int128 digits = static_cast<int8_t>(bytes[0]);
  for (const char byte : bytes.substr(1)) digits = digits << 8 | static_cast<uint8_t>(byte);
  rows::set_exact(static_cast<int64_t>(digits), scale, {}, value);
  return digits == static_cast<int64_t>(digits);
}
}  // namespace

ValueMaker::ValueMaker(JsonPath within) : path_(within_first_element(std::move(within))) {}

rows::Value ValueMaker::of_json(std::string_view json, rows::Arena* arena) {
  char* to = arena->reserve(json.size() + 2);
  *to++ = '[';
  to += json.copy(to, json.size());
  *to++ = ']';
  rows::Value value;
  if (!reader_) reader_.emplace(path_);
  reader_->member(rows::Value::of_json(arena->commit(to)), arena, &value);
  return value;
}

rows::Value ValueMaker::through_text(const SchemaNode& leaf, const PlainValues& values, size_t index,
                                     rows::Arena* arena) {
  text_.clear();
  print_value(leaf, values, index, &text_);
  RS_CHECK(!text_.empty(), "every value has a text");
  if (text_[0] != '"' || text_.find('\\') != text_.npos) return of_json(text_, arena);
  return rows::Value::of_text(arena->copy(std::string_view(text_).substr(1, text_.size() - 2)));
}

void ValueMaker::convert(const SchemaNode& leaf, const PlainValues& values, size_t first, std::span<rows::Value> to,
                         rows::Arena* arena) {
  RS_CHECK(first + to.size() <= values.size(), "the values have been decoded");
  // `set` returns false for a value that has to take the way through its text.
  const auto convert_all = [&](const auto& set) {
    size_t index = first;
    for (rows::Value& value : to) {
      if (!set(index, &value)) [[unlikely]]
        value = through_text(leaf, values, index, arena);
      ++index;
    }
  };
  const int64_t* const numbers = values.numbers.data();
  const std::string_view* const bytes = values.bytes.data();
  const auto scale = static_cast<size_t>(leaf.scale);
  const bool is_whole = leaf.physical == Physical::kInt32 || leaf.physical == Physical::kInt64;
  if (leaf.logical == Logical::kDecimal && scale <= 18) {
    convert_all([=](size_t i, rows::Value* value) {
      if (is_whole) rows::set_exact(numbers[i], scale, {}, value);
      return is_whole || set_short_decimal(bytes[i], scale, value);
    });
  } else if (is_whole && leaf.logical <= Logical::kInteger) {
    convert_all([&](size_t i, rows::Value* value) {
      return (numbers[i] >= 0 || !leaf.is_unsigned) && set_spelled_integer(numbers[i], arena, value);
    });
  } else if (leaf.physical == Physical::kDouble) {
    convert_all(
        [=](size_t i, rows::Value* value) { return set_short_double(std::bit_cast<double>(numbers[i]), value); });
  } else if (leaf.physical == Physical::kBoolean) {
    const rows::Value truths[] = {rows::Value::of_boolean(false).spelled("false"),
                                  rows::Value::of_boolean(true).spelled("true")};
    for (rows::Value& value : to) value = truths[numbers[first++] != 0];
  } else {
    convert_all([&](size_t i, rows::Value* value) {
      if (leaf.logical != Logical::kText) return false;
      *value = rows::Value::of_text(bytes[i]);
      return is_strict_utf8(bytes[i]);
    });
  }
}
}  // namespace rs::codecs
