#include "sql/bind/calendar_days.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "sql/bind/functions.h"

namespace rs::sql {
namespace {
bool has_uneven_days(const PlanBuilder& builder) {
  return builder.rules->keeps_interval_days && !builder.time_zone.empty() && !builder.failed();
}

// PostgreSQL's dialect shows the days of an interval in every zone.
bool keeps_days(const PlanBuilder& builder) {
  return has_uneven_days(builder) || (builder.dialect == Dialect::kPostgres && !builder.failed());
}

// Unlike a cast, this keeps the days of a text that has no months.
Expr spelled_interval(Expr text) { return conversion_expr("constrain", std::move(text), types::kInterval); }

// Returns the part of an interval that is neither months nor days.
Expr clock_part_of(const Expr& interval) {
  const auto part = [&](const char* name, const char* unit) {
    const Expr count = call_expr("interval_part", types::kBigint, {text_expr(name), interval, boolean_expr(false)});
    return call_expr("*", types::kDuration, {count, literal_expr(types::kDuration, unit)});
  };
  const Expr minutes = call_expr("+", types::kDuration, {part("hour", "1h"), part("minute", "1m")});
  return call_expr("+", types::kDuration, {minutes, part("microsecond", "1us")});
}
}  // namespace

Expr with_calendar_days(Expr value, PlanBuilder* builder) {
  if (!value.type.is_interval() || !keeps_days(*builder)) return value;
  if (const Expr& written = value.is_call("cast_duration") ? value.arguments[0] : value; written.is_literal()) {
    const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(written.text);
    return parts && parts->days != 0 ? spelled_interval(text_expr(written.text)) : value;
  }
  if (value.is_call("cast_to")) return spelled_interval(value.arguments[0]);
  if (value.is_call("try_cast_to")) return only_if(is_not_null(value), spelled_interval(value.arguments[0]));
  constexpr std::string_view kKeepDays[] = {"+", "-", "*", "/", "negate", "case", "coalesce", "least", "greatest"};
  if (value.is_call("nullif") && builder->dialect == Dialect::kPostgres)
    return only_if(is_not_null(value), with_calendar_days(value.arguments[0], builder));
  if (value.is_call("scale_interval") || value.is_call("add_interval"))
    for (Expr& argument : value.arguments) argument = with_calendar_days(std::move(argument), builder);
  if (std::ranges::none_of(kKeepDays, [&](std::string_view name) { return value.is_call(name); })) return value;
  std::vector<Expr> arguments;
  for (const Expr& argument : value.arguments) arguments.push_back(with_calendar_days(argument, builder));
  return arguments == value.arguments ? value : bind_function(value.text, std::move(arguments), value.at, builder);
}

std::optional<rows::CalendarInterval> constant_interval(const Expr& value, PlanBuilder* builder) {
  const Expr interval = with_calendar_days(value, builder);
  const std::optional<int64_t> micros = constant_micros(interval);
  if (!micros) return std::nullopt;
  if (!interval.has_type(TypeKind::kInterval)) return rows::CalendarInterval{.micros = *micros};
  const StatusOr<rows::BoundExpression> text = bind_alone(call_expr("cast_text", types::kText, {interval}));
  rows::Arena arena;
  const std::optional<rows::Value> spelling = text.ok() ? plain_constant(text->expression, &arena) : std::nullopt;
  return spelling ? rows::as_calendar_interval(*spelling) : std::nullopt;
}

std::optional<Expr> instant_plus_interval(const std::string& sign, const std::vector<Expr>& operands, uint32_t at,
                                          PlanBuilder* builder) {
  if ((sign != "+" && sign != "-") || operands.size() != 2 || !has_uneven_days(*builder)) return std::nullopt;
  const size_t place = sign == "+" && operands[0].type.is_interval() ? 1 : 0;
  const Expr& time = operands[place];
  if (!time.type.is_timestamp() || !time.type.has_zone()) return std::nullopt;
  const Expr interval = with_calendar_days(operands[1 - place], builder);
  if (!interval.has_type(TypeKind::kInterval)) return std::nullopt;
  const auto moved = [&](const Expr& from, const Expr& step) { return bind_function(sign, {from, step}, at, builder); };
  if (const std::optional<rows::CalendarInterval> parts = constant_interval(interval, builder)) {
    const Expr days =
        call_expr("*", types::kDuration, {integer_expr(parts->days), literal_expr(types::kDuration, "1d")});
    const Expr step = parts->months == 0
                          ? days
                          : spelled_interval(text_expr(absl::StrCat("P", parts->months, "M", parts->days, "D")));
    const Expr day = parts->months == 0 && parts->days == 0 ? time : moved(time, step);
    const Expr rest = call_expr("*", types::kDuration, {integer_expr(parts->micros), interval_expr(1)});
    return parts->micros == 0 ? day : call_expr(sign, types::kTimestampUtc, {day, rest});
  }
  const Expr clock = clock_part_of(interval);
  const Expr step = call_expr("add_interval", types::kInterval, {interval, wrapped("negate", clock)});
  // A wall time may occur twice, so an instant that stays on its day must not be converted to one.
  const Expr has_days = test_expr("starts_with", {call_expr("cast_text", types::kText, {step}), text_expr("P")});
  const Expr day = call_expr("case", types::kTimestampUtc, {has_days, moved(time, step), time});
  return call_expr(sign, types::kTimestampUtc, {day, clock});
}
}  // namespace rs::sql
