#include "operators/over/plan_call.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_type.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "rows/expr/caret.h"
#include "rows/expr/evaluator.h"
#include "rows/expr/window_names.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::over {
using rows::expression_error;
using rows::Syntax;
using Result = AggregateMethod::Result;
using Second = AggregateArguments::Second;

struct CallPlanner::Form {
  std::string_view name;
  WindowCall::Kind kind;
  const char* parameters = "x";
  size_t least = 1, most = 1;                    // Of arguments.
  const AggregateFunction* aggregate = nullptr;  // Null for a function that `stats` does not have.

  bool is(Aggregation::Kind other) const { return aggregate != nullptr && aggregate->kind == other; }
  bool gives(Result result) const { return aggregate != nullptr && aggregate->gives(result); }
  bool takes(Second second) const { return aggregate != nullptr && aggregate->takes(second); }
  bool is_shift() const { return name == "lag" || name == "lead"; }
  bool is_fill() const { return name.starts_with("fill_"); }
  bool takes_frame() const { return kind >= WindowCall::Kind::kFromStart && !is_shift(); }
  bool picks_row() const { return kind == WindowCall::Kind::kFromStart || kind == WindowCall::Kind::kFromEnd; }
};

std::optional<CallPlanner::Form> CallPlanner::form_of(std::string_view name) {
  using enum WindowCall::Kind;
  static constexpr Form kForms[] = {
      {"row_number", kRowNumber, "", 0, 0},
      {"rank", kRank, "", 0, 0},
      {"dense_rank", kDenseRank, "", 0, 0},
      {"percent_rank", kPercentRank, "", 0, 0},
      {"cume_dist", kCumeDist, "", 0, 0},
      {"ntile", kNtile, "4"},
      {"lag", kFromEnd, "x[, OFFSET[, DEFAULT]]", 1, 3},
      {"lead", kFromStart, "x[, OFFSET[, DEFAULT]]", 1, 3},
      {"first_value", kFromStart},
      {"last_value", kFromEnd},
      {"nth_value", kFromStart, "x, 2", 2, 2},
      {"fill_down", kFromEnd},
      {"fill_up", kFromStart},
  };
  if (const auto* const form = std::ranges::find(kForms, name, &Form::name); form != std::end(kForms)) return *form;
  const AggregateFunction* const function = aggregate_named(name);
  if (function == nullptr || function->frame_kind == 0) return std::nullopt;
  const auto kind = static_cast<WindowCall::Kind>(function->frame_kind);
  if (function->kind == Aggregation::Kind::kCount) return Form{name, kind, "[x]", 0, 1, function};
  const AggregateArguments& arguments = function->arguments;
  const size_t most = arguments.least() + (arguments.has_limit() ? 1 : 0);
  return Form{name, kind, arguments.usage, arguments.least(), most, function};
}

bool is_window_call(const Syntax& tree) {
  const rows::CallClauses clauses = rows::clauses_of(tree);
  return clauses.has_over ||
         (clauses.function->kind == Syntax::Kind::kCall && rows::is_window_name(clauses.function->text));
}

StatusOr<PlannedCall> CallPlanner::plan(const Syntax& tree) {
  RS_CHECK(is_window_call(tree), "the caller has found a window function");
  clauses_ = rows::clauses_of(tree);
  const Syntax& function = *clauses_.function;
  const std::string_view base = rows::aggregate_in_window_name(function.text);
  const std::optional<Form> form = form_of(base.empty() ? function.text : base);
  if (!form || function.kind != Syntax::Kind::kCall)
    return expression_error(function.begin, "`" + function.text + "` is not a window function",
                            "`rainstorm help expressions` lists them");
  const size_t sizes = function.text.starts_with(rows::kMovingPrefix) ? 1 : 0;
  usage_ = absl::StrCat("write: ", function.text, "(", form->parameters, sizes > 0 ? ", ROWS)" : ")");
  const std::span<const Syntax> arguments = function.arguments;
  if (arguments.size() < form->least + sizes || arguments.size() > form->most + sizes)
    return expression_error(function.begin, "wrong number of arguments for " + function.text, usage_);

  PlannedCall planned{.call = {.kind = form->kind}, .result = {}};
  WindowCall& call = planned.call;
  RS_RETURN_IF_ERROR(check_clauses(*form, &call));
  call.end = {form->kind == WindowCall::Kind::kCumeDist ? Bound::Unit::kGroups : Bound::Unit::kRows};
  if (form->takes_frame() && clauses_.has_over && base.empty() && !form->is_fill()) {
    RS_RETURN_IF_ERROR(read_frame(&call));
  } else if (clauses_.frame && form->takes_frame()) {
    return expression_error(tree.at, "`" + function.text + "` has a frame of its own", "remove the one after `over`");
  }
  if (form->name == "fill_up") std::swap(call.start, call.end);
  if (sizes > 0) {
    RS_ASSIGN_OR_RETURN(start, moving_start(arguments.back()));
    call.start = start;
    if (start.is_range()) call.end = {Bound::Unit::kGroups};
  }
  if ((call.start.is_range() || call.end.is_range()) && clauses_.order.size() != 1)
    return expression_error(tree.at, "a range needs exactly one column to order by", "write: over (order by time ...)");
  RS_RETURN_IF_ERROR(read_arguments(*form, arguments.first(arguments.size() - sizes), &planned));
  return planned;
}

Status CallPlanner::check_clauses(const Form& form, WindowCall* call) const {
  using enum WindowCall::Kind;
  const Syntax& function = *clauses_.function;
  const auto refuse = [&](const std::string& what, std::string_view next) {
    return expression_error(function.begin, absl::StrCat("`", function.text, "` ", what), next);
  };
  if (clauses_.filter != nullptr && !form.takes_frame())
    return refuse("takes no filter", "remove the rows with a `where` before this stage");
  if (clauses_.ignores_nulls && !form.picks_row())
    return refuse("does not take `ignore nulls`", "remove it; aggregates skip nulls anyway");
  if (function.distinct && call->follows_order())
    return refuse("does not take `distinct`", "remove the repeated rows first: dedup COLUMN");
  if (!clauses_.has_over && form.kind >= kRank && form.kind <= kCumeDist)
    return refuse("needs an order", "write: " + function.text + "() over (order by x desc)");
  const bool counts_distinct =
      form.is(Aggregation::Kind::kCountDistinct) || form.is(Aggregation::Kind::kApproxDistinct);
  call->is_distinct = (function.distinct && !form.gives(Result::kOneValue)) || counts_distinct;
  call->skips_nulls = !form.picks_row() || clauses_.ignores_nulls || form.is_fill();
  return Ok();
}

Status CallPlanner::read_arguments(const Form& form, std::span<const Syntax> arguments, PlannedCall* planned) {
  using enum WindowCall::Kind;
  WindowCall& call = planned->call;
  if (clauses_.filter != nullptr) {
    RS_ASSIGN_OR_RETURN(condition, rows::bind_condition(*clauses_.filter, text_, rows_.scope()));
    call.filter = input_of(rows_.compute(rows::call_expression("cast_boolean", {condition})));
  }
  if (!call.has_aggregate() || form.gives(Result::kCount))
    planned->result.type =
        call.kind == kPercentRank || call.kind == kCumeDist ? rows::Type::kFloat : rows::Type::kInteger;
  const bool counts_rows = form.is(Aggregation::Kind::kCount) && !call.is_distinct &&
                           (arguments.empty() || arguments[0].kind == Syntax::Kind::kStar);
  if (counts_rows) call.skips_nulls = false;
  if (call.has_aggregate() && !counts_rows) {
    if (arguments.empty()) return expression_error(clauses_.function->begin, "expected a value to count", usage_);
    const char* const conversion = form.aggregate != nullptr ? form.aggregate->arguments.conversion : nullptr;
    const bool lists_floats = form.is(Aggregation::Kind::kList) && rows_.rules->keeps_exact_floats;
    RS_ASSIGN_OR_RETURN(value, argument(arguments[0], lists_floats ? "listed_value" : conversion));
    call.value = input_of(value.slot);
    if (form.picks_row() || form.gives(Result::kOneValue))
      planned->result = value;
    else if (rows_.rules->has_final_types)
      planned->result.declared = stats::declared_result(*form.aggregate, value.declared, *rows_.rules);
  }
  return form.is_shift() ? read_shift(form.name == "lead", arguments, planned) : read_parameter(form, arguments, &call);
}

// lag is the n-th value from the end of the rows before the current one, and lead the n-th of those after it.
Status CallPlanner::read_shift(bool is_lead, std::span<const Syntax> arguments, PlannedCall* planned) {
  WindowCall& call = planned->call;
  RS_ASSIGN_OR_RETURN(offset, arguments.size() > 1 ? whole_number(arguments[1], -kMostOffset, kMostOffset) : 1);
  const bool looks_ahead = offset != 0 && is_lead == (offset > 0);
  call.kind = looks_ahead ? WindowCall::Kind::kFromStart : WindowCall::Kind::kFromEnd;
  call.number = std::max<int64_t>(1, std::abs(offset));
  call.skips_nulls &= offset != 0;
  call.start = looks_ahead ? Bound{Bound::Unit::kRows, 1} : Bound();
  call.end = looks_ahead ? Bound() : Bound{Bound::Unit::kRows, offset == 0 ? 0 : -1};
  if (arguments.size() < 3) return Ok();
  RS_ASSIGN_OR_RETURN(fallback, argument(arguments[2], nullptr));
  call.fallback = input_of(fallback.slot);
  if (fallback.type != planned->result.type) planned->result.type.reset();
  planned->result.declared = common_declared(planned->result.declared, fallback.declared);
  return Ok();
}

// Reads what the call has besides its value.
Status CallPlanner::read_parameter(const Form& form, std::span<const Syntax> arguments, WindowCall* call) {
  using enum WindowCall::Kind;
  const bool is_list = form.gives(Result::kAllValues);
  const uint32_t most = most_list_values(*rows_.rules);
  if (form.takes(Second::kSeparatorAndLimit)) {
    if (arguments[1].kind != Syntax::Kind::kLiteral || arguments[1].type != rows::Type::kText)
      return expression_error(arguments[1].begin, "expected a separator in quotes", usage_);
    call->separator = arguments[1].text;
  }
  if (is_list && arguments.size() < form.most) {
    call->number = Aggregation::kDefaultValues;
    const bool counts_rows = call->start.unit == Bound::Unit::kRows && call->end.unit == Bound::Unit::kRows;
    if (!counts_rows || call->end.offset - call->start.offset >= call->number)
      rows_.notes.push_back(absl::StrCat("`", clauses_.function->text, "` keeps only the first ", call->number,
                                         " values of each frame; choose a limit of up to ", most,
                                         " with a further argument"));
  } else if (is_list || call->kind == kNtile || form.name == "nth_value") {
    RS_ASSIGN_OR_RETURN(number, whole_number(arguments.back(), 1, is_list ? most : kMostOffset));
    call->number = number;
    // SQL, whose stages have labels, checks the size of its lists itself.
    if (is_list && rows_.rules->refuses_misleading_jobs && rows_.labels == nullptr)
      call->kind =
          WindowCall::Kind{form.is(Aggregation::Kind::kList) ? stats::kWholeListFrame : stats::kWholeTextFrame};
  } else if (form.gives(Result::kQuantile)) {
    RS_ASSIGN_OR_RETURN(value, arguments.size() > 1 ? constant(arguments[1]) : rows::Value::of_float(0.5));
    const double fraction = value.is_number() ? rows::to_double(value) : -1;
    if (!(fraction >= 0 && fraction <= 1))
      return expression_error(arguments[1].begin, "expected a number from 0 to 1", usage_);
    call->number = std::llround(fraction * Aggregation::kWhole);
  } else if (form.takes(Second::kOrder)) {
    RS_ASSIGN_OR_RETURN(rank, argument(arguments[1], "sortable"));
    call->rank = input_of(rank.slot);
  }
  return Ok();
}

Status CallPlanner::read_frame(WindowCall* call) {
  const rows::Frame frame =
      clauses_.frame.value_or(rows::Frame{.start = {rows::FrameBound::Kind::kUnboundedPreceding}});
  RS_ASSIGN_OR_RETURN(start, read_bound(frame.unit, frame.start));
  RS_ASSIGN_OR_RETURN(end, read_bound(frame.unit, frame.end));
  // A frame whose end can move back must be able to read its rows again, which only one with a start keeps.
  call->start = end.limit && !start.is_bounded() ? Bound{Bound::Unit::kRows, -kMostOffset} : start;
  call->end = end;
  return Ok();
}

StatusOr<Bound> CallPlanner::read_bound(rows::Frame::Unit unit, const rows::FrameBound& bound) {
  using Kind = rows::FrameBound::Kind;
  const Bound::Unit counted = unit == rows::Frame::Unit::kRows ? Bound::Unit::kRows : Bound::Unit::kGroups;
  if (bound.offset == nullptr) {
    const bool all_are_peers = counted == Bound::Unit::kGroups && clauses_.order.empty();
    return bound.kind == Kind::kCurrentRow && !all_are_peers ? Bound{counted} : Bound();
  }
  const int sign = bound.kind == Kind::kPreceding ? -1 : 1;
  if (unit != rows::Frame::Unit::kRange) {
    RS_ASSIGN_OR_RETURN(count, whole_number(*bound.offset, 0, INT64_MAX));
    return Bound{counted, sign * std::min(count, kMostOffset)};
  }
  if (const std::optional<CalendarOffset> offset = calendar_offset_of(*bound.offset);
      offset && rows_.rules->has_calendar_frames) {
    if (!rows::check_expression(offset->added_to(rows::column_expression(0, ""))).ok())
      return expression_error(bound.offset->begin, "expected a time zone", "write a name such as 'Europe/Oslo'");
    Bound result = calendar_offsets_.emplace_back(sign < 0 ? offset->negated() : *offset).bound();
    result.limit = static_cast<uint32_t>(calendar_offsets_.size() - 1);
    return result;
  }
  RS_ASSIGN_OR_RETURN(value, constant(*bound.offset));
  const bool is_duration = value.type == rows::Type::kDuration;
  aggregate::Decimal span{-1, 0};
  if (is_duration) span.mantissa = value.integer;
  if (value.type == rows::Type::kInteger || value.type == rows::Type::kDecimal) span = rows::to_decimal(value);
  if (span.mantissa < 0 || span.mantissa > kMostOffset)
    return expression_error(bound.offset->begin, "expected a duration or an exact number that is not negative",
                            "write: range between 5m preceding and current row");
  return Bound{is_duration ? Bound::Unit::kTime : Bound::Unit::kNumber, sign * static_cast<int64_t>(span.mantissa),
               span.scale};
}

// A number of rows includes the current one, and a duration excludes its start, so that 1d does not reach yesterday.
StatusOr<Bound> CallPlanner::moving_start(const Syntax& size) {
  RS_ASSIGN_OR_RETURN(value, constant(size));
  if (value.type == rows::Type::kDuration && value.integer > 0 && value.integer <= kMostOffset)
    return Bound{Bound::Unit::kTime, 1 - value.integer};
  RS_ASSIGN_OR_RETURN(count, whole_number(size, 1, kMostOffset));
  return Bound{Bound::Unit::kRows, 1 - count};
}

// A row that the filter rejects is not refused for its value.
StatusOr<RowColumn> CallPlanner::argument(const Syntax& tree, const char* conversion) {
  if (tree.kind == Syntax::Kind::kStar)
    return expression_error(tree.begin, "only count takes *", "write the name of a column");
  const bool is_guarded = clauses_.filter != nullptr && (conversion != nullptr || tree.kind != Syntax::Kind::kColumn);
  Syntax guarded{.kind = Syntax::Kind::kCase, .begin = tree.begin, .end = tree.end, .at = tree.at};
  if (is_guarded) guarded.arguments = {*clauses_.filter, tree};
  RS_ASSIGN_OR_RETURN(column, rows_.compile(is_guarded ? guarded : tree, text_));
  if (conversion == nullptr) return std::move(column);
  const auto [known, is_new] = conversions_.try_emplace({conversion, column.slot});
  if (is_new && known->first.first == "cast_boolean") column.type.reset();  // A number is converted too.
  if (is_new) known->second = stats::converted(column, conversion, &rows_);
  column.slot = known->second;
  if (column.type == rows::Type::kCell) column.type.reset();
  return std::move(column);
}

// The result has no spelling, and is null unless it is a number or a duration.
StatusOr<rows::Value> CallPlanner::constant(const Syntax& tree) {
  RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(tree, text_, rows_.scope()));
  rows::Arena arena;
  const std::optional<rows::Value> value = rows::plain_constant(bound.expression, &arena);
  if (!value) return expression_error(tree.begin, "this must be a constant, which is the same for all rows", usage_);
  return value->is_number() || value->type == rows::Type::kDuration ? rows::without_spelling(*value) : rows::Value();
}

StatusOr<int64_t> CallPlanner::whole_number(const Syntax& tree, int64_t least, int64_t most) {
  RS_ASSIGN_OR_RETURN(value, constant(tree));
  if (value.type == rows::Type::kInteger && value.integer >= least && value.integer <= most) return value.integer;
  const std::string range = least < 0            ? ""
                            : most < kMostOffset ? absl::StrCat(" from ", least, " to ", most)
                                                 : absl::StrCat(" of at least ", least);
  return expression_error(tree.begin, "expected a whole number" + range, usage_);
}

void CallPlanner::compute_limits(const OrderColumn& order, const std::string& name) {
  for (WindowCall& call : spec_.calls) {
    for (Bound* const bound : {&call.start, &call.end}) {
      if (!bound->limit) continue;
      const CalendarOffset& offset = calendar_offsets_.at(*bound->limit);
      const rows::Expression time = rows::column_expression(order.slot, name);
      bound->limit = input_of(rows_.compute((order.descending ? offset.negated() : offset).added_to(time)));
    }
  }
}

uint32_t CallPlanner::input_of(rows::Slot slot) {
  const auto index = static_cast<uint32_t>(std::ranges::find(spec_.inputs, slot) - spec_.inputs.begin());
  if (index == spec_.inputs.size()) spec_.inputs.push_back(slot);
  return index;
}
}  // namespace rs::over
