#include "rows/parquet/interval_text.h"

#include <algorithm>
#include <span>
#include <utility>

#include "rows/value/times.h"

namespace rs::codecs {
namespace {
struct CalendarUnit {
  std::string_view name;
  int months = 0, days = 0;
};
constexpr CalendarUnit kIsoCalendarUnits[] = {{"Y", 12}, {"M", 1}, {"W", 0, 7}, {"D", 0, 1}};
constexpr CalendarUnit kNamedCalendarUnits[] = {{"year", 12}, {"month", 1}, {"mon", 1}, {"week", 0, 7}, {"day", 0, 1}};

int take_interval_sign(rows::Cursor* in) {
  if (in->take('-')) return -1;
  in->take('+');
  return 1;
}

std::optional<int64_t> take_interval_count(rows::Cursor* in) {
  constexpr int kMostDigits = 15;  // With this limit, no product with a unit overflows.
  int64_t count = 0;
  int digits = 0;
  for (; rows::is_ascii_digit(in->peek()) && digits < kMostDigits; ++digits)
    count = count * 10 + (in->take_bytes(1)[0] - '0');
  return digits > 0 ? std::optional(count) : std::nullopt;
}

// Takes the whole years, months, weeks and days with which the text continues, in this order.
void take_calendar_parts(std::span<const CalendarUnit> units, rows::Cursor* in, IntervalParts* parts) {
  for (const CalendarUnit& unit : units) {
    rows::Cursor at = *in;
    const int sign = take_interval_sign(&at);
    const std::optional<int64_t> count = take_interval_count(&at);
    at.skip_spaces();
    if (!count || !at.take(unit.name)) continue;
    at.take('s');
    at.take(',');
    at.skip_spaces();
    parts->months += sign * *count * unit.months;
    parts->days += sign * *count * unit.days;
    *in = at;
  }
}

// `in` is after the P. Its sign applies to all parts.
std::optional<IntervalParts> read_iso_interval(rows::Cursor in, int whole_sign) {
  constexpr int64_t kBillion = 1'000'000'000;
  constexpr std::pair<char, int> kSeconds[] = {{'H', 3600}, {'M', 60}, {'S', 1}};
  if (in.done() || in.rest().ends_with('T')) return std::nullopt;
  IntervalParts parts;
  take_calendar_parts(kIsoCalendarUnits, &in, &parts);
  if (!in.done() && !in.take('T')) return std::nullopt;
  __int128 nanos = 0;
  for (const auto& [letter, seconds] : kSeconds) {
    rows::Cursor at = in;
    const int sign = whole_sign * take_interval_sign(&at);
    const std::optional<int64_t> count = take_interval_count(&at);
    const int fraction = at.take('.') ? at.take_fraction() : 0;
    if (!count || !at.take(letter)) continue;
    nanos += (__int128{*count} * kBillion + fraction) * seconds * sign;
    in = at;
  }
  const __int128 micros = nanos / 1000 - (nanos % 1000 < 0 ? 1 : 0);
  if (!in.done() || micros != static_cast<int64_t>(micros)) return std::nullopt;
  return IntervalParts{whole_sign * parts.months, whole_sign * parts.days, static_cast<int64_t>(micros),
                       static_cast<int>(nanos - micros * 1000)};
}
}  // namespace

std::optional<IntervalParts> parse_interval(std::string_view text) {
  rows::Cursor in(text);
  if (in.take('P') || in.take("-P")) return read_iso_interval(in, text[0] == '-' ? -1 : 1);
  IntervalParts parts;
  take_calendar_parts(kNamedCalendarUnits, &in, &parts);
  if (in.done() && !text.empty()) return parts;
  in.take('+');
  const std::optional<rows::Ticks> rest = rows::parse_duration(in.rest());
  if (!rest) return std::nullopt;
  return IntervalParts{parts.months, parts.days, rest->micros, rest->nanos};
}

std::optional<ClockParts> parse_clock(std::string_view text) {
  const size_t zone = std::min(text.find_first_of("Z+-"), text.size());
  const std::optional<rows::Ticks> clock = rows::parse_duration(text.substr(0, zone));
  if (!clock || clock->form == rows::Ticks::Form::kComplete || clock->micros > rows::kDayMicros) return std::nullopt;
  ClockParts parts{.nanos = clock->micros * 1000 + clock->nanos};
  rows::Cursor in(text.substr(zone));
  if (!in.done() && (!rows::take_zone(&in, &parts.offset_seconds) || !in.done())) return std::nullopt;
  return parts;
}
}  // namespace rs::codecs
