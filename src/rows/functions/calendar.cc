// Functions that take times apart, round them and measure between them. All of them work in UTC.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/time/time.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/settings.h"
#include "rows/time/pinned_zone.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr std::string_view kPartNames[] = {"year", "quarter", "month",  "week",        "day",
                                           "hour", "minute",  "second", "millisecond", "microsecond",
                                           "dow",  "isodow",  "doy",    "isoyear",     "epoch"};
constexpr std::pair<std::string_view, DatePart> kPartAliases[] = {{"y", DatePart::kYear},
                                                                  {"mon", DatePart::kMonth},
                                                                  {"w", DatePart::kWeek},
                                                                  {"d", DatePart::kDay},
                                                                  {"h", DatePart::kHour},
                                                                  {"m", DatePart::kMinute},
                                                                  {"min", DatePart::kMinute},
                                                                  {"s", DatePart::kSecond},
                                                                  {"sec", DatePart::kSecond},
                                                                  {"ms", DatePart::kMillisecond},
                                                                  {"us", DatePart::kMicrosecond},
                                                                  {"dayofweek", DatePart::kDayOfWeek},
                                                                  {"weekday", DatePart::kDayOfWeek},
                                                                  {"dayofyear", DatePart::kDayOfYear},
                                                                  {"dayofmonth", DatePart::kDay},
                                                                  {"weekofyear", DatePart::kWeek}};

// As in DuckDB, buckets are aligned with Monday, 2000-01-03.
constexpr int64_t kBucketOrigin = 10'959 * kDayMicros;

int months_in(DatePart unit) { return unit == DatePart::kYear ? 12 : (unit == DatePart::kQuarter ? 3 : 1); }

[[gnu::always_inline]] inline int64_t micros_in(DatePart unit) {
  constexpr int64_t kMicros[] = {kWeekMicros, kDayMicros, kHourMicros, kMinuteMicros, kSecondMicros, 1000, 1};
  RS_CHECK(unit >= DatePart::kWeek && unit <= DatePart::kMicrosecond, "only these units have a fixed length");
  return kMicros[static_cast<int>(unit) - static_cast<int>(DatePart::kWeek)];
}

int64_t month_number(int64_t time) { return absl::CivilMonth(day_of(time)) - absl::CivilMonth(0, 1); }

Value checked_time(Operands& in, size_t argument, std::optional<int64_t> micros) {
  if (micros && is_in_calendar(*micros, in.rules())) return Value::of_time(*micros);
  return in.refuse(argument, why_not_in_calendar(in.rules()));
}

Value seconds_of(int64_t micros) {
  aggregate::Decimal seconds{0, 6};
  for (; seconds.scale > 0 && micros % 10 == 0; --seconds.scale) micros /= 10;
  seconds.mantissa = micros;
  return exact_value(seconds);
}

bool is_part_of_clock(DatePart part) { return part >= DatePart::kHour && part <= DatePart::kMicrosecond; }

[[gnu::always_inline]] inline int64_t part_of_clock(DatePart part, int64_t time) {
  const int64_t whole =
      part == DatePart::kHour ? kDayMicros : (part == DatePart::kMinute ? kHourMicros : kMinuteMicros);
  return (time - floor_to(time, whole)) / micros_in(part);
}

Value part_of_time(DatePart part, int64_t time) {
  using enum DatePart;
  if (part == kEpoch) return seconds_of(time);
  if (is_part_of_clock(part)) return Value::of_integer(part_of_clock(part, time));
  const absl::CivilDay day = day_of(time);
  if (part == kYear) return Value::of_integer(day.year());
  if (part == kQuarter || part == kMonth) return Value::of_integer((day.month() - 1) / months_in(part) + 1);
  if (part == kDay || part == kDayOfYear) return Value::of_integer(part == kDay ? day.day() : absl::GetYearDay(day));
  if (part == kWeek || part == kIsoYear)
    return Value::of_integer(part == kWeek ? iso_week(day) : iso_thursday(day).year());
  return Value::of_integer(part == kDayOfWeek ? iso_weekday(day) % 7 : iso_weekday(day));
}

// Returns a time, a duration or null, which also stands for an infinite time. nullopt: the row has been refused.
std::optional<Value> time_or_duration(Operands& in, size_t argument) {
  std::optional<Value> value = as_time(in[argument], in.rules());
  if (value && is_infinite_time(*value)) return Value();
  if (!value) value = as_duration(in[argument]);
  if (!value) in.refuse(argument, why_not(Type::kTime, in[argument]));
  return value;
}

// A duration has no days: its hours may exceed 23.
Value part_of_argument(DatePart part, Operands& in, size_t argument) {
  const std::optional<Value> value = time_or_duration(in, argument);
  if (!value || value->is_null()) return {};
  if (needs_year(part) && has_no_year(*value)) return refuse_no_year(in, argument);
  if (value->type == Type::kTime || part == DatePart::kEpoch) return part_of_time(part, value->integer);
  if (!is_part_of_clock(part))
    return in.refuse(argument, {"is a duration, not a time", "divide it to get days: COLUMN / 1d"});
  const int64_t whole = part == DatePart::kHour ? INT64_MAX : (part == DatePart::kMinute ? kHourMicros : kMinuteMicros);
  return Value::of_integer(value->integer % whole / micros_in(part));
}

// Applies one function to vectors of times.
class TimeMapper {
 public:
  // The function depends only on the day. Its recent results are remembered, because the calendar is slow.
  template <class Function>
  Vector by_day(const Vector& times, Selected rows, WordType type, Function function) {
    constexpr size_t kDays = 4096;
    Day* const days = room_in(&days_, kDays);
    return mapped_words(times, rows, {type}, &words_, [&](int64_t time) {
      const int64_t number = floor_divide(time, kDayMicros);
      Day& day = days[static_cast<size_t>(number) % kDays];
      if (day.number != number) day = {number, function(time)};
      return day.result;
    });
  }

  // The function returns nullopt if no word stands for its result.
  template <class Function>
  std::optional<Vector> by_time(const Vector& times, Selected rows, WordType type, Function function) {
    bool has_all = true;
    const Vector results = mapped_words(times, rows, {type}, &words_, [&](int64_t time) {
      const std::optional<int64_t> result = function(time);
      has_all &= result.has_value();
      return result.value_or(0);
    });
    return has_all ? std::optional(results) : std::nullopt;
  }

  // `part` returns the DatePart. If that is a constant, so are the divisors, which is several times faster.
  template <class Part>
  std::optional<Vector> parts(const Vector& times, Selected rows, Part part) {
    if (!times.has_times()) return std::nullopt;
    if (is_part_of_clock(part()))
      return mapped_words(times, rows, {WordType::kExact}, &words_,
                          [part](int64_t time) { return part_of_clock(part(), time); });
    if (part() != DatePart::kEpoch)
      return by_day(times, rows, WordType::kExact, [part](int64_t time) { return part_of_time(part(), time).integer; });
    return by_time(times, rows, WordType::kExact, [](int64_t time) {
      return time % kSecondMicros == 0 ? std::optional(time / kSecondMicros) : std::nullopt;
    });
  }

 private:
  struct Day {
    int64_t number = INT64_MIN, result = 0;
  };
  std::vector<Day> days_;
  std::vector<int64_t> words_;
};

template <DatePart kPart>
struct FixedPart {
  Value operator()(Operands& in) const { return part_of_argument(kPart, in, 0); }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    return mapper.parts(arguments[0], rows, [] { return kPart; });
  }
  TimeMapper mapper;
};

// The base of the functions whose first argument names a part.
template <DatePart kLast>
struct NamedPart {
  bool compile(Operands& in) {
    const std::optional<DatePart> found = date_part_named(in.text(0));
    part = found.value_or(DatePart::kYear);
    if (found && part <= kLast) return true;
    in.refuse(0,
              {"is not a unit of time", "use 'year', 'quarter', 'month', 'week', 'day', 'hour', 'minute' or 'second'"});
    return false;
  }
  DatePart part = DatePart::kYear;
};

struct PartOfTime : NamedPart<DatePart::kEpoch> {
  Value operator()(Operands& in) const { return part_of_argument(part, in, 1); }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    return mapper.parts(arguments[1], rows, [this] { return part; });
  }
  TimeMapper mapper;
};

struct TruncateTime : NamedPart<DatePart::kMicrosecond> {
  Value operator()(Operands& in) const {
    if (is_infinite_time(in[1])) return in[1];
    if (part == DatePart::kWeek && has_no_year(in[1])) return refuse_no_year(in, 1);
    return derived_time(in[1], checked_time(in, 1, truncated(in.integer(1))), in.arena());
  }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    if (!arguments[1].has_times()) return std::nullopt;
    if (part < DatePart::kWeek)
      return mapper.by_day(arguments[1], rows, WordType::kTime, [this](int64_t time) { return truncated(time); });
    return mapper.by_time(arguments[1], rows, WordType::kTime, [this](int64_t time) {
      const int64_t start = truncated(time);
      return is_valid_time(start) ? std::optional(start) : std::nullopt;
    });
  }
  int64_t truncated(int64_t time) const {
    if (part >= DatePart::kWeek) return kBucketOrigin + floor_to(time - kBucketOrigin, micros_in(part));
    return start_of(absl::CivilDay(absl::CivilMonth(0, 1) + floor_to(month_number(time), months_in(part))));
  }
  TimeMapper mapper;
};

// Counts the borders that are crossed. Weeks are the exception: they count as seven such days.
struct TimeDifference : NamedPart<DatePart::kMicrosecond> {
  Value operator()(Operands& in) const {
    if (has_no_year(in[1]) != has_no_year(in[2])) return refuse_no_year(in, has_no_year(in[1]) ? 1 : 2);
    const auto units = [&](int64_t time) {
      if (part < DatePart::kWeek) return floor_divide(month_number(time), months_in(part));
      return floor_divide(time, micros_in(std::max(part, DatePart::kDay)));
    };
    return Value::of_integer((units(in.integer(2)) - units(in.integer(1))) / (part == DatePart::kWeek ? 7 : 1));
  }
};

Value bucket_of_time(Operands& in) {
  const int64_t width = in.integer(0), origin = in.size() > 2 ? in.integer(2) : kBucketOrigin;
  if (width <= 0) return in.refuse(0, {"is not a positive duration", "write time_bucket(5m, time)"});
  if (is_infinite_time(in[1])) return in[1];
  const int64_t rest = (in.integer(1) - origin) % width;
  int64_t start = 0;
  const bool overflows = __builtin_sub_overflow(in.integer(1), rest < 0 ? rest + width : rest, &start);
  return derived_time(in[1], checked_time(in, 1, overflows ? std::nullopt : std::optional(start)), in.arena());
}

Value add_months_to_time(Operands& in) {
  if (is_infinite_time(in[0])) return in[0];
  return derived_time(in[0], checked_time(in, 0, moved_by_months(in.integer(0), in.integer(1))), in.arena());
}

// Converts a number to a time, or else a time or a duration to a number, as DuckDB's epoch_ms() does.
template <int64_t kUnit>
Value convert_epoch(Operands& in) {
  if (const std::optional<Value> number = as_number(in[0])) {
    if (number->is_null()) return {};
    // A number that gives a distant time most likely has another unit.
    const std::optional<int64_t> micros = scale_to_micros(*number, kUnit);
    return micros && is_valid_time(*micros) ? Value::of_time(*micros) : in.refuse(0, why_not_in_calendar({}));
  }
  const std::optional<Value> value = time_or_duration(in, 0);
  return !value || value->is_null() ? Value() : Value::of_integer(floor_divide(value->integer, kUnit));
}

Value time_from_seconds(Operands& in) {
  const std::optional<int64_t> micros = scale_to_micros(in[0], kSecondMicros);
  if (micros && is_valid_time(*micros)) return Value::of_time(*micros);
  return in.refuse(
      0, {"is too large for Unix seconds", "use epoch_ms(COLUMN), or cast(COLUMN as timestamp) for any unit"});
}

Value name_of_day(Operands& in) {
  if (has_no_year(in[0])) return refuse_no_year(in, 0);
  return Value::of_text(weekday_name(absl::GetWeekday(day_of(in.integer(0)))));
}
Value name_of_month(Operands& in) { return Value::of_text(month_name(day_of(in.integer(0)).month())); }

// Converts between UTC and the wall clock of a zone. The latter is spelled without the Z.
template <bool kToLocal>
struct ShiftZone {
  bool compile(Operands& in) {
    const size_t sign = in.text(0).find(kPinnedZoneSign);
    if (sign != std::string_view::npos) pinned = read_pinned_zone(in.text(0).substr(sign + 1));
    const std::string name(in.text(0).substr(0, pinned ? sign : std::string_view::npos));
    // Abseil would also read any file, and the machine's own zone, which differs between the nodes of a cluster.
    const auto fits = [](char c) {
      return is_ascii_letter(c) || is_ascii_digit(c) || c == '/' || c == '_' || c == '-' || c == '+';
    };
    const bool is_name = !name.empty() && name[0] >= 'A' && name[0] <= 'Z' && std::ranges::all_of(name, fits);
    Cursor offset(name);
    int seconds = 0;
    if (take_zone(&offset, &seconds) && offset.done()) {
      zone = absl::FixedTimeZone(seconds);
      return true;
    }
    if (is_name && name.size() <= 64 && absl::LoadTimeZone(name, &zone)) return true;
    in.refuse(0, {"is not a known time zone",
                  "use a name such as 'Europe/Oslo' (from the package tzdata) or an offset such as '+01:00'"});
    return false;
  }

  Value operator()(Operands& in) const {
    const int64_t time = in.integer(1);
    if (is_infinite_time(time)) return in[1];
    if (has_no_year(in[1])) return refuse_no_year(in, 1);  // The offset depends on the year.
    const int64_t seconds = floor_divide(time, kSecondMicros);
    if (!kToLocal) {
      if (const std::optional<int32_t> offset = pinned ? offset_at_wall_time(*pinned, seconds) : std::nullopt)
        return checked_time(in, 1, time - *offset * kSecondMicros);
      const absl::TimeZone::TimeInfo info = zone.At(absl::CivilSecond(1970) + seconds);
      // A wall time that occurs twice is the later one, and one that is skipped has the offset before the change.
      return checked_time(in, 1, absl::ToUnixMicros(std::max(info.pre, info.post)) + time - seconds * kSecondMicros);
    }
    std::optional<int32_t> offset = pinned ? offset_at_time(*pinned, seconds) : std::nullopt;
    if (!offset) offset = zone.At(absl::FromUnixMicros(time)).offset;
    const Value local = checked_time(in, 1, time + *offset * kSecondMicros);
    if (local.is_null()) return local;
    return local.spelled(in.arena()->commit(print_time(local.integer, in.arena()->reserve(kMaxTimeText)) - 1));
  }

  absl::TimeZone zone;
  std::optional<Zone> pinned;  // It takes precedence in the years that it covers.
};

template <DatePart kPart>
constexpr Function part_function(std::string_view name, Description about = {}) {
  return {name, 1, 1, about, {}, with_state<FixedPart<kPart>, Need::kAny>};
}

constexpr auto kMakeTruncate = with_state<TruncateTime, Need::kSetting, Need::kTimeOrInfinity>;
constexpr auto kMakeDifference = with_state<TimeDifference, Need::kSetting, Need::kTime>;
constexpr auto kMakePart = with_state<PartOfTime, Need::kSetting, Need::kAny>;
constexpr Function kCalendarFunctions[] = {
    original(
        {Topic::kDates, "date_trunc('minute', time)", "unit, timestamp -> timestamp",
         "the start of the year, month, week, day and so on", "date_trunc('hour', TIMESTAMP '2026-03-02 10:30:15')"},
        kMakeTruncate, Type::kTime),
    {"datetrunc", 2, 2, {}, Type::kTime, kMakeTruncate},
    original({Topic::kDates, "time_bucket(5m, time)", "interval, timestamp[, timestamp] -> timestamp",
              "the start of the interval that holds the time",
              "time_bucket(INTERVAL 20 MINUTE, TIMESTAMP '2026-03-02 10:30:15')"},
             by_row<bucket_of_time, Need::kDuration, Need::kTimeOrInfinity, Need::kTime>, Type::kTime),
    original(
        {Topic::kDates, "date_diff('day', from, to)", "unit, timestamp, timestamp -> bigint",
         "the number of the unit's borders between them", "date_diff('day', DATE '2026-02-27', DATE '2026-03-02')"},
        kMakeDifference),
    {"datediff", 3, 3, {}, Type::kInteger, kMakeDifference},
    {"date_part",
     2,
     2,
     {Topic::kDates, "date_part('hour', time)", "unit, timestamp -> bigint", "a part of a time, by name",
      "date_part('month', DATE '2026-03-02')"},
     {},
     kMakePart},
    {"datepart", 2, 2, {}, {}, kMakePart},
    part_function<DatePart::kYear>(
        "year", {Topic::kDates, "year(time)", "timestamp -> bigint", "the year", "year(DATE '2026-03-02')"}),
    part_function<DatePart::kQuarter>("quarter", {Topic::kDates, "quarter(time)", "timestamp -> bigint",
                                                  "the quarter, from 1", "quarter(DATE '2026-03-02')"}),
    part_function<DatePart::kMonth>("month", {Topic::kDates, "month(time)", "timestamp -> bigint", "the month, from 1",
                                              "month(DATE '2026-03-02')"}),
    part_function<DatePart::kWeek>(
        "week", {Topic::kDates, "week(time)", "timestamp -> bigint", "the ISO week", "week(DATE '2026-03-02')"}),
    part_function<DatePart::kDay>(
        "day", {Topic::kDates, "day(time)", "timestamp -> bigint", "the day of the month", "day(DATE '2026-03-02')"}),
    part_function<DatePart::kHour>("hour", {Topic::kDates, "hour(time)", "timestamp -> bigint", "the hour",
                                            "hour(TIMESTAMP '2026-03-02 10:30:15')"}),
    part_function<DatePart::kMinute>("minute", {Topic::kDates, "minute(time)", "timestamp -> bigint", "the minute",
                                                "minute(TIMESTAMP '2026-03-02 10:30:15')"}),
    part_function<DatePart::kSecond>("second", {Topic::kDates, "second(time)", "timestamp -> bigint", "the second",
                                                "second(TIMESTAMP '2026-03-02 10:30:15')"}),
    part_function<DatePart::kDayOfWeek>(
        "dayofweek", {Topic::kDates, "dayofweek(time)", "timestamp -> bigint", "0 for Sunday, up to 6 for Saturday",
                      "dayofweek(DATE '2026-03-02')"}),
    part_function<DatePart::kIsoDayOfWeek>("isodow", {Topic::kDates, "isodow(time)", "timestamp -> bigint",
                                                      "1 for Monday, up to 7 for Sunday", "isodow(DATE '2026-03-02')"}),
    part_function<DatePart::kDayOfYear>("dayofyear", {Topic::kDates, "dayofyear(time)", "timestamp -> bigint",
                                                      "the day of the year, from 1", "dayofyear(DATE '2026-03-02')"}),
    part_function<DatePart::kMillisecond>("millisecond"),
    part_function<DatePart::kMicrosecond>("microsecond"),
    part_function<DatePart::kIsoYear>("isoyear"),
    part_function<DatePart::kDayOfWeek>("weekday"),
    part_function<DatePart::kDay>("dayofmonth"),
    part_function<DatePart::kWeek>("weekofyear"),
    original(
        {Topic::kDates, "dayname(time)", "timestamp -> text", "the weekday in English", "dayname(DATE '2026-03-02')"},
        by_row<name_of_day, Need::kTime>),
    original(
        {Topic::kDates, "monthname(time)", "timestamp -> text", "the month in English", "monthname(DATE '2026-03-02')"},
        by_row<name_of_month, Need::kTime>),
    part_function<DatePart::kEpoch>(
        "epoch", {Topic::kDates, "epoch(time)", "timestamp -> double", "the seconds since 1970, or those of a duration",
                  "epoch(TIMESTAMP '2026-03-02 10:30:15')"}),
    {"epoch_ms",
     1,
     1,
     {Topic::kDates, "epoch_ms(x)", "timestamp -> bigint", "the milliseconds of a time, or the reverse",
      "epoch_ms(TIMESTAMP '2026-03-02 10:30:15')"},
     {},
     by_row<convert_epoch<1000>, Need::kAny>},
    {"epoch_us", 1, 1, {}, {}, by_row<convert_epoch<1>, Need::kAny>},
    original({Topic::kDates, "to_timestamp(seconds)", "number -> timestamp", "the time of these Unix seconds",
              "to_timestamp(1772447415)"},
             by_row<time_from_seconds, Need::kNumber>, Type::kTime),
    {"add_months", 2, 2, {}, Type::kTime, by_row<add_months_to_time, Need::kTimeOrInfinity, Need::kInteger>},
    original(
        {Topic::kDates, "timezone('Europe/Oslo', time)", "zone, timestamp -> timestamp",
         "what a clock in the zone shows at that time", "timezone('Europe/Oslo', TIMESTAMPTZ '2026-03-02 10:00:00Z')"},
        with_state<ShiftZone<true>, Need::kSetting, Need::kTimeOrInfinity>, Type::kTime),
    original(
        {Topic::kDates, "to_utc('Europe/Oslo', time)", "zone, timestamp -> timestamp",
         "the reverse, for times that were logged locally", "to_utc('Europe/Oslo', TIMESTAMP '2026-03-02 10:30:15')"},
        with_state<ShiftZone<false>, Need::kSetting, Need::kTimeOrInfinity>, Type::kTime),
};
}  // namespace

std::optional<DatePart> date_part_named(std::string_view text) {
  const std::string name = absl::AsciiStrToLower({text.data(), text.size()});
  for (size_t i = 0; i < std::size(kPartNames); ++i)
    if (name == kPartNames[i] || name == std::string(kPartNames[i]) + "s") return static_cast<DatePart>(i);
  for (const auto& [alias, aliased] : kPartAliases)
    if (name == alias) return aliased;
  return std::nullopt;
}

std::string_view name_of(DatePart part) { return kPartNames[static_cast<size_t>(part)]; }

bool needs_year(DatePart part) {
  return part == DatePart::kYear || part == DatePart::kWeek ||
         (part > DatePart::kMicrosecond && part != DatePart::kEpoch);
}

int64_t moved_by_months(int64_t time, int64_t months) {
  const absl::CivilDay day = day_of(time);
  const absl::CivilMonth month = absl::CivilMonth(day) + std::clamp<int64_t>(months, -1'500'000, 1'500'000);
  const absl::CivilDay moved = std::min(absl::CivilDay(month) + (day.day() - 1), absl::CivilDay(month + 1) - 1);
  return time + (moved - day) * kDayMicros;
}

bool has_no_year(const Value& time) {
  return time.type == Type::kTime && time.data != nullptr && read_value(time).form == Ticks::Form::kNoYear;
}

Value derived_time(const Value& source, Value result, Arena* arena) {
  if (result.type != Type::kTime || !has_no_year(source) || is_distant_time(result)) return result;
  char iso[kMaxTimeText];
  const std::string_view printed(iso, print_time(result.integer, iso) - 1);
  RS_CHECK(printed[10] == 'T', "a year has four digits");
  char* to =
      std::ranges::copy(month_name(day_of(result.integer).month()).substr(0, 3), arena->reserve(kMaxTimeText)).out;
  to = std::ranges::copy(std::initializer_list<char>{' ', printed[8] == '0' ? ' ' : printed[8], printed[9], ' '}, to)
           .out;
  return result.spelled(arena->commit(std::ranges::copy(printed.substr(11), to).out));
}

Value refuse_no_year(Operands& in, size_t argument) {
  return in.refuse(argument, {"has no year", "add one: strptime('2026 ' || COLUMN, '%Y %b %d %H:%M:%S')"});
}

std::span<const Function> calendar_functions() { return kCalendarFunctions; }
}  // namespace rs::rows
