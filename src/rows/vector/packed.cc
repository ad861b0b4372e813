#include "rows/vector/packed.h"

#include <bit>
#include <chrono>
#include <optional>

#include "base/check.h"
#include "rows/value/distant_times.h"
#include "rows/value/spelling.h"
#include "rows/value/typed.h"

namespace rs::rows {
namespace {
constexpr size_t kDateBytes = 10;

// It may overwrite 11 bytes.
[[gnu::always_inline]] inline char* put_packed_word(uint8_t tag, int64_t word, char* to) {
  if (tag == kPackedDate) word /= kDayMicros;
  const uint64_t zigzag = static_cast<uint64_t>(word) << 1 ^ static_cast<uint64_t>(word >> 63);
  uint64_t bits = (zigzag & 0x000000000fffffff) | (zigzag & 0x00fffffff0000000) << 4;
  bits = (bits & 0x00003fff00003fff) | (bits & 0x0fffc0000fffc000) << 2;
  bits = (bits & 0x007f007f007f007f) | (bits & 0x3f803f803f803f80) << 1;
  const uint64_t bytes = bits | 0x8080808080808080;
  *to++ = static_cast<char>(tag);
  std::memcpy(to, &bytes, sizeof bytes);
  if (zigzag >> 56 == 0) return to + (std::bit_width(bits) + 7) / 8;
  to[8] = static_cast<char>(zigzag >> 56 | 0x80);
  to[9] = static_cast<char>(0x81);
  return to + 9 + (zigzag >> 63);
}

bool is_spelled_by(Speller spell, int64_t word, const Value& value) {
  char text[kMostSpelledBytes];
  return value.text() == std::string_view(text, spell(word, text));
}

// Returns 0 if the words of this form have to become values first.
uint8_t tag_of_form(const WordForm& form) {
  if (form.type == WordType::kExact && form.spell == nullptr) return kPackedExact + form.scale;
  for (uint8_t tag = kPackedSpelledInteger; tag <= kPackedDate; ++tag)
    if (form == form_of_tag(tag)) return tag;
  return 0;
}
}  // namespace

std::optional<int64_t> day_of_date(std::string_view text) {
  if (text.size() != kDateBytes || text[4] != '-' || text[7] != '-') return std::nullopt;
  bool has_only_digits = true;
  const auto pair_at = [&](size_t at) {
    const unsigned tens = static_cast<uint8_t>(text[at] - '0'), ones = static_cast<uint8_t>(text[at + 1] - '0');
    has_only_digits &= tens <= 9 && ones <= 9;
    return 10 * tens + ones;
  };
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(100 * pair_at(0) + pair_at(2))),
                                         std::chrono::month(pair_at(5)), std::chrono::day(pair_at(8)));
  if (!has_only_digits || !date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

WordForm form_of_tag(uint8_t tag) {
  using enum WordType;
  constexpr WordForm kForms[] = {
      {kExact, 0, spell_integer},    {kFloat}, {kTime}, {kBoolean}, {kBoolean, 0, spell_truth},
      {kTimeText, 0, spell_midnight}};
  RS_CHECK(tag >= kPackedExact && tag <= kPackedDate, "the tag is known");
  if (tag < kPackedSpelledInteger) return {kExact, static_cast<uint8_t>(tag - kPackedExact)};
  return kForms[tag - kPackedSpelledInteger];
}

std::optional<TaggedWord> word_of_value(const Value& value) {
  if (value.mark != DecimalMark::kPlain) return std::nullopt;
  const bool is_spelled = value.data != nullptr;
  const auto tagged = [&value](int tag) { return TaggedWord{static_cast<uint8_t>(tag), value.integer}; };
  switch (value.type) {
    case Type::kInteger:
      if (is_spelled && !is_spelled_by(spell_integer, value.integer, value)) break;
      return tagged(is_spelled ? kPackedSpelledInteger : kPackedExact);
    case Type::kDecimal:
      if (is_spelled || value.scale == 0 || value.scale > kMostWordScale || value.mantissa != value.integer) break;
      return tagged(kPackedExact + value.scale);
    case Type::kFloat:
    case Type::kTime:
      if (is_spelled || is_distant_time(value)) break;
      return tagged(value.type == Type::kFloat ? kPackedFloat : kPackedTime);
    case Type::kBoolean:
      if (is_spelled && !is_spelled_by(spell_truth, value.integer, value)) break;
      return tagged(is_spelled ? kPackedSpelledBoolean : kPackedBoolean);
    case Type::kText:
      if (value.collation() != Collation::kByValue) break;
      if (const std::optional<int64_t> day = day_of_date(value.text()))
        return TaggedWord{kPackedDate, *day * kDayMicros};
      break;
    default:
      break;
  }
  return std::nullopt;
}

char* put_packed(const Value& value, char* to) {
  const std::optional<TaggedWord> tagged = word_of_value(value);
  return tagged ? put_packed_word(tagged->tag, tagged->word, to) : put_typed(value, to);
}

void RowEncoder::begin_batch(const Columns& columns, std::span<const Slot> slots, Selected rows) {
  sources_.clear();
  values_.clear();
  for (const Slot slot : slots) {
    const Vector vector = columns.vector(slot);
    Source& source =
        sources_.emplace_back(Source{packs_ ? tag_of_form(vector.form) : uint8_t{0}, vector.words, vector.nulls});
    if (source.tag == 0) source.values = values_.emplace_back(columns.values_of({&slot, 1}, rows)[slot].data());
  }
}

size_t RowEncoder::most_bytes(uint32_t row) const {
  size_t bytes = sources_.size() * most_typed_bytes(Value());
  for (const Value* const values : values_) bytes += most_typed_bytes(values[row]);
  return bytes;
}

char* RowEncoder::put(uint32_t row, char* to) const {
  if (sources_.empty()) return to;
  for (const Source& source : sources_) {
    if (source.tag == 0)
      to = packs_ ? put_packed(source.values[row], to) : put_typed(source.values[row], to);
    else if (source.nulls == nullptr || source.nulls[row] == 0)
      to = put_packed_word(source.tag, source.words[row], to);
    *to++ = '\t';
  }
  return to - 1;
}
}  // namespace rs::rows
