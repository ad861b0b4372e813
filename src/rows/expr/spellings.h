// The words of SQL that the parser translates into functions and literals.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace rs::rows {
// The T of the function cast_T for a type's name in lower case. Empty if there is no such type.
std::string_view cast_target(std::string_view type);
std::string_view nearest_type_name(std::string_view type);  // Empty if none is near.

// The unit of an interval. Exactly one member is set, because months differ in length.
struct IntervalUnit {
  std::string_view suffix = {};  // As in the literal 5m.
  int months = 0;
};
std::optional<IntervalUnit> interval_unit(std::string_view word);  // In lower case, singular or plural.

// True for the functions of SQL that read the clock or draw random numbers.
bool is_unrepeatable(std::string_view function);

// The parser's name for `interval N month`, which it turns into add_months() if it is added to a time. No function has
// this name, so the binder sees the misplaced ones.
constexpr std::string_view kMonthsCall = "interval month";
}  // namespace rs::rows
