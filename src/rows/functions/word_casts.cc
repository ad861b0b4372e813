#include "rows/functions/word_casts.h"

#include <algorithm>

#include "rows/functions/short_operands.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
bool read_number_or_text(const Value& value, ShortNumber* number) {
  if (value.type != Type::kText) return read_short_number(value, number);
  return value.mark == DecimalMark::kPlain && read_short_number(Value::of_cell(value.text()), number);
}
}  // namespace

Vector dates_of_times(const Vector& times, Selected rows, std::vector<int64_t>* buffer) {
  return mapped_words(times, rows, {WordType::kTime, 0, spell_midnight}, buffer,
                      [](int64_t time) { return floor_to(time, kDayMicros); });
}

std::optional<Vector> DecimalWords::cast(const Vector& from, Selected rows, int64_t precision, int64_t scale) {
  const bool has_words = from.form.type == WordType::kExact;
  if (scale > kMostWordScale || (!has_words && (from.values == nullptr || from.is_constant))) return std::nullopt;
  const auto places = static_cast<uint8_t>(scale);
  const __int128 limit = ShortNumber{1}.at_scale(static_cast<uint8_t>(std::min<int64_t>(precision, kMostWordScale)));
  int64_t* const words = room_in(&words_, rows.back() + size_t{1});
  uint8_t* const nulls = room_in(&nulls_, rows.back() + size_t{1});
  bool has_nulls = false;
  for (const uint32_t row : rows) {
    const bool is_null = has_words ? from.has_null_word(row) : from.values[row].is_null();
    ShortNumber number;
    if (!is_null && has_words) number = {from.words[row], from.form.scale};
    if (!is_null && !has_words && !read_number_or_text(from.values[row], &number)) return std::nullopt;
    const __int128 digits = number.scale <= places ? number.at_scale(places) : limit;
    if (digits >= limit || digits <= -limit) return std::nullopt;
    words[row] = static_cast<int64_t>(digits);
    nulls[row] = is_null ? 1 : 0;
    has_nulls |= is_null;
  }
  return Vector{.form = {WordType::kExact, places}, .words = words, .nulls = has_nulls ? nulls : nullptr};
}
}  // namespace rs::rows
