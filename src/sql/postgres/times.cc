// Dates, times and their zones.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "rows/functions/settings.h"
#include "rows/time/postgres_zone.h"
#include "rows/value/times.h"
#include "sql/bind/calendar_days.h"
#include "sql/postgres/written_call.h"

namespace rs::sql::postgres {
namespace {
constexpr int kMicrosecondPlaces = 6;

Expr decimal_literal(const char* digits, int scale) {
  return literal_expr(DataType::decimal(scale + 1, scale), digits);
}

// An interval counts a year as 365.25 days, and each further month as 30.
Expr epoch_seconds(const WrittenCall& call, const Expr& time) {
  const Expr seconds = call.cast(call.in_scripts("epoch", {time}), types::kDouble);
  if (time.has_type(TypeKind::kDate)) return call.cast(seconds, DataType::decimal(kDecimalTypeDigits, 0));
  Expr micros = call.kernel("epoch_us", types::kBigint, {time});
  if (time.has_type(TypeKind::kInterval)) {
    constexpr int64_t kExtraMicrosOfYear = 453'600'000'000;
    const Expr years = call.in_scripts("year", {time});
    micros = call.in_scripts("+", {micros, call.in_scripts("*", {years, integer_expr(kExtraMicrosOfYear)})});
  }
  return call.kernel("*", DataType::decimal(kDecimalTypeDigits, kMicrosecondPlaces),
                     {micros, decimal_literal("0.000001", kMicrosecondPlaces)});
}

Expr zone_offset(const WrittenCall& call, const Expr& time) {
  const Expr wall = call.cast(time, types::kTimestamp);
  return call.cast(call.in_scripts("-", {call.in_scripts("epoch", {wall}), call.in_scripts("epoch", {time})}),
                   types::kBigint);
}

// Returns the part as an exact number, or nothing if the dialect of scripts must decide what it is.
Meaning exact_part(const WrittenCall& call, const std::string& field, const Expr& time) {
  using enum rows::DatePart;
  const std::optional<rows::DatePart> part = rows::date_part_named(field);
  const DataType whole = DataType::decimal(kDecimalTypeDigits, 0);
  if (part == kEpoch)
    return time.type.is_number() || time.has_type(TypeKind::kAny) ? Meaning() : epoch_seconds(call, time);
  if (part == kSecond || part == kMillisecond) {
    const int scale = part == kSecond ? kMicrosecondPlaces : 3;
    const Expr micros = call.in_scripts("date_part", {text_expr("microsecond"), time});
    return call.kernel("*", DataType::decimal(kDecimalTypeDigits, scale),
                       {micros, decimal_literal(part == kSecond ? "0.000001" : "0.001", scale)});
  }
  if (field == "timezone") return with_type(zone_offset(call, time), whole);
  if (field == "timezone_hour")
    return with_type(call.in_scripts("//", {zone_offset(call, time), integer_expr(3600)}), whole);
  if (field == "century") return with_type(call.in_scripts(field, {time}), whole);
  if (field == "decade")
    return with_type(call.in_scripts("//", {call.in_scripts("year", {time}), integer_expr(10)}), whole);
  return with_type(call.in_scripts("date_part", {call[0], time}), whole);
}

Expr zone_named(const WrittenCall& call, const Expr& zone) {
  if (zone.type.is_interval()) {
    const std::optional<int64_t> micros = constant_micros(zone);
    if (!micros) return call.refuse("a computed interval as a time zone", "write a constant");
    const int64_t minutes = *micros / rows::kMinuteMicros;
    return text_expr(
        absl::StrFormat("%c%02d:%02d", minutes < 0 ? '-' : '+', std::abs(minutes) / 60, std::abs(minutes) % 60));
  }
  return is_text_literal(zone) ? text_expr(rows::postgres_zone_name(zone.text).value_or(zone.text)) : zone;
}

// Binds calls as if the session had another time zone.
template <class Bind>
Expr in_zone(const std::string& zone, PlanBuilder* builder, const Bind& bind) {
  const std::string own = std::exchange(builder->time_zone, zone == "UTC" ? "" : zone);
  Expr result = bind();
  builder->time_zone = own;
  return result;
}
}  // namespace

// extract() gives a numeric, and date_part() a double.
Meaning time_part(WrittenCall& call) {
  if (call.size() != 2) return std::nullopt;
  const Meaning exact = is_text_literal(call[0]) ? exact_part(call, absl::AsciiStrToLower(call[0].text),
                                                              with_calendar_days(call[1], &call.builder))
                                                 : std::nullopt;
  if (!exact) return call.in_scripts("date_part", call.arguments);
  return call.name == "extract" ? *exact : call.cast(*exact, types::kDouble);
}

Meaning time_difference(WrittenCall& call) {
  const bool has_literal_time = call.size() == 2 && std::ranges::any_of(call.arguments, [](const Expr& value) {
                                  return is_text_literal(value) && rows::parse_time(value.text);
                                });
  if (has_literal_time) adapt_literals(call, {call.arguments.data(), &call.arguments[1]});
  if (call.size() != 2 || !std::ranges::all_of(call.arguments, is_dated, &Expr::type)) return std::nullopt;
  const Expr difference = call.in_scripts();
  if (difference.type.is_integer()) return with_type(difference, types::kInteger);
  return difference.type.is_interval() ? call.kernel("with_whole_days", types::kInterval, {difference}) : difference;
}

// A date begins in the session's zone.
Meaning truncated_time(WrittenCall& call) {
  if (call.size() == 2 && call[1].has_type(TypeKind::kDate))
    return call.in_scripts(call.name, {call[0], call.cast(call[1], types::kTimestampUtc)});
  if (call.size() != 3) return std::nullopt;
  if (!is_text_literal(call[2])) return call.refuse("date_trunc in a computed time zone", "write the name of the zone");
  const Expr instant = call[1].type.has_zone() ? call[1] : call.cast(call[1], types::kTimestampUtc);
  return in_zone(zone_named(call, call[2]).text, &call.builder, [&] {
    return call.in_scripts(call.name, {call[0], instant});
  });
}

// The bins have an exact length, so the session's zone matters only for reading the origin.
Meaning binned_time(WrittenCall& call) {
  if (call.size() != 3) return call.refuse("this number of arguments", "write date_bin(width, time, origin)");
  const Expr width = is_text_literal(call[0]) ? call.cast(call[0], types::kInterval) : call[0];
  const bool has_zone = call[1].type.has_zone() || call[2].type.has_zone() ||
                        (call[1].has_type(TypeKind::kDate) && !call[2].type.is_timestamp());
  for (Expr& time : std::span(call.arguments).subspan(1))
    if (!time.type.is_timestamp() || time.type.has_zone() != has_zone)
      time = call.cast(time, has_zone ? types::kTimestampUtc : types::kTimestamp);
  return in_zone("", &call.builder, [&] { return call.in_scripts("time_bucket", {width, call[1], call[2]}); });
}

Meaning shifted_time(WrittenCall& call) {
  if (call.size() != 2) return std::nullopt;
  const Expr zone = zone_named(call, call[0]);
  if (call[1].has_type(TypeKind::kDate))
    return call.in_scripts(call.name, {zone, call.cast(call[1], types::kTimestampUtc)});
  return zone == call[0] ? std::nullopt : Meaning(call.in_scripts(call.name, {zone, call[1]}));
}

// The text is a time in the session's zone.
Meaning parsed_time(WrittenCall& call) {
  if (call.size() != 2) return std::nullopt;
  return call.cast(with_type(call.in_scripts(), types::kTimestamp), types::kTimestampUtc);
}
}  // namespace rs::sql::postgres
