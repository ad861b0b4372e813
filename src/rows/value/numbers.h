// Numbers of the three types kInteger, kDecimal and kFloat.
#pragma once
#include <cstddef>

#include "format/decimal.h"
#include "rows/value/value.h"

namespace rs::rows {
__int128 power_of_ten(int exponent);  // From 0 to 38.

// `number` is kInteger or kDecimal.
inline aggregate::Decimal to_decimal(const Value& number) {
  return number.type == Type::kInteger ? aggregate::Decimal{number.integer, 0} : number.decimal();
}
// A kInteger if the number has no point and fits, and otherwise a kDecimal.
inline Value exact_value(const aggregate::Decimal& number) {
  const auto narrow = static_cast<int64_t>(number.mantissa);
  return number.scale == 0 && narrow == number.mantissa ? Value::of_integer(narrow) : Value::of_decimal(number);
}
inline Value without_spelling(Value value) {
  if (value.type >= Type::kText) return value;
  value.data = nullptr;
  value.size = 0;
  value.mark = DecimalMark::kPlain;
  return value;
}

// Reads a kText or kCell. The fault is never kTooLong, because such a number is a float.
aggregate::NumberFault parse_number(const Value& text, Value* number);

// As in SQL, NaN equals itself and is greater than every other number.
int compare_numbers(const Value& a, const Value& b);

// The product is a float if no decimal holds it.
Value multiply_numbers(const Value& a, const Value& b);

constexpr size_t kMaxNumberText = 48;
char* print_number(const Value& number, char* to);  // Ignores the spelling. Returns the end of the text.
}  // namespace rs::rows
