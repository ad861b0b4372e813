// The functions of rows/functions/calendar.cc. Their Python is in python/calendar_functions.py.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "rows/functions/settings.h"
#include "rows/value/times.h"
#include "spark/functions/arguments.h"
#include "spark/functions/functions.h"
#include "spark/functions/time_format.h"

namespace rs::spark {
namespace {
using rows::DatePart;

// For each DatePart but the last, a Column in which $ stands for the time.
constexpr std::string_view kPartsOfTime[] = {"F.year($)",
                                             "F.quarter($)",
                                             "F.month($)",
                                             "F.weekofyear($)",
                                             "F.day($)",
                                             "F.hour($)",
                                             "F.minute($)",
                                             "F.second($)",
                                             "F.floor(F.pmod(F.unix_micros($), 60000000) / 1000)",
                                             "F.pmod(F.unix_micros($), 60000000)",
                                             "(F.dayofweek($) - 1)",
                                             "(F.weekday($) + 1)",
                                             "F.dayofyear($)",
                                             R"(F.extract(F.lit("YEAROFWEEK"), $))"};
static_assert(std::size(kPartsOfTime) == static_cast<size_t>(DatePart::kEpoch));

// True if only the data tells whether the value is a number, a time or a duration.
bool type_depends_on_data(const Value& value) {
  return (value.type == Type::kText || value.type == Type::kCell || value.type == Type::kJson) &&
         !arguments_of_call(value, "clock_text");
}

StatusOr<DatePart> constant_part(const Value& value, std::string_view function) {
  RS_ASSIGN_OR_RETURN(name, constant_setting(value, "unit", function));
  if (const std::optional<DatePart> part = rows::date_part_named(name)) return *part;
  return make_error(ErrorId::kValueType, python_str(name) + " is not a unit of time");
}

// The microseconds of a duration, or those between 1970 and a time.
StatusOr<std::string> epoch_micros_of(const Value& value) {
  if (value.type == Type::kDuration) return "microseconds_in(" + value.code + ")";
  if (type_depends_on_data(value)) return "epoch_micros(" + text_input(value) + ")";
  RS_ASSIGN_OR_RETURN(time, time_operand(value, false));
  return "F.unix_micros(" + time.argument() + ")";
}

Value part_of_duration(DatePart part, const Value& duration) {
  constexpr const char* kUnits[] = {"3600 * 10**6", "60 * 10**6, 3600 * 10**6", "10**6, 60 * 10**6", "1000, 60 * 10**6",
                                    "1, 60 * 10**6"};
  const size_t index = static_cast<size_t>(part) - static_cast<size_t>(DatePart::kHour);
  RS_CHECK(index < std::size(kUnits), "a duration has only the parts of a clock");
  return call(Type::kInteger, "duration_part", {duration.code, kUnits[index]});
}

StatusOr<Value> translate_part(DatePart part, const Value& value) {
  if (part == DatePart::kEpoch) {
    RS_ASSIGN_OR_RETURN(micros, epoch_micros_of(value));
    return call(Type::kNumber, "epoch_seconds", {micros});
  }
  const bool is_of_clock = part >= DatePart::kHour && part <= DatePart::kMicrosecond;
  if (is_of_clock && value.type == Type::kDuration) return part_of_duration(part, value);
  RS_ASSIGN_OR_RETURN(time, time_operand(value, rows::needs_year(part)));
  const bool may_be_clock = is_of_clock && type_depends_on_data(value);
  const std::string argument = may_be_clock ? "time_of_day(" + text_input(value) + ")" : time.argument();
  const std::string form(kPartsOfTime[static_cast<size_t>(part)]);
  return computed(Type::kInteger, absl::StrReplaceAll(form, {{"$", argument}}) + ".cast(\"long\")");
}

template <DatePart kPart>
StatusOr<Value> translate_fixed_part(Operands in) {
  return translate_part(kPart, in[0]);
}

StatusOr<Value> translate_date_part(Operands in) {
  if (in[0].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(part, constant_part(in[0], "date_part"));
  return translate_part(part, in[1]);
}

// A time that is computed from one without a year has no year either.
Value derived_from(const Value& time, Value result) {
  RS_CHECK(result.type == Type::kTime, "only a time can lack a year");
  result.may_lack_year = time.may_lack_year;
  return result;
}

StatusOr<Value> translate_date_trunc(Operands in) {
  if (in[0].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(unit, constant_part(in[0], "date_trunc"));
  RS_ASSIGN_OR_RETURN(time, time_operand(in[1], unit == DatePart::kWeek));
  return derived_from(time, call(Type::kTime, "F.date_trunc", {python_str(rows::name_of(unit)), time.argument()}));
}

StatusOr<Value> translate_date_diff(Operands in) {
  if (in[0].type == Type::kNull) return Value();
  RS_ASSIGN_OR_RETURN(unit, constant_part(in[0], "date_diff"));
  const bool needs_year = in[1].may_lack_year != in[2].may_lack_year;
  RS_ASSIGN_OR_RETURN(start, time_operand(in[1], needs_year));
  RS_ASSIGN_OR_RETURN(end, time_operand(in[2], needs_year));
  return call(Type::kInteger, "borders_between", {python_str(rows::name_of(unit)), start.code, end.code});
}

StatusOr<Value> translate_time_bucket(Operands in) {
  RS_ASSIGN_OR_RETURN(width, as_duration(in[0]));
  RS_ASSIGN_OR_RETURN(time, time_operand(in[1], false));
  std::vector<std::string> arguments = {width.code, time.code};
  if (in.size() > 2) {
    RS_ASSIGN_OR_RETURN(origin, time_operand(in[2], false));
    arguments.push_back(origin.code);
  }
  return derived_from(time, call(Type::kTime, "time_bucket", arguments));
}

StatusOr<Value> translate_add_months(Operands in) {
  RS_ASSIGN_OR_RETURN(time, time_operand(in[0], false));
  RS_ASSIGN_OR_RETURN(months, count_operand(in[1]));
  return derived_from(time, call(Type::kTime, "F.timestamp_add", {python_str("month"), months, time.argument()}));
}

template <FixedName kFormat>
StatusOr<Value> translate_name_of_time(Operands in) {
  const Value formatted[] = {in[0], text_constant(kFormat.text)};
  return translate_strftime(formatted);
}

template <int64_t kUnitMicros>
StatusOr<Value> translate_time_of_count(Operands in) {
  RS_ASSIGN_OR_RETURN(count, as_exact(in[0]));
  return call(Type::kTime, "epoch_time", {count.code, absl::StrCat(kUnitMicros)});
}

template <int64_t kUnitMicros>
StatusOr<Value> translate_epoch_unit(Operands in) {
  const std::string unit = absl::StrCat(kUnitMicros);
  if (type_depends_on_data(in[0])) return call(Type::kCell, "epoch_cell", {text_input(in[0]), unit});
  const Type type = in[0].type;
  if (type == Type::kInteger || type == Type::kDecimal || type == Type::kFloat || type == Type::kNumber)
    return translate_time_of_count<kUnitMicros>(in);
  RS_ASSIGN_OR_RETURN(micros, epoch_micros_of(in[0]));
  return kUnitMicros == 1 ? computed(Type::kInteger, micros) : call(Type::kInteger, "epoch_count", {micros, unit});
}

// Spark knows the same names of zones, but fewer spellings of an offset.
std::string zone_operand(const Value& zone) {
  const std::string name = constant_text(zone).value_or("");
  rows::Cursor offset(name);
  int seconds = 0;
  if (!rows::take_zone(&offset, &seconds) || !offset.done()) return as_text(zone).code;
  const int minutes = std::abs(seconds) / 60;
  return text_constant(absl::StrFormat("%c%02d:%02d", seconds < 0 ? '-' : '+', minutes / 60, minutes % 60)).code;
}

// The result is a cell, because it is spelled without the Z of a kTime.
StatusOr<Value> translate_timezone(Operands in) {
  RS_ASSIGN_OR_RETURN(time, time_operand(in[1], true));
  const Value local = call(Type::kTime, "F.from_utc_timestamp", {time.argument(), zone_operand(in[0])});
  return call(Type::kCell, "clock_text", {local.code});
}

StatusOr<Value> translate_to_utc(Operands in) {
  RS_ASSIGN_OR_RETURN(time, time_operand(in[1], true));
  return call(Type::kTime, "to_utc", {time.code, zone_operand(in[0])});
}

StatusOr<Value> refuse_inferred_year(Operands) {
  return not_in_spark("an event time without a year", "Spark does not infer the year",
                      R"(add it, as in strptime("2026 " || COLUMN, "%Y %b %d %H:%M:%S"))");
}

constexpr Function kTimeTranslations[] = {
    {"date_trunc", translate_date_trunc},
    {"datetrunc", translate_date_trunc},
    {"time_bucket", translate_time_bucket},
    {"date_diff", translate_date_diff},
    {"datediff", translate_date_diff},
    {"date_part", translate_date_part},
    {"datepart", translate_date_part},
    {"year", translate_fixed_part<DatePart::kYear>},
    {"quarter", translate_fixed_part<DatePart::kQuarter>},
    {"month", translate_fixed_part<DatePart::kMonth>},
    {"week", translate_fixed_part<DatePart::kWeek>},
    {"weekofyear", translate_fixed_part<DatePart::kWeek>},
    {"day", translate_fixed_part<DatePart::kDay>},
    {"dayofmonth", translate_fixed_part<DatePart::kDay>},
    {"hour", translate_fixed_part<DatePart::kHour>},
    {"minute", translate_fixed_part<DatePart::kMinute>},
    {"second", translate_fixed_part<DatePart::kSecond>},
    {"millisecond", translate_fixed_part<DatePart::kMillisecond>},
    {"microsecond", translate_fixed_part<DatePart::kMicrosecond>},
    {"dayofweek", translate_fixed_part<DatePart::kDayOfWeek>},
    {"weekday", translate_fixed_part<DatePart::kDayOfWeek>},
    {"isodow", translate_fixed_part<DatePart::kIsoDayOfWeek>},
    {"dayofyear", translate_fixed_part<DatePart::kDayOfYear>},
    {"isoyear", translate_fixed_part<DatePart::kIsoYear>},
    {"epoch", translate_fixed_part<DatePart::kEpoch>},
    {"dayname", translate_name_of_time<"%A">},
    {"monthname", translate_name_of_time<"%B">},
    {"epoch_ms", translate_epoch_unit<1000>},
    {"epoch_us", translate_epoch_unit<1>},
    {"to_timestamp", translate_time_of_count<rows::kSecondMicros>},
    {"add_months", translate_add_months},
    {"timezone", translate_timezone},
    {"to_utc", translate_to_utc},
    {"strftime", translate_strftime},
    {"strptime", translate_strptime},
    {"try_strptime", translate_try_strptime},
    {"strptime_without_year", refuse_inferred_year},
};
}  // namespace

std::span<const Function> time_functions() { return kTimeTranslations; }
}  // namespace rs::spark
