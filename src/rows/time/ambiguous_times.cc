#include "rows/time/ambiguous_times.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "re2/re2.h"
#include "rows/value/cursor.h"

namespace rs::rows {
namespace {
bool has_two_digits(std::string_view text, size_t at, int least, int most) {
  RS_CHECK(at <= text.size(), "the caller has checked the length");
  int number = 0;
  return Cursor(text.substr(at)).take_digits(2, 2, &number) && number >= least && number <= most;
}

bool has_month_and_day(std::string_view digits, size_t month_at, size_t day_at) {
  return has_two_digits(digits, month_at, 1, 12) && has_two_digits(digits, day_at, 1, 31);
}
}  // namespace

NameHint hint_of_name(std::string_view name) {
  static const RE2 seconds("(?i)sec(ond)?s?$|^sec(ond)?s|elapsed|uptime|epoch|unix|milli|of.?day|_m?s$");
  static const RE2 dates("(?i)date|datum|day|fecha|serial|when|created|_at$");
  const std::string text(name);
  if (RE2::PartialMatch(text, seconds)) return NameHint::kSeconds;
  return RE2::PartialMatch(text, dates) ? NameHint::kDates : NameHint::kNothing;
}

NumericDate date_in_number(std::string_view text) {
  const std::string_view digits(text.begin(), std::ranges::find_if_not(text, is_ascii_digit));
  const size_t size = digits.size();
  const bool is_whole = size == text.size();
  if (!is_whole && text[size] != '.' && text[size] != ',') return NumericDate::kNone;
  if (size == 5 && digits >= "25569" && digits <= "73050") return NumericDate::kDayNumber;
  if (size == 6 && is_whole &&
      (has_month_and_day(digits, 2, 4) || has_month_and_day(digits, 2, 0) || has_month_and_day(digits, 0, 2)))
    return NumericDate::kShort;
  const bool has_clock =
      (size == 12 || size == 14 || size == 17) && has_two_digits(digits, 8, 0, 23) && has_two_digits(digits, 10, 0, 59);
  const bool is_long =
      ((size == 8 && is_whole) || has_clock) && has_two_digits(digits, 0, 19, 20) && has_month_and_day(digits, 4, 6);
  return is_long ? NumericDate::kLong : NumericDate::kNone;
}

bool starts_with_clock(std::string_view text) {
  Cursor in(text);
  int hour = 0;
  return in.take_digits(1, 2, &hour) && hour < 24 && in.take(':') && has_two_digits(in.rest(), 0, 0, 59);
}

bool is_compact_clock(std::string_view text) {
  return text.size() == 6 && has_two_digits(text, 0, 0, 23) && has_two_digits(text, 2, 0, 59) &&
         has_two_digits(text, 4, 0, 59);
}
}  // namespace rs::rows
