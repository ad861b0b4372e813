#include "rows/value/interval.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "format/table/cells.h"
#include "rows/value/cursor.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr int64_t kDaysOfMonth = 30;
constexpr int64_t kBillionths = 1'000'000'000;
constexpr int kMostIntervalParts = 10;  // With these limits, no sum overflows.
constexpr size_t kMostCountDigits = 15;

// The parts of an interval in billionths, so that fractions of months and days can be passed down at the end.
struct IntervalSum {
  __int128 months = 0, days = 0, micros = 0;

  void add(__int128 billionths, const CalendarInterval& unit) {
    months += billionths * unit.months;
    days += billionths * unit.days;
    micros += billionths * unit.micros;
  }
  std::optional<CalendarInterval> total() const {
    const __int128 all_days = days + months % kBillionths * kDaysOfMonth;
    const __int128 nanos = (micros + all_days % kBillionths * kDayMicros) / (kBillionths / 1000);
    const __int128 all_micros = nanos / 1000 - (nanos % 1000 < 0 ? 1 : 0);
    for (const __int128 part : {months / kBillionths, all_days / kBillionths, all_micros})
      if (part != static_cast<int64_t>(part)) return std::nullopt;
    return CalendarInterval{static_cast<int64_t>(months / kBillionths), static_cast<int64_t>(all_days / kBillionths),
                            static_cast<int64_t>(all_micros), static_cast<int>(nanos - all_micros * 1000)};
  }
};

int take_interval_sign(Cursor* in) {
  if (in->take('-')) return -1;
  in->take('+');
  return 1;
}

std::optional<__int128> take_billionths(Cursor* in) {
  __int128 count = 0;
  size_t digits = 0;
  for (; is_ascii_digit(in->peek()) && digits <= kMostCountDigits; ++digits)
    count = count * 10 + (in->take_bytes(1)[0] - '0');
  if (digits == 0 || digits > kMostCountDigits) return std::nullopt;
  return count * kBillionths + (in->take('.') ? in->take_fraction() : 0);
}

std::optional<CalendarInterval> interval_unit_named(std::string_view word) {
  std::string name = absl::AsciiStrToLower(std::string(word));
  if (name.size() > 2 && name.ends_with('s')) name.pop_back();
  if (name == "year" || name == "yr" || name == "y") return CalendarInterval{.months = 12};
  if (name == "quarter") return CalendarInterval{.months = 3};
  if (name == "month" || name == "mon" || name == "mo") return CalendarInterval{.months = 1};
  const std::optional<Ticks> one = parse_duration("1" + std::string(word));
  if (!one || one->micros == 0) return std::nullopt;
  return one->micros % kDayMicros == 0 ? CalendarInterval{.days = one->micros / kDayMicros}
                                       : CalendarInterval{.micros = one->micros};
}

// `in` is after the P.
bool take_iso_interval(Cursor* in, int sign, IntervalSum* sum) {
  constexpr CalendarInterval kUnits[] = {{.months = 12},
                                         {.months = 1},
                                         {.days = 7},
                                         {.days = 1},
                                         {.micros = kHourMicros},
                                         {.micros = kMinuteMicros},
                                         {.micros = kSecondMicros}};
  constexpr std::string_view kLetters = "YMWDHMS";
  constexpr size_t kFirstOfClock = 4;
  size_t next = 0;
  for (bool in_clock = false; !in->done(); ++next) {
    if (!in_clock && in->take('T')) {
      in_clock = true;
      next = kFirstOfClock;
    }
    const int own_sign = take_interval_sign(in);
    const std::optional<__int128> count = take_billionths(in);
    next = kLetters.substr(0, in_clock ? kLetters.size() : kFirstOfClock).find(in->peek(), next);
    if (!count || next == std::string_view::npos) return false;
    in->take_bytes(1);
    sum->add(*count * sign * own_sign, kUnits[next]);
  }
  return next > 0;
}

// In 1 day -02:00:00, each part has its own sign. In -1h30m, the first one has that of all.
bool take_counted_interval(Cursor* in, IntervalSum* sum) {
  int sign = 1;
  for (int parts = 0; parts < kMostIntervalParts; ++parts) {
    if (parts == 0 || in->peek() == ' ' || in->peek() == ',') {
      in->take(',');
      in->skip_spaces();
      sign = take_interval_sign(in);
    }
    const std::string_view rest = in->rest();
    const std::optional<__int128> count = take_billionths(in);
    if (!count) return false;
    if (in->peek() == ':') {
      const std::optional<Ticks> clock = parse_duration(rest);
      if (clock) sum->add(__int128{sign} * kBillionths, {.micros = clock->micros});
      return clock.has_value();
    }
    in->skip_spaces();
    const std::optional<CalendarInterval> unit = interval_unit_named(in->take_letters());
    if (!unit) return false;
    sum->add(*count * sign, *unit);
    if (in->done()) return true;
  }
  return false;
}
}  // namespace

std::optional<CalendarInterval> parse_calendar_interval(std::string_view text) {
  Cursor in(without_spaces(text));
  IntervalSum sum;
  const bool is_negated = in.take("-P");
  const bool is_read =
      is_negated || in.take('P') ? take_iso_interval(&in, is_negated ? -1 : 1, &sum) : take_counted_interval(&in, &sum);
  if (is_read) return sum.total();
  const std::optional<Ticks> duration = parse_duration(text);  // It also knows nanoseconds.
  return duration ? std::optional(CalendarInterval{.micros = duration->micros, .nanos = duration->nanos})
                  : std::nullopt;
}

std::optional<CalendarInterval> as_calendar_interval(const Value& value) {
  if (value.type == Type::kDuration && value.data == nullptr) return CalendarInterval{.micros = value.integer};
  const bool has_text = value.type == Type::kDuration || value.type == Type::kText || value.type == Type::kCell;
  return has_text ? parse_calendar_interval(value.text()) : std::nullopt;
}

std::optional<Value> interval_value(const CalendarInterval& interval, Arena* arena) {
  const __int128 micros = (__int128{interval.months} * kDaysOfMonth + interval.days) * kDayMicros + interval.micros;
  if (micros != static_cast<int64_t>(micros)) return std::nullopt;
  const Value value = Value::of_duration(static_cast<int64_t>(micros));
  if (interval.months == 0 && interval.days == 0) return value;
  std::string text = "P";
  if (interval.months != 0) absl::StrAppend(&text, interval.months, "M");
  if (interval.days != 0) absl::StrAppend(&text, interval.days, "D");
  if (interval.micros != 0) {
    aggregate::Decimal seconds{interval.micros, 6};
    for (; seconds.scale > 0 && seconds.mantissa % 10 == 0; --seconds.scale) seconds.mantissa /= 10;
    char digits[kMaxNumberText];
    text.append("T").append(digits, print_number(exact_value(seconds), digits)).append("S");
  }
  return value.spelled(arena->copy(text));
}
}  // namespace rs::rows
