// What a value stands for in a comparison. A text is examined once, so that a constant costs nothing for each row.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "rows/value/convert.h"
#include "rows/value/times.h"
#include "rows/value/value.h"

namespace rs::rows {
// Numbers separated by dots, such as v1.10.2-rc1 or an IPv4 address. Absent numbers are zero.
struct Version {
  std::array<int, 6> numbers = {};
  std::string_view suffix = {};

  bool is_prerelease() const { return suffix.starts_with('-'); }
};
std::optional<Version> parse_version(std::string_view text, size_t least_numbers);

struct Reading {
  // Up to kMissing, this is the order of put_order_key().
  enum class Kind : uint8_t {
    kBoolean,
    kNumber,
    kDuration,
    kTime,
    kVersion,
    kWord,
    kJson,
    kMissing,
    kAmbiguousDate,    // 01/02/2026
    kAmbiguousNumber,  // 1,234 in a column whose decimal mark is not known.
  };
  Kind kind = Kind::kWord;
  Type source = Type::kNull;  // The type of the value that was read.
  Ticks::Form form = Ticks::Form::kComplete;
  bool unit_is_optional = true;  // Of an amount: it can be compared with a bare number, as $5 can and 5% cannot.
  int nanos = 0;                 // See Ticks.
  std::string_view unit = {};    // Of an amount, which is a kNumber: a currency, %, B for bytes, or any other suffix.
  Value value = {};              // Converted if it is a number, a duration or a time. A text keeps its spelling.

  bool is_text() const { return source == Type::kText || source == Type::kCell; }
};
Reading read_value(const Value& value);
std::optional<double> magnitude_of_value(const Value& value);  // A finite number, or the microseconds of a time.

enum class Order : int8_t {
  kLess = -1,
  kEqual,
  kGreater,
  kUnknown,    // One value is missing, so the result is null.
  kUnordered,  // No rule orders the two.
};
inline Order order_from(int difference) { return static_cast<Order>((difference > 0) - (difference < 0)); }

// Two different texts are equal only if both are quantities, as 1s and 1000ms are.
bool may_equal_other_text(const Reading& text);

Order order_of(const Reading& a, const Reading& b);
// Values of different kinds are unequal, which is reported as kGreater. The result is kUnordered only for an ambiguous
// date against a time, and an ambiguous number against a number.
Order equality_of(const Reading& a, const Reading& b);

// These give the same results faster, except that a word in `constant` is ordered by bytes with any text that is not a
// date or a numeric cell. `where name < 'M'` therefore works although a name may look like an amount, as 3M does.
Order order_with_constant(const Value& value, const Reading& constant);
Order equality_with_constant(const Value& value, const Reading& constant);
}  // namespace rs::rows
