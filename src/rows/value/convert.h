// Reads values as other types, compares them, and writes them as text. All of it is pure: nothing depends on the clock,
// the locale or the machine's time zone, because a replay must compute the same values (E3).
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::rows {
std::string_view type_name(Type type);  // As the manual spells it; kCell is "text".

// True for the spellings of an absent number or time: the empty text, -, NA, N/A, NULL, \N and the like.
bool is_missing_text(std::string_view text);
// Null, or an empty cell. Functions return null for such an argument.
inline bool is_absent(const Value& value) { return value.is_null() || (value.type == Type::kCell && value.size == 0); }
// Null, or a cell that spells a missing value. This is the test of `is null`, coalesce() and count(x).
inline bool is_missing(const Value& value) {
  return value.is_null() || (value.type == Type::kCell && is_missing_text(value.text()));
}

// Each returns null for null and for a missing text, and nullopt if the value cannot be read as that type. A result
// keeps the spelling of its input.
std::optional<Value> as_number(const Value& value);  // The result is kInteger, kDecimal or kFloat.
std::optional<Value> as_time(const Value& value);    // ISO 8601, Apache, syslog, or Unix seconds to nanoseconds.
std::optional<Value> as_duration(const Value& value);
std::optional<Value> as_boolean(const Value& value);
double to_double(const Value& number);  // Correctly rounded.

// Why a value was refused.
struct Reason {
  std::string problem;    // Follows the quoted value: "is not a number".
  std::string_view next;  // A literal.
};
Reason why_not(Type wanted, const Value& value);  // After as_number(), as_time() and so on have failed.

// What a value stands for when it is ordered. Text that reads as a number, a time, a duration or an amount becomes one,
// and a missing kCell becomes null. Other values are returned unchanged.
Value recognize(const Value& value);

// Both are not null. nullopt: no rule orders the two, such as a time and a word, and the row must be refused.
std::optional<int> compare(const Value& a, const Value& b);
Reason why_unordered(const Value& a, const Value& b);  // The problem follows `a`.
// Both are not null. Values that cannot be compared are unequal.
bool equal(const Value& a, const Value& b);

// Appends bytes whose order agrees with compare(). It is a total order: booleans, numbers, durations, times, versions,
// text and JSON, with null last in either direction. No key is a prefix of another, so keys can be concatenated.
void put_order_key(const Value& value, bool descending, std::string* out);

// The spelling of the value if it has one, and otherwise its canonical text. Null is empty.
std::string_view to_text(const Value& value, Arena* arena);
// Appends the value as JSON. A kCell is a number if it is spelled as JSON spells numbers, and null if it is empty.
// NaN and the infinities are null.
void put_json(const Value& value, std::string* out);
// Appends a string with its quotes. A byte that is not valid UTF-8 becomes U+FFFD.
void put_json_string(std::string_view text, std::string* out);

// Appends the value with its type and spelling, as text without a tab or a line break. The form is stored in logs.
void put_typed(const Value& value, std::string* out);
// The inverse of put_typed(). The result refers to `text` or to the arena. nullopt: the text is malformed.
std::optional<Value> read_typed(std::string_view text, Arena* arena);
}  // namespace rs::rows
