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

// Each returns null for null and for a missing text, and nullopt if the value cannot be read as that type. A result
// keeps the spelling of its input.
std::optional<Value> as_number(const Value& value);  // The result is kInteger, kDecimal or kFloat.
std::optional<Value> as_time(const Value& value);    // ISO 8601, Apache, syslog, or Unix seconds to nanoseconds.
std::optional<Value> as_duration(const Value& value);
std::optional<Value> as_boolean(const Value& value);
double to_double(const Value& number);

// What a value stands for when it is ordered. Text that reads as a time, a duration or an amount becomes one, and so
// does a kCell that reads as a number; a missing kCell becomes null. Other values are returned unchanged.
Value recognize(const Value& value);

// Both are not null. nullopt: no rule orders the two, such as a time and a word, and the row must be refused.
std::optional<int> compare(const Value& a, const Value& b);
// Both are not null. Values that cannot be compared are unequal.
bool equal(const Value& a, const Value& b);

// Appends bytes whose order is that of recognize(value). It is a total order: booleans, numbers, durations, times, text
// and JSON, with null last in either direction. No key is a prefix of another, so keys can be concatenated.
void put_order_key(const Value& value, bool descending, std::string* out);

// The spelling of the value if it has one, and otherwise its canonical text. Null is empty.
std::string_view to_text(const Value& value, Arena* arena);
// Appends the value as JSON. A kCell is a number if it is spelled as JSON spells numbers, and null if it is empty.
void put_json(const Value& value, std::string* out);

// Appends the value with its type and spelling, as text without a tab or a line break. The form is stored in logs.
void put_typed(const Value& value, std::string* out);
// The inverse of put_typed(). The result refers to `text` or to the arena. nullopt: the text is malformed.
std::optional<Value> read_typed(std::string_view text, Arena* arena);
}  // namespace rs::rows
