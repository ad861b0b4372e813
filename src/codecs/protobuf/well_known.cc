#include "codecs/protobuf/well_known.h"

#include "rows/value/interval.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::codecs::protobuf {
namespace {
using Kind = DataType::Kind;
constexpr int64_t kSecondsOfDay = 86'400, kLongestDurationSeconds = 315'576'000'000;

bool lies_in(int64_t number, int64_t lowest, int64_t highest) { return number >= lowest && number <= highest; }

char* spell_timestamp(int64_t seconds, int64_t nanos, bool is_utc, char* to) {
  if (!lies_in(nanos, 0, kSecondNanos - 1)) return nullptr;
  to = spell_instant(seconds / kSecondsOfDay, seconds % kSecondsOfDay * kSecondNanos + nanos, 9, to);
  return is_utc ? put_char('Z', to) : to;
}

char* spell_duration(int64_t seconds, int64_t nanos, char* to) {
  if (!lies_in(seconds, -kLongestDurationSeconds, kLongestDurationSeconds) ||
      !lies_in(nanos, seconds > 0 ? 0 : 1 - kSecondNanos, seconds < 0 ? 0 : kSecondNanos - 1))
    return nullptr;
  if (seconds < 0 || nanos < 0) *to++ = '-';
  return put_char('S', spell_fraction(std::abs(nanos), 9, spell_integer(std::abs(seconds), std::copy_n("PT", 2, to))));
}

char* spell_date(int64_t year, int64_t month, int64_t day, char* to) {
  if (!lies_in(year, 1, 9999) || !lies_in(month, 1, 12) || !lies_in(day, 1, 31)) return nullptr;
  const absl::CivilDay date(year, month, day);
  return date.day() == day ? spell_day(date - absl::CivilDay(1970, 1, 1), to) : nullptr;
}

char* spell_time_of_day(const TimeFields& parts, char* to) {
  const auto [hours, minutes, seconds, nanos] = parts;
  const bool is_valid = lies_in(hours, 0, 23) && lies_in(minutes, 0, 59) && lies_in(seconds, 0, 59) &&
                        lies_in(nanos, 0, kSecondNanos - 1);
  if (!is_valid && parts != TimeFields{24}) return nullptr;
  return spell_clock(((hours * 60 + minutes) * 60 + seconds) * kSecondNanos + nanos, 9, to);
}

std::optional<rows::Ticks> ticks_of(Shape shape, const JsonValue& json, JsonInput* in) {
  if (shape == Shape::kTimeOfDay && !in->integer(Kind::kTime, json)) return std::nullopt;
  if (shape == Shape::kTimeOfDay || shape == Shape::kDuration) {
    if (const std::optional<rows::Ticks> plain = rows::parse_duration(in->text(json))) return plain;
    const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(in->text(json));
    if (!parts || parts->months != 0 || parts->days != 0) return std::nullopt;
    const int64_t borrowed = parts->nanos < 0 ? 1 : 0;
    return rows::Ticks{parts->micros - borrowed, static_cast<int>(parts->nanos + 1000 * borrowed)};
  }
  if (json.is_number()) {
    const std::optional<int64_t> micros = in->integer(Kind::kTimestamp, json);
    return micros ? std::optional(rows::Ticks{*micros}) : std::nullopt;
  }
  const std::optional<rows::Ticks> time = rows::parse_time(in->text(json));
  return time && time->form == rows::Ticks::Form::kComplete ? time : std::nullopt;
}
}  // namespace

char* spell_time(const Field& field, const TimeFields& parts, char* to) {
  const Shape shape = field.message->shape;
  RS_CHECK(shape >= Shape::kTimestamp, "the message is a time");
  const bool is_utc = field.plain.kind == Kind::kTimestampUtc || field.plain.kind == Kind::kTimestampNanosUtc;
  *to++ = '"';
  to = shape == Shape::kTimestamp  ? spell_timestamp(parts[0], parts[1], is_utc, to)
       : shape == Shape::kDuration ? spell_duration(parts[0], parts[1], to)
       : shape == Shape::kDate     ? spell_date(parts[0], parts[1], parts[2], to)
                                   : spell_time_of_day(parts, to);
  return to == nullptr ? nullptr : put_char('"', to);
}

std::optional<TimeFields> time_fields(const Field& field, const JsonValue& json, JsonInput* in) {
  const Shape shape = field.message->shape;
  RS_CHECK(shape >= Shape::kTimestamp, "the message is a time");
  const std::optional<rows::Ticks> ticks = ticks_of(shape, json, in);
  if (!ticks) return std::nullopt;
  const int64_t seconds = rows::floor_divide(ticks->micros, rows::kSecondMicros);
  if (std::abs(seconds) > kLongestDurationSeconds) return std::nullopt;
  const int64_t nanos = (ticks->micros - seconds * rows::kSecondMicros) * 1000 + ticks->nanos;
  RS_CHECK(lies_in(nanos, 0, kSecondNanos - 1), "the fraction is less than a second");
  if (shape == Shape::kTimeOfDay) return TimeFields{seconds / 3600, seconds / 60 % 60, seconds % 60, nanos};
  if (shape == Shape::kDuration && seconds < 0 && nanos > 0) return TimeFields{seconds + 1, nanos - kSecondNanos};
  if (shape != Shape::kDate) return TimeFields{seconds, nanos};
  const absl::CivilDay date = rows::day_of(ticks->micros);
  if (seconds % kSecondsOfDay != 0 || nanos != 0 || date.year() < 1) return std::nullopt;
  return TimeFields{date.year(), date.month(), date.day()};
}
}  // namespace rs::codecs::protobuf
