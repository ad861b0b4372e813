#include "rows/vector/vector.h"

#include <bit>
#include <cmath>
#include <string_view>

#include "base/check.h"
#include "rows/value/numbers.h"
#include "rows/value/short_number.h"

namespace rs::rows {
namespace {
[[gnu::always_inline]] inline std::string_view spelling_of_word(const WordForm& form, int64_t word, Arena* arena) {
  if (form.spell == nullptr) return {};
  return arena->commit(form.spell(word, arena->reserve(kMostSpelledBytes)));
}

// Two decimals of at most 15 digits never round to the same double, so one that gives this double is its shortest text.
bool set_short_double(double real, Value* value) {
  if (!(std::abs(real) >= 1e-5 && std::abs(real) < 1e9)) return false;
  auto digits = static_cast<int64_t>(real * 1e6 + std::copysign(0.5, real));
  if (static_cast<double>(digits) / 1e6 != real) return false;
  size_t scale = 6;
  for (; scale > 1 && digits % 10 == 0; --scale) digits /= 10;
  set_exact(digits, scale, {}, value);
  return true;
}

void set_shortest_decimal(const WordForm& form, int64_t word, Arena* arena, Value* value) {
  if (set_short_double(std::bit_cast<double>(word), value)) return;
  const aggregate::NumberFault fault = parse_number(Value::of_text(spelling_of_word(form, word, arena)), value);
  RS_CHECK(fault == aggregate::NumberFault::kNone, "the text of a finite double is a number");
}

// The members are stored one by one, for the reason that set_exact() gives.
[[gnu::always_inline]] inline void set_word_inline(const WordForm& form, int64_t word, Arena* arena, Value* value) {
  if (form.type == WordType::kShortestDecimal) return set_shortest_decimal(form, word, arena, value);
  set_exact(form.type == WordType::kTimeText ? 0 : word, form.scale, spelling_of_word(form, word, arena), value);
  if (form.type == WordType::kExact) return;
  if (form.type == WordType::kFloat) {
    value->type = Type::kFloat;
    value->real = std::bit_cast<double>(word);
  } else if (form.type == WordType::kBoolean) {
    value->type = Type::kBoolean;
  } else {
    value->type = form.type == WordType::kTime ? Type::kTime : Type::kText;
  }
}
}  // namespace

void Dictionary::reset(size_t entries) {
  id = std::make_shared<char>();
  values.resize(entries);
  texts = Arena();
}

Vector Vector::from_row(size_t first) const {
  const auto moved = [first](const auto* pointer) { return pointer != nullptr ? pointer + first : nullptr; };
  return is_constant ? *this : Vector{form, moved(words), moved(nulls), dictionary, moved(codes), moved(values)};
}

void set_from_word(const WordForm& form, int64_t word, Arena* arena, Value* value) {
  set_word_inline(form, word, arena, value);
}

void copy_values(const Vector& vector, Selected rows, Arena* arena, Value* to) {
  const Vector from = vector;  // The compiler can keep this copy in registers.
  if (from.values != nullptr) {
    const uint32_t mask = from.is_constant ? 0 : UINT32_MAX;
    for (const uint32_t row : rows) to[row] = from.values[row & mask];
  } else if (from.dictionary != nullptr) {
    const Value* const entries = from.dictionary->values.data();
    for (const uint32_t row : rows) to[row] = entries[from.codes[row]];
  } else {
    RS_CHECK(from.has_words(), "a vector has one of the three forms");
    for (const uint32_t row : rows) {
      if (from.has_null_word(row))
        to[row] = Value();
      else
        set_word_inline(from.form, from.words[row], arena, &to[row]);
    }
  }
}

Value value_at(const Vector& vector, uint32_t row, Arena* arena) {
  constexpr uint32_t kFirstRow = 0;
  Value value;
  copy_values(vector.from_row(row), {&kFirstRow, 1}, arena, &value);
  return value;
}
}  // namespace rs::rows
