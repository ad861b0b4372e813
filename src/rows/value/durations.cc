// Durations as programs and people write them: 900ms, 1h30m, 2 hours, PT1H30M, 1 day 02:00:00, and clocks such as 9:05.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "base/check.h"
#include "format/table/cells.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr int64_t kSecondNanos = 1'000'000'000;
constexpr int64_t kMinuteNanos = 60 * kSecondNanos, kHourNanos = 60 * kMinuteNanos, kDayNanos = 24 * kHourNanos;

struct DurationUnit {
  std::string_view sign, abbreviation, name;
  int64_t nanos;
};
constexpr DurationUnit kDurationUnits[] = {
    {"ms", "msec", "millisecond", 1'000'000}, {"s", "sec", "second", kSecondNanos},
    {"m", "min", "minute", kMinuteNanos},     {"h", "hr", "hour", kHourNanos},
    {"d", "day", "day", kDayNanos},           {"w", "wk", "week", 7 * kDayNanos},
    {"us", "usec", "microsecond", 1000},      {"ns", "nsec", "nanosecond", 1}};

// A sign must be in lower case, because 5M is five million. Returns 0 for an unknown unit.
int64_t take_duration_unit(Cursor* in) {
  if (in->take("\u00b5s") || in->take("\u03bcs")) return 1000;
  const std::string_view word = in->take_letters();
  const auto is = [word](std::string_view name) {
    const auto same = [](char a, char b) { return (a | 32) == b; };
    const bool plural = word.size() == name.size() + 1 && (word.back() | 32) == 's';
    return std::ranges::equal(word.substr(0, word.size() - (plural ? 1 : 0)), name, same);
  };
  for (const DurationUnit& unit : kDurationUnits)
    if (word == unit.sign || is(unit.abbreviation) || is(unit.name)) return unit.nanos;
  return 0;
}

// Takes a number such as 90 or 1.5, and returns it in billionths.
std::optional<__int128> take_count(Cursor* in) {
  if (!is_ascii_digit(in->peek())) return std::nullopt;
  __int128 count = 0;
  for (int digits = 0; is_ascii_digit(in->peek()); ++digits) {
    if (digits == 14) return std::nullopt;  // With this limit, no product with a unit overflows.
    count = count * 10 + (in->take_bytes(1)[0] - '0');
  }
  return count * kSecondNanos + (in->take('.') ? in->take_fraction() : 0);
}

bool take_clock(Cursor* in, __int128* nanos, Ticks::Form* form) {
  int hours = 0, minutes = 0, seconds = 0, fraction = 0;
  if (!in->take_digits(1, 6, &hours) || !in->take(':') || !in->take_digits(2, 2, &minutes)) return false;
  *form = Ticks::Form::kClock;
  if (in->take(':')) {
    if (!in->take_digits(2, 2, &seconds)) return false;
    if (in->take('.') || in->take(',')) fraction = in->take_fraction();
  } else if (in->take('.')) {  // Only seconds have a fraction, so 1:23.45 is in minutes.
    fraction = in->take_fraction();
    seconds = std::exchange(minutes, hours % 60);
    hours /= 60;
  } else if (in->done()) {
    *form = Ticks::Form::kShortClock;
  }
  in->skip_spaces();
  const bool afternoon = in->take("PM") || in->take("pm");
  if (afternoon || in->take("AM") || in->take("am")) {
    if (hours < 1 || hours > 12) return false;
    hours = hours % 12 + (afternoon ? 12 : 0);
  }
  *nanos += __int128{hours} * kHourNanos + minutes * kMinuteNanos + seconds * kSecondNanos + fraction;
  return minutes < 60 && seconds < 60 && in->done();
}

// Years and months have no fixed length, so they are not accepted. `in` is after the P.
bool take_iso_duration(Cursor* in, __int128* nanos) {
  int parts = 0;
  for (bool clock = false; !in->done() && parts < 5; ++parts) {
    clock = clock || in->take('T');
    const std::optional<__int128> count = take_count(in);
    const char sign = static_cast<char>(in->peek() ^ 32);
    const std::string_view signs = clock ? "hms" : "wd";
    if (!count || signs.find(sign) == signs.npos) return false;
    in->take_bytes(1);
    Cursor unit({&sign, 1});
    *nanos += *count * take_duration_unit(&unit) / kSecondNanos;
  }
  return parts > 0 && in->done();
}

// Units must descend, which keeps most hexadecimal ids from reading as durations.
bool take_counted_units(Cursor* in, __int128* nanos, Ticks::Form* form) {
  for (int64_t previous = INT64_MAX; !in->done();) {
    const Cursor start = *in;
    const std::optional<__int128> count = take_count(in);
    if (!count) return false;
    if (in->peek() == ':') {
      *in = start;
      return take_clock(in, nanos, form);
    }
    in->skip_spaces();
    const int64_t unit = take_duration_unit(in);
    if (unit == 0 || unit >= previous) return false;
    previous = unit;
    *nanos += *count * unit / kSecondNanos;
    in->take(',');
    in->skip_spaces();
  }
  return true;
}
}  // namespace

std::optional<Ticks> parse_duration(std::string_view text) {
  Cursor in(without_spaces(text));
  const bool negative = in.take('-');
  if (in.done()) return std::nullopt;
  Ticks duration;
  __int128 nanos = 0;
  if (in.take('P') ? !take_iso_duration(&in, &nanos) : !take_counted_units(&in, &nanos, &duration.form))
    return std::nullopt;
  RS_CHECK(nanos >= 0, "the sign is applied last");
  if (nanos / 1000 >= INT64_MAX) return std::nullopt;
  if (negative) nanos = -nanos;
  duration.micros = static_cast<int64_t>(nanos / 1000) - (nanos % 1000 < 0 ? 1 : 0);
  duration.nanos = static_cast<int>(nanos - __int128{duration.micros} * 1000);
  return duration;
}

std::optional<Value> as_duration(const Value& value) {
  if (value.type == Type::kDuration || value.is_null()) return value;
  if (value.type != Type::kText && value.type != Type::kCell) return std::nullopt;
  if (const std::optional<Ticks> duration = parse_duration(value.text()))
    return Value::of_duration(duration->micros).spelled(value.text());
  return is_missing_text(value.text()) ? std::optional(Value()) : std::nullopt;
}

char* print_duration(int64_t micros, char* to) {
  const std::string text = micros == 0 ? "0s" : absl::FormatDuration(absl::Microseconds(micros));
  RS_CHECK(text.size() <= kMaxTimeText, "a duration has at most 19 digits and three units");
  return std::ranges::copy(text, to).out;
}
}  // namespace rs::rows
