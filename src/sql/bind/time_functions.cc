#include "sql/bind/time_functions.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/rules.h"
#include "rows/functions/settings.h"
#include "rows/value/times.h"
#include "sql/bind/bindings.h"
#include "sql/bind/casts.h"
#include "sql/bind/clock_lengths.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"

namespace rs::sql {
namespace {
// A timestamp that was sampled or parsed from a log is in UTC, although it names no zone.
bool is_wall_time(const DataType& type) { return is_dated(type) && !type.has_zone() && type.is_final(); }

// A column that was sampled as TIME may hold lengths, of which a later one is 25:10:00.
bool may_exceed_day(const DataType& type, const PlanBuilder& builder) {
  return type.kind == TypeKind::kTime && type.is_inferred && builder.rules->samples_times_of_day;
}

Expr zone_call(const char* function, const std::string& zone, Expr time, DataType type) {
  return call_expr(function, std::move(type), {text_expr(zone), std::move(time)});
}

// A number must be a Unix time, and not a date such as 20260302. Only a part of the clock may be taken of a duration.
Expr checked_time(const Expr& value, bool may_be_duration, const PlanBuilder& builder) {
  const bool is_unknown = value.has_type(TypeKind::kAny) || (value.has_type(TypeKind::kText) && !value.is_literal());
  const bool is_shifted = value.has_type(TypeKind::kAny) && !builder.time_zone.empty();
  if (!value.type.is_number() && !is_shifted && (!is_unknown || may_be_duration)) return value;
  Expr time = as_instant(value, conversion_expr("cast_to", value, types::kTimestampUtc), builder);
  time.type = {.kind = value.has_type(TypeKind::kText) ? TypeKind::kTimestamp : TypeKind::kTimestampUtc,
               .is_inferred = true};
  return time;
}

bool counts_days(const Expr& interval);

// A kDuration has lost its days. The difference of two timestamps has one for each 24 hours, and a literal has those
// that it names.
Expr part_of_interval(rows::DatePart part, Expr interval) {
  const bool is_literal = interval.is_call("cast_duration") && interval.arguments[0].is_literal();
  const bool is_product = interval.is_call("*") || interval.is_literal();
  const bool has_days = interval.has_type(TypeKind::kDuration) && !is_literal && (!is_product || counts_days(interval));
  if (is_literal) interval = Expr(interval.arguments[0]);
  return call_expr("interval_part", types::kBigint,
                   {text_expr(std::string(rows::name_of(part))), std::move(interval), boolean_expr(has_days)});
}

// Applies a function that moves the time at `place` within the calendar of the session's zone. A step of less than a
// day keeps its length, so that the result is right in an hour that occurs twice.
Expr moved_in_calendar(const std::string& name, std::vector<Expr> arguments, size_t place, bool is_short,
                       const PlanBuilder& builder) {
  const Expr time = checked_time(arguments[place], false, builder);
  const DataType type = computed_timestamp(time.type);
  const bool is_local = is_instant(time.type) && !builder.time_zone.empty();
  arguments[place] = in_local_time(time, true, builder);
  const Expr local = arguments[place], moved = call_expr(name, type, std::move(arguments));
  if (!is_local) return moved;
  if (is_short) return call_expr("-", type, {time, call_expr("-", types::kDuration, {local, moved})});
  return zone_call("to_utc", builder.time_zone, moved, type);
}

bool is_untyped(const DataType& type) {
  return type.kind == TypeKind::kAny || (type.kind == TypeKind::kText && type.is_inferred);
}

// A date counts in days. Values without a type do so in the rows in which they spell dates.
std::optional<Expr> difference_of_days(const std::vector<Expr>& operands) {
  const auto may_be_date = [](const Expr& value) {
    return value.has_type(TypeKind::kDate) || (is_untyped(value.type) && value.is_column());
  };
  if (!std::ranges::all_of(operands, may_be_date)) return std::nullopt;
  const Expr days = call_expr("date_diff", types::kBigint, {text_expr("day"), operands[1], operands[0]});
  std::vector<Expr> tests;
  for (const Expr& value : operands)
    if (!value.type.is_final())
      tests.push_back(test_expr("like", {call_expr("cast_text", types::kText, {value}), text_expr("____-__-__")}));
  if (tests.empty()) return days;
  const bool is_typed = operands[0].has_type(TypeKind::kDate) && operands[1].has_type(TypeKind::kDate);
  return call_expr("case", is_typed ? derived_from(types::kBigint, operands) : types::kAny,
                   {all_of(std::move(tests)), days, call_expr("-", types::kAny, operands)});
}

Expr date_plus_days(const std::string& sign, const std::vector<Expr>& operands) {
  const DataType type = derived_from(types::kDate, std::span(operands).first(1));
  if (type.is_inferred) {
    Expr date = conversion_expr("conform", call_expr(sign, types::kAny, operands), types::kDate);
    date.type = type;
    return date;
  }
  const Expr days = call_expr("*", types::kDuration, {operands[1], literal_expr(types::kDuration, "1d")});
  return call_expr("cast_date", type, {call_expr(sign, types::kTimestamp, {operands[0], days})});
}

// True for INTERVAL 2 DAY and the like, as opposed to 48 hours.
bool counts_days(const Expr& interval) {
  if (interval.is_literal())
    return interval.text.find_first_of("dDwW") != std::string::npos &&
           constant_micros(call_expr("cast_duration", types::kDuration, {interval})).value_or(1) % rows::kDayMicros ==
               0;
  return (interval.is_call("*") || interval.is_call("negate") || interval.is_call("cast_duration")) &&
         std::ranges::any_of(interval.arguments, counts_days);
}

Expr scaled_interval(Expr interval, Expr factor) {
  return call_expr("scale_interval", types::kInterval, {std::move(interval), std::move(factor)});
}

// `operands` are a time or an interval, and an interval.
Expr plus_interval(const std::string& sign, std::vector<Expr> operands, const PlanBuilder& builder) {
  const DataType first = operands[0].type;
  const bool has_calendar = operands[1].has_type(TypeKind::kInterval) || first.kind == TypeKind::kInterval;
  if (may_exceed_day(first, builder)) return moved_sampled_time(sign, std::move(operands));
  if (first.is_time_of_day()) {
    operands[0] = conversion_expr("cast_to", operands[0], first);
    return conversion_expr("cast_to", call_expr(sign, types::kDuration, std::move(operands)), {first.kind});
  }
  for (Expr& part : operands) {  // Beside months, days must not become hours.
    if (!has_calendar || !first.is_interval() || !part.has_type(TypeKind::kDuration) || !counts_days(part)) continue;
    part =
        scaled_interval(text_expr("P1D"), call_expr("/", types::kDouble, {part, literal_expr(types::kDuration, "1d")}));
  }
  if (has_calendar && sign == "-") operands[1] = scaled_interval(operands[1], integer_expr(-1));
  const std::string name = has_calendar ? "add_interval" : sign;
  if (first.is_interval())
    return call_expr(name, has_calendar ? types::kInterval : types::kDuration, std::move(operands));
  if (!builder.time_zone.empty() && first.has_zone() && (has_calendar || counts_days(operands[1])))
    return moved_in_calendar(name, std::move(operands), 0, false, builder);
  return call_expr(name, is_dated(first) ? computed_timestamp(first) : types::kAny, std::move(operands));
}

std::optional<Expr> sum_of_times(const std::string& sign, std::vector<Expr> operands, const PlanBuilder& builder) {
  if (sign == "+" && !is_dated(operands[0].type) &&
      (is_dated(operands[1].type) || (operands[0].type.is_interval() && !operands[1].type.is_interval())))
    std::swap(operands[0], operands[1]);
  const DataType a = operands[0].type, b = operands[1].type;
  if (const std::optional<Expr> days = sign == "-" ? difference_of_days(operands) : std::nullopt) return days;
  if (a.kind == TypeKind::kDate && b.is_integer()) return date_plus_days(sign, operands);
  if (b.is_interval()) return plus_interval(sign, std::move(operands), builder);
  if (sign == "+" && a.kind == TypeKind::kDate && b.is_time_of_day())
    return call_expr(sign, computed_timestamp(a), std::move(operands));
  if (sign != "-" || !((is_dated(a) && is_dated(b)) || (a.is_time_of_day() && b.is_time_of_day()))) return std::nullopt;
  for (Expr& time : operands)
    if (a.has_zone() != b.has_zone()) time = from_local_time(time, time, builder);
  const DataType type = derived_from(types::kDuration, operands);
  return call_expr(sign, type, std::move(operands));
}

Expr interval_of_months(Expr count) {
  return scaled_interval(conversion_expr("cast_to", text_expr("P1M"), types::kInterval), std::move(count));
}

Expr start_of_bucket(std::vector<Expr> arguments, const PlanBuilder& builder) {
  if (!arguments[0].has_type(TypeKind::kInterval)) {
    const bool is_short = constant_micros(arguments[0]).value_or(0) % rows::kDayMicros != 0;
    return moved_in_calendar("time_bucket", std::move(arguments), 1, is_short, builder);
  }
  const bool has_dates = arguments[1].has_type(TypeKind::kDate);
  const Expr start = moved_in_calendar("calendar_bucket", std::move(arguments), 1, false, builder);
  return has_dates ? call_expr("cast_date", types::kDate, {start}) : start;
}

bool is_unit_of_clock(const Expr& unit) { return rows::date_part_named(unit.text) >= rows::DatePart::kHour; }

// Turns the pattern of PostgreSQL's to_timestamp(text, pattern) into a format of strptime().
Expr strptime_format(const Expr& pattern, PlanBuilder* builder) {
  constexpr std::pair<std::string_view, std::string_view> kFields[] = {
      {"YYYY", "%Y"}, {"YY", "%y"},   {"MONTH", "%B"}, {"MON", "%b"}, {"MM", "%m"}, {"DDD", "%j"},
      {"DD", "%d"},   {"HH24", "%H"}, {"HH12", "%I"},  {"HH", "%I"},  {"MI", "%M"}, {"SS", "%S"},
      {"US", "%f"},   {"MS", "%g"},   {"\"T\"", "T"},  {"AM", "%p"},  {"PM", "%p"}, {"%", "%%"}};
  const std::string text = absl::AsciiStrToUpper(pattern.text);
  bool is_known = pattern.is_literal() && pattern.has_type(TypeKind::kText) && text.find("SSSS") == text.npos;
  std::string format;
  for (std::string_view rest = text; is_known && !rest.empty();) {
    const auto field = std::ranges::find_if(kFields, [&](const auto& each) { return rest.starts_with(each.first); });
    const bool is_field = field != std::end(kFields);
    is_known = is_field || std::string_view(" -/.,:").find(rest[0]) != rest.npos;
    format += is_field ? field->second : rest.substr(0, 1);
    rest.remove_prefix(is_field ? field->first.size() : 1);
  }
  if (!is_known)
    builder->fail(pattern.at, "this pattern of to_timestamp is not supported",
                  "use a constant of YYYY, MM, Mon, Month, DD, HH24, HH12, AM, MI, SS, MS and US, or call strptime");
  return text_expr(format);
}
}  // namespace

void set_time_zone(const Name& zone, PlanBuilder* builder) {
  if (!builder->rules->has_column_types) return fail_without_types(zone.at, "SET TimeZone", builder);
  Expr check = zone_call("timezone", zone.text, column_expr(0, types::kAny), types::kAny);
  check.at = zone.at;
  check_call(check, builder);
  builder->time_zone = zone.text == "UTC" ? "" : zone.text;
}

bool is_instant(const DataType& type) {
  return (type.is_timestamp() && type.has_zone()) || type.is_number() || type.kind == TypeKind::kAny;
}

DataType computed_timestamp(const DataType& time) {
  return {.kind = is_instant(time) ? TypeKind::kTimestampUtc : TypeKind::kTimestamp,
          .is_inferred = !is_instant(time) && !is_wall_time(time)};
}

Expr in_local_time(Expr value, bool takes_any, const PlanBuilder& builder) {
  const bool is_shifted = takes_any ? is_instant(value.type) : value.type.is_timestamp() && value.type.has_zone();
  if (builder.time_zone.empty() || !is_shifted) return value;
  return zone_call("timezone", builder.time_zone, std::move(value), types::kTimestamp);
}

Expr as_instant(const Expr& source, Expr converted, const PlanBuilder& builder) {
  if (builder.time_zone.empty() || !source.has_type(TypeKind::kAny)) return converted;
  const Expr has_clock = test_expr("regexp_matches", {source, text_expr(R"(:|T\d|^[\d.]+$)")});
  const Expr midnight = zone_call("to_utc", builder.time_zone, converted, types::kTimestampUtc);
  return call_expr("case", types::kTimestampUtc, {has_clock, std::move(converted), midnight});
}

Expr from_local_time(const Expr& source, Expr converted, const PlanBuilder& builder) {
  const bool is_text = source.has_type(TypeKind::kText);
  if (builder.time_zone.empty() || (!is_text && !is_wall_time(source.type))) return converted;
  Expr shifted = zone_call("to_utc", builder.time_zone, converted, types::kTimestampUtc);
  if (!is_text) return shifted;
  const Expr has_zone = test_expr("regexp_matches", {source, text_expr(R"(\d:\d\d.*([zZ]|[-+]\d|UTC|GMT)|^[\d.]+$)")});
  return call_expr("case", types::kTimestampUtc, {has_zone, std::move(converted), std::move(shifted)});
}

Expr local_time_argument(const Expr& value, const PlanBuilder& builder) {
  return in_local_time(checked_time(value, false, builder), true, builder);
}

bool is_clock_keyword(std::string_view name) {
  constexpr std::string_view kWords[] = {"current_timestamp", "current_date", "current_time", "localtimestamp",
                                         "localtime"};
  return std::ranges::count(kWords, name) > 0;
}

BoundCall rewrite_clock(FunctionCall& call, TypeKind kind) {
  if (call.size() != 0) return std::nullopt;
  PlanBuilder& builder = call.builder;
  Expr now = call_expr("now", types::kTimestampUtc, {});
  if (builder.now_micros) {
    char text[rows::kMaxTimeText];
    now =
        call_expr("cast_time", types::kTimestampUtc, {text_expr({text, rows::print_time(*builder.now_micros, text)})});
    builder.uses_start = true;
  }
  now.at = call.at;
  if (kind == TypeKind::kTimestampUtc) return now;
  if (!builder.rules->has_column_types) fail_without_types(call.at, "`" + call.name + "`", &builder);
  return cast_to_type(std::move(now), {kind}, call.at, &builder);
}

// The first century of the calendar has the years 1 to 100, whereas an interval counts whole centuries.
BoundCall rewrite_century(FunctionCall& call) {
  if (call.size() != 1) return std::nullopt;
  const auto apply = [&](const char* sign, Expr left, int64_t right) {
    return call.apply(sign, {std::move(left), integer_expr(right)});
  };
  const Expr year = call.apply("year", call.arguments);
  Expr begun = apply("//", apply("+", year, 99), 100);
  if (!call.builder.rules->has_exact_time_parts) return begun;
  if (call[0].type.is_interval()) return apply("//", year, 100);
  return call.apply("case", {apply(">", year, 0), begun, apply("-", apply("//", year, 100), 1)});
}

BoundCall rewrite_date(FunctionCall& call) {
  if (call.size() != 1 || !call[0].has_type(TypeKind::kText) || !call.builder.rules->has_exact_time_parts)
    return std::nullopt;
  return cast_to_type(call[0], types::kDate, call.at, &call.builder);
}

// The format may come first.
BoundCall rewrite_strftime(FunctionCall& call) {
  if (call.size() == 2 && call[0].is_literal() && call[0].text.starts_with('%')) std::swap(call[0], call[1]);
  return std::nullopt;
}

BoundCall rewrite_to_timestamp(FunctionCall& call) {
  return call.size() == 2 ? call.apply("strptime", {call[0], strptime_format(call[1], &call.builder)}) : BoundCall();
}

BoundCall bind_sum(FunctionCall& call) {
  if (BoundCall sum = sum_of_times(call.name, call.arguments, call.builder)) return sum;
  return bind_arithmetic(call);
}

BoundCall bind_product(FunctionCall& call) {
  const std::string& sign = call.name;
  const size_t place = sign == "*" && call[1].type.is_interval() ? 1 : 0;
  const Expr &interval = call[place], &factor = call[1 - place];
  if (!interval.type.is_interval()) return bind_arithmetic(call);
  if (factor.type.is_interval()) return call.with_type(sign == "%" ? types::kDuration : types::kDouble);
  if (interval.has_type(TypeKind::kInterval) && (sign == "*" || sign == "/"))
    return scaled_interval(interval, sign == "*" ? factor : call_expr("/", types::kDouble, {integer_expr(1), factor}));
  return call.with_type(factor.type.is_number() || sign == "*" ? types::kDuration : types::kAny);
}

BoundCall bind_negation(FunctionCall& call) {
  return call[0].has_type(TypeKind::kInterval) ? scaled_interval(call[0], integer_expr(-1)) : BoundCall();
}

BoundCall bind_months(FunctionCall& call) { return interval_of_months(call[0]); }

BoundCall bind_added_months(FunctionCall& call) {
  if (!call[0].type.is_interval()) return moved_in_calendar(call.name, call.arguments, 0, false, call.builder);
  return plus_interval("+", {call[0], interval_of_months(call[1])}, call.builder);
}

// As in PostgreSQL, a reading of a clock becomes an instant, and an instant the reading of a clock.
BoundCall bind_time_zone(FunctionCall& call) {
  if (is_wall_time(call[1].type)) return call_expr("to_utc", types::kTimestampUtc, call.arguments);
  // The idiom `AT TIME ZONE 'UTC' AT TIME ZONE z` for a log works whichever way the first step is meant.
  const bool stays_instant = call[0] == text_expr("UTC") && !call[1].type.has_zone();
  DataType type = stays_instant ? types::kTimestampUtc : types::kTimestamp;
  type.spelling = DataType::Spelling::kOfSource;
  return call.with_type(std::move(type));
}

// An interval as the third argument is an offset.
BoundCall bind_time_bucket(FunctionCall& call) {
  if (call.size() != 3 || !call[2].type.is_interval()) return start_of_bucket(call.arguments, call.builder);
  const Expr moved = plus_interval("-", {call[1], call[2]}, call.builder);
  return plus_interval("+", {start_of_bucket({call[0], moved}, call.builder), call[2]}, call.builder);
}

BoundCall bind_truncated_time(FunctionCall& call) {
  return moved_in_calendar(call.name, call.arguments, 1, is_unit_of_clock(call[0]), call.builder);
}

BoundCall bind_time_difference(FunctionCall& call) {
  const bool is_short = is_unit_of_clock(call[0]), has_instant = is_instant(call[1].type) || is_instant(call[2].type);
  for (Expr& time : std::span(call.arguments).subspan(1)) {
    if (is_short && has_instant) time = from_local_time(time, time, call.builder);
    time = is_short ? checked_time(time, false, call.builder) : local_time_argument(time, call.builder);
  }
  return call.with_type(types::kBigint);
}

BoundCall bind_date(FunctionCall& call) {
  return call_expr(call.name, types::kDate, {local_time_argument(call[0], call.builder)});
}

// Returns a part of a time, or a text that is made from it, in the session's zone.
BoundCall bind_clock_reading(FunctionCall& call, size_t place, TypeKind kind) {
  const std::optional<rows::DatePart> part = rows::date_part_named(place == 1 ? call[0].text : call.name);
  const bool is_epoch = part == rows::DatePart::kEpoch || (place == 1 && !call[0].is_literal());
  const bool is_of_clock = part >= rows::DatePart::kHour && part <= rows::DatePart::kMicrosecond;
  Expr& time = call[place];
  if (time.type.is_interval() && part && part <= rows::DatePart::kMicrosecond) return part_of_interval(*part, time);
  if (time.type.is_time_of_day() && !may_exceed_day(time.type, call.builder))
    time = conversion_expr("cast_to", time, {TypeKind::kTime});
  if (part != rows::DatePart::kEpoch)
    time = in_local_time(checked_time(time, is_of_clock || is_epoch, call.builder), true, call.builder);
  if (is_epoch) return call.with_type({.kind = TypeKind::kDouble, .spelling = DataType::Spelling::kVarious});
  return call.with_type({kind});
}

// A number becomes a timestamp, and a time or an interval becomes a number.
DataType epoch_type(const FunctionCall& call) {
  const DataType& given = call[0].type;
  if (given.is_number()) return {.kind = TypeKind::kTimestamp, .is_inferred = true};
  return is_dated(given) || given.is_interval() ? derived_from(types::kBigint, call.arguments) : types::kAny;
}

DataType parsed_time_type(const FunctionCall& call) {
  const bool has_zone = call[1].text.find("%z") != std::string::npos || call[1].text.find("%Z") != std::string::npos;
  return has_zone ? types::kTimestampUtc : DataType{.kind = TypeKind::kTimestamp, .is_inferred = true};
}
}  // namespace rs::sql
