#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/weighted/plan.h"
#include "operators/weighted/temporal_filter.h"
#include "rows/expr/caret.h"
#include "rows/functions/settings.h"

namespace rs::weighted {
namespace {
using rows::Syntax;

bool is_call_of(const Syntax& tree, std::string_view function) {
  return tree.kind == Syntax::Kind::kCall && tree.text == function;
}
bool is_now(const Syntax& tree) { return is_call_of(tree, "now") && tree.arguments.empty(); }
bool has_now(const Syntax& tree) { return is_now(tree) || std::ranges::any_of(tree.arguments, has_now); }

Syntax with_now_at(int64_t seconds, Syntax tree) {
  if (is_now(tree)) {
    Syntax number = tree;
    number.kind = Syntax::Kind::kLiteral;
    number.type = rows::Type::kDecimal;
    number.text = std::to_string(seconds);
    tree.text = "to_timestamp";
    tree.arguments.push_back(std::move(number));
    return tree;
  }
  for (Syntax& argument : tree.arguments) argument = with_now_at(seconds, std::move(argument));
  return tree;
}

// Returns the coefficient of now(), 1 or -1, if the value is a sum that contains it once. Otherwise it returns 0.
int slope_of(const Syntax& tree) {
  if (is_now(tree)) return 1;
  if ((!is_call_of(tree, "+") && !is_call_of(tree, "-")) || std::ranges::count_if(tree.arguments, has_now) != 1)
    return 0;
  RS_CHECK(tree.arguments.size() == 2, "a sum has two operands");
  return slope_of(tree.arguments[0]) + (tree.text == "+" ? 1 : -1) * slope_of(tree.arguments[1]);
}

void add_conjuncts(const Syntax& tree, std::vector<Syntax>* conjuncts) {
  if (tree.kind != Syntax::Kind::kAnd) return conjuncts->push_back(tree);
  for (const Syntax& argument : tree.arguments) add_conjuncts(argument, conjuncts);
}

Syntax call_like(const Syntax& place, std::string_view function, std::vector<Syntax> arguments) {
  return {.kind = Syntax::Kind::kCall,
          .text = std::string(function),
          .arguments = std::move(arguments),
          .begin = place.begin,
          .end = place.end,
          .at = place.at};
}

Syntax literal_like(const Syntax& place, rows::Type type, std::string_view text) {
  return {.text = std::string(text), .type = type, .begin = place.begin, .end = place.end, .at = place.at};
}

bool is_duration(const Syntax& tree) {
  return tree.type == rows::Type::kDuration || is_call_of(tree, "cast_duration") ||
         (is_call_of(tree, "*") && std::ranges::any_of(tree.arguments, is_duration));
}

// Returns the unit to which the call rounds its last argument down, if it does.
std::optional<rows::DatePart> rounding_unit(const Syntax& tree) {
  if ((is_call_of(tree, "cast_date") || is_call_of(tree, "date")) && tree.arguments.size() == 1)
    return rows::DatePart::kDay;
  const bool truncates = (is_call_of(tree, "date_trunc") || is_call_of(tree, "datetrunc")) &&
                         tree.arguments.size() == 2 && tree.arguments[0].type == rows::Type::kText;
  const std::optional<rows::DatePart> unit = truncates ? rows::date_part_named(tree.arguments[0].text) : std::nullopt;
  return unit <= rows::DatePart::kSecond ? unit : std::nullopt;
}

// Returns the first start of a unit after this time.
Syntax next_start(rows::DatePart unit, const Syntax& time) {
  constexpr std::string_view kSteps[] = {"12", "3", "1", "1w", "1d", "1h", "1m", "1s"};  // Months, and then durations.
  const bool has_months = unit <= rows::DatePart::kMonth;
  const Syntax start =
      call_like(time, "date_trunc", {literal_like(time, rows::Type::kText, rows::name_of(unit)), time});
  const Syntax step =
      literal_like(time, has_months ? rows::Type::kDecimal : rows::Type::kDuration, kSteps[static_cast<size_t>(unit)]);
  return call_like(time, has_months ? "add_months" : "+", {start, step});
}

// Rewrites `clock < limit` as a comparison of now() itself, and returns its new limit. Each step undoes one call.
std::optional<Syntax> limit_of_now(const Syntax& clock, Syntax limit) {
  if (is_now(clock)) return limit;
  if (clock.kind != Syntax::Kind::kCall || std::ranges::count_if(clock.arguments, has_now) != 1) return std::nullopt;
  const std::vector<Syntax>& parts = clock.arguments;
  if (is_call_of(clock, "cast_time")) return limit_of_now(parts[0], std::move(limit));
  if (const std::optional<rows::DatePart> unit = rounding_unit(clock))
    return limit_of_now(
        parts.back(),
        next_start(*unit, call_like(limit, "-", {limit, literal_like(limit, rows::Type::kDuration, "1us")})));
  if (parts.size() != 2) return std::nullopt;
  if ((clock.text == "timezone" || clock.text == "to_utc") && has_now(parts[1]))
    return limit_of_now(parts[1], call_like(limit, clock.text == "to_utc" ? "timezone" : "to_utc", {parts[0], limit}));
  if ((clock.text == "+" || clock.text == "-") && is_duration(parts[1]) && has_now(parts[0]))
    return limit_of_now(parts[0], call_like(limit, clock.text == "+" ? "-" : "+", {limit, parts[1]}));
  if (clock.text != "add_months" || rounding_unit(parts[0]).value_or(rows::DatePart::kDay) > rows::DatePart::kMonth)
    return std::nullopt;
  // The clock is the start of a month, so the limit may be moved to the next such start first.
  const Syntax start = next_start(rows::DatePart::kMonth,
                                  call_like(limit, "-", {limit, literal_like(limit, rows::Type::kDuration, "1us")}));
  return limit_of_now(parts[0], call_like(limit, "add_months", {start, call_like(limit, "negate", {parts[1]})}));
}

// Returns comparisons of now() itself for one of a rounded clock, as in ts >= date_trunc('day', now()). Any other
// condition is returned as it is.
std::vector<Syntax> without_rounding(const Syntax& condition) {
  constexpr std::string_view kSigns[] = {"<", "<=", "=", ">=", ">"};
  const auto* sign = std::ranges::find(kSigns, std::string_view(condition.text));
  if (condition.kind != Syntax::Kind::kCall || sign == std::end(kSigns) ||
      std::ranges::count_if(condition.arguments, has_now) != 1)
    return {condition};
  const size_t side = has_now(condition.arguments[0]) ? 0 : 1;
  const Syntax& clock = condition.arguments[side];
  if (slope_of(clock) != 0) return {condition};
  const std::string_view relation = side == 0 ? *sign : kSigns[std::end(kSigns) - 1 - sign];
  const Syntax time = call_like(condition, "cast_time", {condition.arguments[1 - side]});
  const Syntax after = call_like(condition, "+", {time, literal_like(condition, rows::Type::kDuration, "1us")});
  std::vector<Syntax> limits;
  for (const bool is_upper : {false, true}) {
    if (relation.starts_with(is_upper ? '>' : '<')) continue;
    const std::optional<Syntax> limit = limit_of_now(clock, is_upper == relation.ends_with('=') ? after : time);
    if (!limit) return {condition};
    limits.push_back(call_like(condition, is_upper ? "<" : ">=", {call_like(condition, "now", {}), *limit}));
  }
  return limits;
}

// The limit is the time at which both sides are equal. That is their difference when now() is the Unix epoch.
StatusOr<TimeLimit> plan_limit(const Syntax& comparison, std::string_view text, RowBuilder* rows) {
  const std::string& sign = comparison.text;
  const bool orders =
      comparison.kind == Syntax::Kind::kCall && (sign == "<" || sign == "<=" || sign == ">" || sign == ">=");
  Syntax difference = comparison;
  difference.text = "-";
  const int slope = orders ? slope_of(difference) : 0;
  if (slope == 0)
    return rows::expression_error(
        comparison.at,
        "on live input, now() can only be a lower or an upper limit of a time, plus or minus a fixed duration",
        "write TIME > now() - interval 30 days, since months differ in length, or TIME >= date_trunc('day', now()); "
        "join other conditions with `and`");
  for (Syntax& side : difference.arguments)
    if (rows->rules->has_infinite_times && !has_now(side)) side = call_like(side, "finite_time", {side});
  if (slope > 0) std::swap(difference.arguments[0], difference.arguments[1]);
  RS_ASSIGN_OR_RETURN(limit, rows->compile(with_now_at(0, std::move(difference)), text));
  const bool is_end = (sign[0] == '>') == (slope < 0);
  return TimeLimit{limit.slot, is_end, is_end == sign.ends_with('=')};
}

Status add_filter(const Syntax& condition, std::string_view text, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(bound, rows::bind_condition(condition, text, rows->scope()));
  rows->add_step(rows::Filter{std::move(bound)});
  return Ok();
}
}  // namespace

bool calls_now(const VerbCall& where) {
  if (const auto* filter = std::get_if<FilterArguments>(where.operands)) return has_now(filter->condition);
  if (!absl::StrContains(absl::AsciiStrToLower(std::string(where.arguments)), "now")) return false;
  const StatusOr<Syntax> tree = rows::parse_expression(where.arguments);
  return tree.ok() && has_now(*tree);
}

StatusOr<VerbPtr> plan_temporal_filter(const VerbCall& where, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(tree, condition_of(where));
  std::vector<Syntax> conjuncts;
  add_conjuncts(tree, &conjuncts);
  TemporalFilter spec{.input = {}};
  for (const Syntax& each : conjuncts) {
    if (!has_now(each)) {
      RS_RETURN_IF_ERROR(add_filter(each, where.arguments, rows));
      continue;
    }
    for (const Syntax& comparison : without_rounding(each)) {
      RS_ASSIGN_OR_RETURN(limit, plan_limit(comparison, where.arguments, rows));
      spec.limits.push_back(limit);
    }
  }
  RS_CHECK(!spec.limits.empty(), "the condition calls now()");
  spec.input.weight = take_weight(rows);
  spec.input.row = rows->pack();
  spec.input.keys = {spec.input.row};
  spec.input.program = rows->take_program(used_slots(spec));
  return weighted_verb(std::move(spec));
}

Status plan_filter_at(int64_t now_seconds, const VerbCall& where, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(tree, condition_of(where));
  RS_CHECK(has_now(tree), "the condition calls now()");
  return add_filter(with_now_at(now_seconds, std::move(tree)), where.arguments, rows);
}
}  // namespace rs::weighted
