#include "codecs/parquet/typed_value.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "codecs/parquet/print_value.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "rows/value/short_number.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::codecs {
namespace {
// JsonReader reads only objects and arrays, so each value is put into an array.
JsonPath within_first_element(JsonPath path) {
  path.insert(path.begin(), {.index = 0});
  return path;
}

// These spell a word as print_value() does.
static_assert(kSpellingBytes <= rows::kMostSpelledBytes);
char* spell_double_bits(int64_t bits, char* to) { return spell_real(std::bit_cast<double>(bits), to); }
char* spell_local_time(int64_t micros, char* to) { return spell_instant(0, micros, 6, to); }
char* spell_utc_time(int64_t micros, char* to) { return std::fill_n(spell_local_time(micros, to), 1, 'Z'); }

// The members are stored one by one, for the reason that set_exact() gives.
void set_text(std::string_view text, rows::Value* value) {
  rows::set_exact(0, 0, text, value);
  value->type = rows::Type::kText;
}

bool read_short_decimal(std::string_view bytes, int64_t* word) {
  if (bytes.empty() || bytes.size() > 16) return false;
  __int128 digits = static_cast<int8_t>(bytes[0]);
  for (const char byte : bytes.substr(1)) digits = digits << 8 | static_cast<uint8_t>(byte);
  *word = static_cast<int64_t>(digits);
  return digits == *word;
}

bool convert_to_micros(const SchemaNode& leaf, std::span<int64_t> words) {
  const bool is_date = leaf.logical == Logical::kDate;
  bool fit = true;
  if (!is_date && leaf.scale == 9) {
    for (int64_t& word : words) {
      fit &= word % 1000 == 0;
      word /= 1000;
    }
    return fit;
  }
  const int64_t unit = is_date ? rows::kDayMicros : leaf.scale == 3 ? 1000 : 1;
  for (int64_t& word : words) fit &= !__builtin_mul_overflow(word, unit, &word) && rows::is_valid_time(word);
  return fit;
}
}  // namespace

// Integers are often keys, and keys are compared by their spelling.
rows::WordForm word_form_of(const SchemaNode& leaf) {
  using enum rows::WordType;
  const bool is_whole = leaf.physical == Physical::kInt32 || leaf.physical == Physical::kInt64;
  if (leaf.physical == Physical::kBoolean) return {kBoolean, 0, spell_truth};
  if (leaf.physical == Physical::kDouble) return {kShortestDecimal, 0, spell_double_bits};
  if (leaf.logical == Logical::kDecimal && (is_whole || leaf.physical >= Physical::kBytes) && leaf.scale >= 0 &&
      leaf.scale <= rows::kMostWordScale)
    return {kExact, static_cast<uint8_t>(leaf.scale)};
  if (is_whole && leaf.logical <= Logical::kInteger) return {kExact, 0, spell_integer};
  if (is_whole && leaf.logical == Logical::kDate && !leaf.is_utc) return {kTimeText, 0, spell_midnight};
  if (leaf.physical == Physical::kInt64 && leaf.logical == Logical::kTimestamp)
    return {kTimeText, 0, leaf.is_utc ? spell_utc_time : spell_local_time};
  return {};
}

bool read_words(const SchemaNode& leaf, const PlainValues& values, size_t first, std::span<int64_t> to) {
  RS_CHECK(first + to.size() <= values.size(), "the values have been decoded");
  if (leaf.physical >= Physical::kBytes)
    return std::ranges::all_of(to, [&](int64_t& word) { return read_short_decimal(values.bytes[first++], &word); });
  std::copy_n(values.numbers.data() + first, to.size(), to.data());
  if (leaf.physical == Physical::kBoolean) return true;
  if (leaf.physical == Physical::kDouble)
    return std::ranges::all_of(
        to, [](int64_t bits) { return std::abs(std::bit_cast<double>(bits)) < rows::kShortestDecimalLimit; });
  if (leaf.logical == Logical::kDate || leaf.logical == Logical::kTimestamp) return convert_to_micros(leaf, to);
  return !leaf.is_unsigned || leaf.logical == Logical::kDecimal ||
         std::ranges::all_of(to, [](int64_t word) { return word >= 0; });
}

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
  const rows::WordForm form = word_form_of(leaf);
  const bool has_words = form.type != rows::WordType::kNone;
  const bool is_text = leaf.logical == Logical::kText && leaf.physical >= Physical::kBytes;
  size_t index = first;
  for (rows::Value& value : to) {
    if (int64_t word = 0; has_words && read_words(leaf, values, index, {&word, 1}))
      rows::set_from_word(form, word, arena, &value);
    else if (is_text && rows::is_strict_utf8(values.bytes[index]))
      set_text(values.bytes[index], &value);
    else
      value = through_text(leaf, values, index, arena);
    ++index;
  }
}
}  // namespace rs::codecs
