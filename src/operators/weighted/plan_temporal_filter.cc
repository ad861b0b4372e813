#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/weighted/plan.h"
#include "operators/weighted/temporal_filter.h"
#include "rows/expr/caret.h"
#include "rows/expr/printer.h"
#include "rows/functions/attempt.h"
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

// A TimeLimit whose value is not yet compiled.
struct WrittenLimit {
  Syntax value;
  bool is_end = false, is_after = false;
};

Status misplaced_now(const Syntax& place) {
  return rows::expression_error(
      place.at, "on live input, now() can only be a lower or an upper limit of a time, plus or minus a fixed duration",
      "write TIME > now() - interval 30 days, since months differ in length, or TIME >= date_trunc('day', now())");
}

// The limit is the time at which both sides are equal. That is their difference when now() is the Unix epoch.
StatusOr<WrittenLimit> limit_in(const Syntax& comparison, const Rules& rules) {
  const std::string& sign = comparison.text;
  const bool orders =
      comparison.kind == Syntax::Kind::kCall && (sign == "<" || sign == "<=" || sign == ">" || sign == ">=");
  Syntax difference = comparison;
  difference.text = "-";
  const int slope = orders ? slope_of(difference) : 0;
  if (slope == 0) return misplaced_now(comparison);
  for (Syntax& side : difference.arguments)
    if (rules.has_infinite_times && !has_now(side)) side = call_like(side, "finite_time", {side});
  if (slope > 0) std::swap(difference.arguments[0], difference.arguments[1]);
  const bool is_end = (sign[0] == '>') == (slope < 0);
  return WrittenLimit{with_now_at(0, std::move(difference)), is_end, is_end == sign.ends_with('=')};
}

bool is_comparison(const Syntax& tree) {
  constexpr std::string_view kSigns[] = {"<", "<=", "=", ">=", ">"};
  return tree.kind == Syntax::Kind::kCall && std::ranges::count(kSigns, std::string_view(tree.text)) > 0;
}

bool is_case_condition(const Syntax& tree, size_t argument) {
  return tree.kind == Syntax::Kind::kCase && argument % 2 == 0 && argument + 1 < tree.arguments.size();
}

// True if now() reaches the value of an argument other than through a condition.
bool has_clock_argument(const Syntax& tree) {
  for (size_t i = 0; i < tree.arguments.size(); ++i) {
    const Syntax& argument = tree.arguments[i];
    if (is_case_condition(tree, i) || is_comparison(argument)) continue;
    if (is_now(argument) || has_clock_argument(argument)) return true;
  }
  return false;
}

// Returns the first CASE or coalesce() in the tree that has now(), or null.
template <class Tree>
Tree* choice_in(Tree* tree) {
  if (!has_now(*tree)) return nullptr;
  if (tree->kind == Syntax::Kind::kCase || tree->kind == Syntax::Kind::kCoalesce) return tree;
  for (Tree& argument : tree->arguments)
    if (Tree* const found = choice_in(&argument)) return found;
  return nullptr;
}

Syntax node_like(const Syntax& place, Syntax::Kind kind, std::vector<Syntax> arguments) {
  Syntax node = call_like(place, "", std::move(arguments));
  node.kind = kind;
  return node;
}

Syntax null_like(const Syntax& place) { return literal_like(place, rows::Type::kNull, "null"); }
Syntax truth_like(const Syntax& place, bool truth) {
  return literal_like(place, rows::Type::kBoolean, truth ? "true" : "false");
}

// Returns the arguments of a CASE that has a default, and the value of this CASE or coalesce().
std::vector<Syntax> branches_of(const Syntax& choice) {
  std::vector<Syntax> branches;
  for (const Syntax& argument : choice.arguments) {
    if (choice.kind == Syntax::Kind::kCoalesce && &argument != &choice.arguments.back()) {
      const Syntax tested = slope_of(argument) != 0 ? with_now_at(0, argument) : argument;
      branches.push_back(call_like(choice, "not", {call_like(choice, "is_null", {tested})}));
    }
    branches.push_back(argument);
  }
  if (branches.size() % 2 == 0) branches.push_back(null_like(choice));
  return branches;
}

// Rewrites `x < CASE WHEN c THEN a ELSE b END` as `CASE WHEN c THEN x < a ELSE x < b END`.
Syntax with_choice_outside(Syntax comparison) {
  Syntax* const choice = choice_in(&comparison);
  Syntax outer = node_like(*choice, Syntax::Kind::kCase, branches_of(*choice));
  for (size_t i = 0; i < outer.arguments.size(); ++i) {
    if (is_case_condition(outer, i)) continue;
    Syntax& result = outer.arguments[i];
    // A comparison refuses a null that is written out.
    const bool is_null = result.kind == Syntax::Kind::kLiteral && result.type == rows::Type::kNull;
    *choice = is_null ? node_like(result, Syntax::Kind::kCoalesce, {result, result}) : result;
    result = comparison;
  }
  return outer;
}

// Returns a condition under which the node does not evaluate the arguments after this one, if that is known.
std::optional<Syntax> condition_that_decides(const Syntax& tree, size_t argument) {
  const Syntax& value = tree.arguments[argument];
  if (has_now(value)) return std::nullopt;
  if (tree.kind == Syntax::Kind::kOr || is_case_condition(tree, argument)) return value;
  return tree.kind == Syntax::Kind::kAnd ? std::optional(call_like(value, "not", {value})) : std::nullopt;
}

bool has_call(const Syntax& tree) {
  return tree.kind == Syntax::Kind::kCall || std::ranges::any_of(tree.arguments, has_call);
}

// True if now() decides whether a CASE or coalesce() in the tree evaluates a call, which may fail.
bool is_guarded_by_now(const Syntax& tree) {
  bool has_tested_now = false;
  for (size_t i = 0; i < tree.arguments.size(); ++i) {
    const Syntax& argument = tree.arguments[i];
    if (is_guarded_by_now(argument) || (has_tested_now && has_call(argument))) return true;
    has_tested_now |= (is_case_condition(tree, i) || tree.kind == Syntax::Kind::kCoalesce) && has_now(argument);
  }
  return false;
}

// Plans a condition that has comparisons with now() anywhere in it. Each of those turns once, so the program evaluates
// the condition for the time before all turns, and for the time of each.
class TurnPlanner {
 public:
  // With `defers_errors`, a row that fails at some time is not refused. See TemporalFilter::failure_place.
  TurnPlanner(std::string_view text, bool defers_errors, RowBuilder* rows)
      : text_(text), defers_errors_(defers_errors), rows_(*rows) {}

  Status plan(const Syntax& condition, TemporalFilter* spec) {
    RS_ASSIGN_OR_RETURN(form, with_placeholders(condition, {}));
    RS_CHECK(!turns_.empty(), "the condition calls now()");
    RS_RETURN_IF_ERROR(add_truth(form, nullptr, spec));
    for (const Turn& turn : turns_) {
      spec->turns.push_back(turn.slot);
      RS_RETURN_IF_ERROR(add_truth(form, &turn, spec));
    }
    return Ok();
  }

 private:
  static constexpr size_t kMostComparisons = 32;  // The program grows with the square of their number.
  struct Turn {
    std::string name;  // Of the column that stands for the comparison. No column of the rows has such a name.
    rows::Slot slot = 0;
    bool is_end = false;
    rows::Expression time() const { return rows::column_expression(slot, "now()"); }
  };

  // A row that meets one of `skips` never reaches the tree, so its limits are not computed, and cannot fail.
  StatusOr<Syntax> with_placeholders(Syntax tree, std::vector<Syntax> skips) {
    if (!has_now(tree)) return tree;
    if (is_now(tree)) return misplaced_now(tree);
    if (is_comparison(tree) && has_clock_argument(tree)) {
      if (turns_.size() >= kMostComparisons || ++comparisons_ > 2 * kMostComparisons)
        return rows::expression_error(tree.at, "this condition has too many comparisons with now()",
                                      "compute the time first, as in CASE ... END > now()");
      if (choice_in(&tree) == nullptr) return placeholders_for(tree, skips);
      tree = with_choice_outside(std::move(tree));
    }
    std::optional<Syntax> previous;  // What condition_that_decides() has said of the previous argument.
    for (size_t i = 0; i < tree.arguments.size(); ++i) {
      std::optional<Syntax> decides = condition_that_decides(tree, i);
      if (has_now(tree.arguments[i])) {
        std::vector<Syntax> own = skips;
        // The result of a CASE is skipped unless its own condition is true.
        if (previous && is_case_condition(tree, i - 1))
          own.back() =
              node_like(tree, Syntax::Kind::kCase, {*previous, truth_like(tree, false), truth_like(tree, true)});
        RS_ASSIGN_OR_RETURN(argument, with_placeholders(tree.arguments[i], std::move(own)));
        tree.arguments[i] = std::move(argument);
      }
      if (decides) skips.push_back(*decides);
      previous = std::move(decides);
    }
    return tree;
  }

  StatusOr<Syntax> placeholders_for(const Syntax& comparison, const std::vector<Syntax>& skips) {
    std::vector<Syntax> columns;
    for (const Syntax& each : without_rounding(comparison)) {
      RS_ASSIGN_OR_RETURN(limit, limit_in(each, *rows_.rules));
      const Syntax tick = literal_like(each, rows::Type::kDuration, "1us");
      std::vector<Syntax> branches;
      for (const Syntax& skip : skips) branches.insert(branches.end(), {skip, null_like(each)});
      branches.push_back(limit.is_after ? call_like(each, "+", {limit.value, tick}) : limit.value);
      RS_ASSIGN_OR_RETURN(time,
                          compile_limit(skips.empty() ? branches[0] : node_like(each, Syntax::Kind::kCase, branches)));
      turns_.push_back({absl::StrCat("\x1fnow() ", turns_.size()), time, limit.is_end});
      Syntax column = rows::column_syntax({turns_.back().name}, true);
      if (defers_errors_)  // A limit that has failed does so again at the times at which the condition needs it.
        column = node_like(each, Syntax::Kind::kCase,
                           {call_like(each, "is_null", {branches.back()}), null_like(each), std::move(column)});
      columns.push_back(std::move(column));
    }
    return columns.size() == 1 ? columns[0] : node_like(comparison, Syntax::Kind::kAnd, columns);
  }

  StatusOr<rows::Slot> compile_limit(const Syntax& limit) {
    if (!defers_errors_) {
      RS_ASSIGN_OR_RETURN(time, rows_.compile(limit, text_));
      return time.slot;
    }
    RS_ASSIGN_OR_RETURN(time, rows::bind_expression(limit, text_, rows_.scope()));
    return compute(std::move(time.expression), rows::Value());
  }

  rows::Slot compute(rows::Expression value, const rows::Value& if_failed) {
    if (!defers_errors_) return rows_.compute(std::move(value));
    return rows_.compute(rows::call_expression(rows::kAttemptCall, {value, rows::constant_expression(if_failed)}));
  }

  // The value of a comparison at the time of `now`, or before all turns. It is null if its limit is.
  static rows::Expression value_at(const Turn* now, const Turn& turn) {
    if (now == nullptr) return rows::call_expression(turn.is_end ? "=" : "!=", {turn.time(), turn.time()});
    return rows::call_expression(turn.is_end ? "<" : ">=", {now->time(), turn.time()});
  }

  Status add_truth(const Syntax& form, const Turn* now, TemporalFilter* spec) {
    rows::Scope scope = rows_.scope();
    scope.column = [this, now, others = scope.column](const Syntax& column) -> StatusOr<rows::BoundColumn> {
      const auto turn = std::ranges::find(turns_, column.text, &Turn::name);
      if (turn == turns_.end()) return others(column);
      return rows::BoundColumn{.slot = rows_.compute(value_at(now, *turn)), .type = rows::Type::kBoolean};
    };
    std::vector<Syntax> branches = {form, truth_like(form, true)};
    if (now != nullptr)  // A turn that is null never comes.
      branches.insert(branches.begin(),
                      {call_like(form, "is_null", {rows::column_syntax({now->name}, true)}), null_like(form)});
    RS_ASSIGN_OR_RETURN(truth, rows::bind_expression(node_like(form, Syntax::Kind::kCase, branches), text_, scope));
    spec->truths.push_back(compute(std::move(truth.expression), rows::Value::of_boolean(false)));
    return Ok();
  }

  const std::string_view text_;
  const bool defers_errors_;
  RowBuilder& rows_;
  std::vector<Turn> turns_;
  size_t comparisons_ = 0;  // It also counts those that were split by a CASE.
};

Status add_filter(const Syntax& condition, std::string_view text, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(bound, rows::bind_condition(condition, text, rows->scope()));
  rows->add_step(rows::Filter{std::move(bound)});
  return Ok();
}

Syntax with_now_as(const Syntax& time, Syntax tree) {
  if (is_now(tree)) return call_like(tree, "+", {with_now_at(0, tree), time});
  for (Syntax& argument : tree.arguments) argument = with_now_as(time, std::move(argument));
  return tree;
}

void end_program(TemporalFilter* spec, RowBuilder* rows) {
  spec->input.weight = take_weight(rows);
  spec->input.row = rows->pack();
  spec->input.keys = {spec->input.row};
  spec->input.program = rows->take_program(used_slots(*spec));
}

// The time of a failure travels as one more key, because the lines have those whatever their columns are.
Status end_program_with_failures(const Syntax& condition, std::string_view text, TemporalFilter* spec,
                                 RowBuilder* rows) {
  const Syntax time = rows::column_syntax({"\x1fnow()"}, true);
  std::vector<RowColumn> keys = rows->take_keys();
  keys.push_back({.slot = rows->compute(rows::constant_expression({}))});
  rows->set_keys(keys);
  end_program(spec, rows);
  const auto& packed = std::get<rows::Write>(spec->input.program.steps.back()).columns;
  spec->failure_place =
      static_cast<uint32_t>(std::ranges::find(packed, keys.back().slot, &rows::WrittenColumn::slot) - packed.begin());
  keys = rows->take_keys();
  const rows::BoundColumn failed_at{.slot = keys.back().slot, .type = rows::Type::kDuration};
  keys.pop_back();
  rows->set_keys(std::move(keys));

  rows::Scope scope = rows->scope();
  scope.column = [&, others = scope.column](const Syntax& column) -> StatusOr<rows::BoundColumn> {
    return column.text == time.text ? failed_at : others(column);
  };
  const Syntax again =
      node_like(condition, Syntax::Kind::kCase,
                {call_like(condition, "is_null", {time}), truth_like(condition, true), with_now_as(time, condition)});
  RS_ASSIGN_OR_RETURN(bound, rows::bind_condition(again, text, scope));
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
  std::vector<Syntax> others;
  for (const Syntax& each : conjuncts) {
    if (!has_now(each)) {
      RS_RETURN_IF_ERROR(add_filter(each, where.arguments, rows));
      continue;
    }
    if (!is_comparison(each) || !has_clock_argument(each) || choice_in(&each) != nullptr) {
      others.push_back(each);
      continue;
    }
    for (const Syntax& comparison : without_rounding(each)) {
      RS_ASSIGN_OR_RETURN(limit, limit_in(comparison, *rows->rules));
      RS_ASSIGN_OR_RETURN(time, rows->compile(limit.value, where.arguments));
      spec.limits.push_back({time.slot, limit.is_end, limit.is_after});
    }
  }
  const Syntax rest = others.size() == 1 ? others[0] : node_like(tree, Syntax::Kind::kAnd, others);
  const bool defers_errors = is_guarded_by_now(rest);
  if (!others.empty()) RS_RETURN_IF_ERROR(TurnPlanner(where.arguments, defers_errors, rows).plan(rest, &spec));
  RS_CHECK(!spec.limits.empty() || !spec.turns.empty(), "the condition calls now()");
  if (defers_errors)
    RS_RETURN_IF_ERROR(end_program_with_failures(rest, where.arguments, &spec, rows));
  else
    end_program(&spec, rows);
  return weighted_verb(std::move(spec));
}

Status plan_filter_at(int64_t now_seconds, const VerbCall& where, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(tree, condition_of(where));
  RS_CHECK(has_now(tree), "the condition calls now()");
  return add_filter(with_now_at(now_seconds, std::move(tree)), where.arguments, rows);
}
}  // namespace rs::weighted
