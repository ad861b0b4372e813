#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/check.h"
#include "operators/operands.h"
#include "operators/weighted/plan.h"
#include "operators/weighted/temporal_filter.h"
#include "rows/expr/caret.h"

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
        "write TIME > now() - interval 30 days, since months differ in length, and join other conditions with `and`");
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
  if (where.operands != nullptr) return has_now(where.operands->items.at(0).value);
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
    RS_ASSIGN_OR_RETURN(limit, plan_limit(each, where.arguments, rows));
    spec.limits.push_back(limit);
  }
  RS_CHECK(!spec.limits.empty(), "the condition calls now()");
  rows->changes.has_deletions = true;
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
