#include "rows/vector/word_operators.h"

#include <algorithm>
#include <bit>
#include <string_view>

#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs::rows {
namespace {
constexpr int kMostProductBits = 62, kMostSummandBits = 61;
// Such a number has at most 15 digits, so it is the shortest text of its double, and has the same order.
constexpr int kMostBitsInDouble = 49;

// Returns the type kNone if no word stands for the value in a comparison.
WordForm form_of_constant(const Value& value, int64_t* word) {
  *word = value.type == Type::kFloat ? std::bit_cast<int64_t>(value.real) : value.integer;
  if (value.type == Type::kBoolean) return {WordType::kBoolean};
  if (value.type == Type::kFloat) return {WordType::kFloat};
  if (value.type == Type::kInteger) return {WordType::kExact};
  if (value.type == Type::kDecimal)
    return value.mantissa == *word && value.scale <= kMostWordScale ? WordForm{WordType::kExact, value.scale}
                                                                    : WordForm();
  const Reading reading = read_value(value);
  if (reading.kind != Reading::Kind::kTime || reading.form != Ticks::Form::kComplete || reading.nanos != 0) return {};
  *word = reading.value.integer;
  return {WordType::kTime};
}

// Equality compares the bytes of a month such as 2026-03, and of two times that are spelled alike. A whole date has no
// other spelling of its kind.
bool may_be_tested_by_bytes(const Vector& operand) {
  if (!operand.is_constant || operand.values->type < Type::kText) return false;
  constexpr size_t kDateBytes = std::string_view("2026-03-01").size();
  const std::string_view text = operand.values->text();
  return text.size() < kDateBytes || !is_ascii_digit(text.back());
}
}  // namespace

bool WordOperators::load_one(const Vector& vector, Operand* operand) const {
  operand->vector = vector;
  operand->size = vector.is_constant ? 1 : size_;
  if (!vector.is_constant) return vector.has_words();
  int64_t word = 0;
  const WordForm form = form_of_constant(*vector.values, &word);
  if (form.type == WordType::kNone) return false;
  room(operand)[0] = word;
  operand->vector = {.form = form, .words = operand->buffer.data()};
  return true;
}

bool WordOperators::load(const Vector& a, const Vector& b, Selected rows) {
  size_ = rows.back() + size_t{1};
  return load_one(a, &left_) && load_one(b, &right_);
}

bool WordOperators::convert_to_floats(Operand* operand) {
  Vector& numbers = operand->vector;
  if (numbers.form.type == WordType::kFloat) return true;
  const std::span<int64_t> to = room(operand);
  if (numbers.form.type == WordType::kShortestDecimal) {
    remove_sign_of_zeros(numbers.words, to);
  } else {
    if (numbers.form.type != WordType::kExact || bits_of(*operand) > kMostBitsInDouble) return false;
    divide_integers(numbers.words, static_cast<double>(static_cast<int64_t>(power_of_ten(numbers.form.scale))), to);
  }
  numbers = {.form = {WordType::kFloat}, .words = to.data(), .nulls = numbers.nulls};
  return true;
}

bool WordOperators::raise_scale(uint8_t scale, Operand* operand) {
  Vector& numbers = operand->vector;
  if (numbers.form.scale == scale) return true;
  const auto factor = static_cast<int64_t>(power_of_ten(scale - numbers.form.scale));
  if (bits_of(*operand) + magnitude_bits({&factor, 1}) > kMostProductBits) return false;
  const std::span<int64_t> to = room(operand);
  multiply_integers(numbers.words, factor, to);
  numbers = {.form = {WordType::kExact, scale}, .words = to.data(), .nulls = numbers.nulls};
  return true;
}

bool WordOperators::align_scales() {
  const uint8_t scale = std::max(left_.vector.form.scale, right_.vector.form.scale);
  return raise_scale(scale, &left_) && raise_scale(scale, &right_);
}

// A constant is mostly the same as in the last batch.
const int64_t* WordOperators::for_each_row(Operand* operand) const {
  if (operand->size == size_) return operand->vector.words;
  const int64_t word = operand->vector.words[0];
  if (operand->repeated.size() < size_ || operand->repeated[0] != word) operand->repeated.assign(size_, word);
  return operand->repeated.data();
}

Vector WordOperators::result(WordForm form) {
  const uint8_t* const left = left_.vector.nulls;
  const uint8_t* const right = right_.vector.nulls;
  if (left == nullptr || right == nullptr)
    return {.form = form, .words = words_.data(), .nulls = left != nullptr ? left : right};
  unite_nulls(left, right, {room_in(&nulls_, size_), size_});
  return {.form = form, .words = words_.data(), .nulls = nulls_.data()};
}

std::optional<Vector> WordOperators::compare(unsigned orders, const Vector& a, const Vector& b, Selected rows) {
  const bool tests_equality = orders == kIfEqual || orders == (kIfLess | kIfGreater);
  if (tests_equality && (may_be_tested_by_bytes(a) || may_be_tested_by_bytes(b))) return std::nullopt;
  if (!load(a, b, rows)) return std::nullopt;
  const Vector& left = left_.vector;
  const Vector& right = right_.vector;
  if (left.has_doubles() || right.has_doubles()) {
    if (!convert_to_floats(&left_) || !convert_to_floats(&right_)) return std::nullopt;
    compare_doubles(orders, for_each_row(&left_), for_each_row(&right_), room());
  } else {
    const bool are_alike = left.form.type == right.form.type || (left.has_times() && right.has_times());
    if (!are_alike || !align_scales()) return std::nullopt;
    compare_integers(orders, for_each_row(&left_), for_each_row(&right_), room());
  }
  return result({WordType::kBoolean});
}

std::optional<Vector> WordOperators::apply(WordOperation operation, const Vector& a, const Vector& b, Selected rows) {
  if (!load(a, b, rows)) return std::nullopt;
  const Vector& left = left_.vector;
  const Vector& right = right_.vector;
  const bool is_right_float = right.form.type == WordType::kFloat;
  if (operation == WordOperation::kDivide || left.form.type == WordType::kFloat || is_right_float) {
    if (!convert_to_floats(&left_) || !convert_to_floats(&right_)) return std::nullopt;
    apply_to_doubles(operation, for_each_row(&left_), for_each_row(&right_), room());
    // An exact number is subtracted by adding its negation, and an exact zero has no sign.
    if (operation == WordOperation::kSubtract && !is_right_float) remove_sign_of_zeros(words_.data(), room());
    return result({WordType::kFloat});
  }
  if (left.form.type != WordType::kExact || right.form.type != WordType::kExact) return std::nullopt;
  const bool multiplies = operation == WordOperation::kMultiply;
  const bool fits = multiplies ? bits_of(left_) + bits_of(right_) <= kMostProductBits
                               : align_scales() && std::max(bits_of(left_), bits_of(right_)) <= kMostSummandBits;
  const auto scale = static_cast<uint8_t>(left.form.scale + (multiplies ? right.form.scale : 0));
  if (!fits || scale > kMostWordScale) return std::nullopt;
  apply_to_integers(operation, for_each_row(&left_), for_each_row(&right_), room());
  return result({WordType::kExact, scale});
}

std::optional<Vector> WordOperators::divide_whole(bool gives_remainder, const Vector& a, const Vector& b,
                                                  Selected rows) {
  const auto is_whole = [](const Vector& numbers) {
    return numbers.form.type == WordType::kExact && numbers.form.scale == 0;
  };
  if (!load(a, b, rows) || !is_whole(left_.vector) || !is_whole(right_.vector)) return std::nullopt;
  const std::span<int64_t> to = room();
  const Vector results = result({WordType::kExact});
  const int64_t* const dividends = for_each_row(&left_);
  const int64_t* const divisors = for_each_row(&right_);
  for (const uint32_t row : rows) {
    if (results.has_null_word(row)) continue;
    if (divisors[row] <= 0) return std::nullopt;
    const int64_t dividend = dividends[row], divisor = divisors[row];
    // Many processors divide 32 bits several times as fast as 64.
    const bool are_short = static_cast<uint64_t>(dividend | divisor) <= UINT32_MAX;
    const int64_t quotient =
        are_short ? static_cast<uint32_t>(dividend) / static_cast<uint32_t>(divisor) : dividend / divisor;
    to[row] = gives_remainder ? dividend - quotient * divisor : quotient;
  }
  return results;
}

std::optional<Vector> WordOperators::to_floats(const Vector& numbers, Selected rows) {
  size_ = rows.back() + size_t{1};
  return load_one(numbers, &left_) && convert_to_floats(&left_) ? std::optional(left_.vector) : std::nullopt;
}
}  // namespace rs::rows
