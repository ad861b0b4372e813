#include "operators/over/calendar_bound.h"

#include "absl/strings/numbers.h"
#include "rows/value/times.h"

namespace rs::over {
namespace {
constexpr int64_t kMeanMonthMicros = 2'629'746 * rows::kSecondMicros;
// No span of whole months differs by so much from as many mean months, and no zone has moved by so much at once.
constexpr int64_t kMonthsMargin = 5 * rows::kDayMicros, kZoneMargin = rows::kDayMicros;
}  // namespace

Bound CalendarOffset::bound() const {
  return {.unit = Bound::Unit::kTime,
          .offset = interval.months * kMeanMonthMicros + interval.days * rows::kDayMicros + interval.micros,
          .margin = (interval.months != 0 ? kMonthsMargin : 0) + (zone.empty() ? 0 : kZoneMargin)};
}

rows::Expression CalendarOffset::added_to(rows::Expression time) const {
  using rows::call_expression, rows::constant_expression, rows::Value;
  const rows::Expression name = constant_expression(Value::of_text(zone));
  if (!zone.empty()) time = call_expression("timezone", {name, time});
  if (interval.months != 0)
    time = call_expression("add_months", {time, constant_expression(Value::of_integer(interval.months))});
  if (interval.days != 0)
    time = call_expression("+", {time, constant_expression(Value::of_duration(interval.days * rows::kDayMicros))});
  if (!zone.empty()) time = call_expression("to_utc", {name, time});
  if (interval.micros != 0)
    time = call_expression("+", {time, constant_expression(Value::of_duration(interval.micros))});
  // The frame of a row in the year 9999 may end after that year.
  for (rows::Node& node : time.nodes) node.rules = {rows::ValueRules::kInfiniteTimes};
  return time;
}

std::optional<CalendarOffset> calendar_offset_of(const rows::Syntax& tree) {
  if (tree.kind != rows::Syntax::Kind::kCall || tree.text != "calendar" || tree.arguments.size() != 4)
    return std::nullopt;
  const auto read = [&tree](size_t place, int64_t unit, int64_t* count) {
    const rows::Syntax& part = tree.arguments[place];
    const bool is_negated = part.text == "negate" && part.arguments.size() == 1;
    const int64_t most = kMostOffset / 3 / unit;
    if (!absl::SimpleAtoi((is_negated ? part.arguments[0] : part).text, count) || *count < -most || *count > most)
      return false;
    if (is_negated) *count = -*count;
    return true;
  };
  rows::CalendarInterval parts;
  if (!read(0, kMeanMonthMicros, &parts.months) || !read(1, rows::kDayMicros, &parts.days) ||
      !read(2, 1, &parts.micros))
    return std::nullopt;
  return CalendarOffset{parts, tree.arguments[3].text};
}
}  // namespace rs::over
