#include "rows/functions/short_condition.h"

#include <algorithm>

#include "base/check.h"
#include "format/table/cell_number.h"
#include "format/table/cells.h"
#include "rows/value/numbers.h"

namespace rs::rows {
ShortCondition::ShortCondition(std::string_view sign, std::string_view word, bool numeric)
    : word_(word),
      numeric_(numeric),
      if_less_(sign == "<" || sign == "<=" || sign == "!="),
      if_equal_(sign == "=" || sign == "<=" || sign == ">="),
      if_greater_(sign == ">" || sign == ">=" || sign == "!="),
      orders_(if_less_ != if_greater_) {
  const Value text = Value::of_text(word_);
  const Value constant = numeric ? as_number(text).value_or(Value()) : text;
  constant_ = read_value(constant);
  if (sign == "~") pattern_.emplace(word, Regex::Prefer::kFirst, Regex::Unit::kCharacters);
  ok_ = pattern_ ? pattern_->ok() : (if_less_ || if_equal_ || if_greater_) && !constant.is_null();
}

std::optional<bool> ShortCondition::test(const Value& value, Arena* arena) {
  RS_CHECK(ok_, "the condition was checked with the job");
  if (numeric_ && !pattern_) return test_number(value);
  const bool has_text = value.type >= Type::kText || value.data != nullptr;
  const std::string_view text = has_text ? value.text() : to_text(value, arena);
  if (pattern_) return search(text);
  if (!orders_) {
    if (value.is_null() && word_ == "null") return if_equal_;
    if (word_ == "true" || word_ == "false")  // Excel writes TRUE, and Python True.
      return std::ranges::equal(text, word_, [](char a, char b) { return (a | ' ') == b; }) == if_equal_;
    if (text == word_ || compares_bytes()) return (text == word_) == if_equal_;
    const Order order = equality_with_constant(value, constant_);
    return order == Order::kUnordered ? std::nullopt : std::optional((order == Order::kEqual) == if_equal_);
  }
  if (text.empty() || text == "-") return false;
  // A number in quotes asks for the order of bytes.
  const bool is_quoted_number = constant_.kind == Reading::Kind::kNumber && constant_.unit.empty() &&
                                constant_.value.type != Type::kFloat && is_ascii_digit(word_.back());
  return is_quoted_number ? accepts(text.compare(word_)) : verdict(order_with_constant(value, constant_));
}

std::optional<bool> ShortCondition::verdict(Order order) const {
  if (order == Order::kUnordered) return std::nullopt;
  return order != Order::kUnknown && accepts(static_cast<int>(order));
}

std::optional<bool> ShortCondition::test_number(const Value& value) const {
  using aggregate::NumberFault;
  if (value.is_number()) return accepts(compare_numbers(value, constant_.value));
  if (value.is_null()) return false;
  if (value.type == Type::kText || value.type == Type::kCell) {
    Value number;
    const NumberFault fault = parse_number(value, &number);
    if (fault == NumberFault::kNone) return accepts(compare_numbers(number, constant_.value));
    // A word such as NA is unequal to every number, as other words are.
    if (fault == NumberFault::kMissing)
      return !orders_ && !if_equal_ && std::ranges::any_of(value.text(), is_ascii_letter);
    aggregate::Decimal other_mark;
    if (!orders_ && !is_ascii_letter(value.data[0]) &&
        parse_cell_number(value.text(), DecimalMark::kAuto, &other_mark) != NumberFault::kNotANumber)
      return std::nullopt;
  }
  if (!orders_) return !if_equal_;
  return value.type == Type::kBoolean ? std::nullopt : verdict(order_with_constant(value, constant_));
}

// A row is one line, so ^ and $ do not match at a line break within a cell.
bool ShortCondition::search(std::string_view text) {
  if (text.find('\n') == text.npos) return pattern_->matches(text);
  one_line_ = text;
  std::ranges::replace(one_line_, '\n', kCellBreak);
  return pattern_->matches(one_line_);
}

bool ShortCondition::wants_number(const Value& refused) const {
  const Reading reading = read_value(refused);
  const bool has_unit = reading.kind == Reading::Kind::kDuration || reading.kind == Reading::Kind::kTime ||
                        reading.kind == Reading::Kind::kAmbiguousDate || !reading.unit.empty();
  return numeric_ && !has_unit;
}

Reason ShortCondition::why_refused(const Value& value) const {
  if (wants_number(value)) return why_not(Type::kDecimal, value);
  return why_unordered(value, numeric_ ? constant_.value : Value::of_text(word_));
}
}  // namespace rs::rows
