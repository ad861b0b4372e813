// Window functions.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "sql/algebra/keys.h"
#include "sql/bind/binder.h"
#include "sql/bind/calendar_days.h"
#include "sql/bind/casts.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/time_functions.h"
#include "sql/postgres/differences.h"
#include "sql/syntax/unsupported.h"

namespace rs::sql {
namespace {
struct WindowFunction {
  std::string_view name;
  size_t least_arguments, most_arguments;
  std::optional<TypeKind> type;  // Without it, the result has that of the first argument.
};
constexpr WindowFunction kWindowFunctions[] = {{"row_number", 0, 0, TypeKind::kInt64},
                                               {"rank", 0, 0, TypeKind::kInt64},
                                               {"dense_rank", 0, 0, TypeKind::kInt64},
                                               {"percent_rank", 0, 0, TypeKind::kDouble},
                                               {"cume_dist", 0, 0, TypeKind::kDouble},
                                               {"ntile", 1, 1, TypeKind::kInt64},
                                               {"lag", 1, 3, std::nullopt},
                                               {"lead", 1, 3, std::nullopt},
                                               {"first_value", 1, 1, std::nullopt},
                                               {"last_value", 1, 1, std::nullopt},
                                               {"nth_value", 2, 2, std::nullopt}};

DataType window_type(Call* call, uint32_t at, PlanBuilder* builder) {
  const auto* found = std::ranges::find(kWindowFunctions, std::string_view(call->function), &WindowFunction::name);
  if (found == std::end(kWindowFunctions)) {
    const bool has_number = call->is_extreme() && call->arguments.size() == 2 && integer_of(call->arguments[1]);
    if (rows::is_aggregate_name(call->function) && !has_number) return aggregate_type(*call, at, builder);
    if (call->function == "mode" || call->function == "mad" || call->function == "histogram" || has_number)
      builder->fail(at, "`" + call->function + (has_number ? "(x, n)" : "") + "` is not supported as a window function",
                    "compute it with GROUP BY in a subquery, and join that");
    if (const std::string_view advice = advice_for_function(call->function); !advice.empty())
      builder->fail(at, "the function `" + call->function + "` is not supported", advice);
    std::vector<std::string> names(rows::aggregate_names().begin(), rows::aggregate_names().end());
    for (const WindowFunction& function : kWindowFunctions) names.emplace_back(function.name);
    const std::string near = nearest_name(call->function, names);
    builder->fail(at, "there is no window function `" + call->function + "`",
                  near.empty() ? "" : "did you mean " + near + "?");
    return types::kAny;
  }
  std::vector<Expr>& arguments = call->arguments;
  if (arguments.size() < found->least_arguments || arguments.size() > found->most_arguments) {
    builder->fail(at, "`" + call->function + "` has the wrong number of arguments", "");
    return types::kAny;
  }
  const size_t count = found->name == "ntile" ? 0 : 1;  // The index of an offset or a number of groups.
  if (count < arguments.size() && !uses_only(arguments[count], {}))
    builder->fail(arguments[count].at, "this argument of `" + call->function + "` must be a constant", "");
  if (found->type) return {*found->type};
  return arguments.size() == 3 ? unify({&arguments[0], &arguments[2]}, builder) : arguments[0].type;
}

// Returns the form of operators/over/calendar_bound.h, unless the interval has the same length for all rows.
std::optional<Expr> offset_in_calendar(const Expr& interval, const DataType& order, PlanBuilder* builder) {
  constexpr int64_t kMostMonths = 119'900, kMostDays = 30 * kMostMonths;  // A longer frame has all rows anyway.
  if (!builder->rules->has_calendar_frames || order.is_interval() || order.is_time_of_day()) return std::nullopt;
  const std::optional<rows::CalendarInterval> parts = constant_interval(interval, builder);
  const std::string zone = is_instant(order) ? builder->time_zone : "";
  if (!parts || parts->months > kMostMonths || parts->days > kMostDays) return std::nullopt;
  if (parts->months == 0 && (parts->days == 0 || zone.empty())) return std::nullopt;
  return call_expr(
      "calendar", types::kInterval,
      {integer_expr(parts->months), integer_expr(parts->days), integer_expr(parts->micros), text_expr(zone)});
}

// Removes an ORDER BY among the arguments for which that of the window can stand.
void move_order_to_window(Call* call, Relation* over, bool has_frame, PlanBuilder* builder) {
  const std::string& name = call->function;
  if (call->order.empty() || !is_ranking_or_offset(name)) return;
  const bool picks_value = name.ends_with("_value");
  if (call->order == over->order && (picks_value || (name == "lag" && !has_frame))) {
    call->order.clear();
  } else if (over->order.empty() && !has_frame) {
    over->order = std::exchange(call->order, {});
    if (picks_value) call->frame = Frame{.end = {rows::FrameBound::Kind::kUnboundedFollowing}};
  } else if (!picks_value) {
    builder->fail(
        over->at,
        "ORDER BY among the arguments of `" + name + "` is not supported if the window has an order or a frame",
        "put it in OVER, where it orders the whole partition");
  }
}
}  // namespace

bool is_ranking_or_offset(std::string_view function) {
  return std::ranges::count(kWindowFunctions, function, &WindowFunction::name) > 0;
}

// Calls with the same partition and order share one relation.
void Binder::window_functions(const Query& query, Block* block) {
  block->clause = "a window function";
  std::vector<Relation> stages;
  std::map<const Syntax*, Expr> results;
  for (const Syntax* tree : calls_in(query, is_window_call)) {
    const rows::CallClauses clauses = with_named_window(*tree, *block);
    Relation over{.kind = Relation::Kind::kOver, .at = tree->at, .order = order_of(clauses.order, block)};
    for (const Syntax& key : clauses.partition) over.partition.push_back(builder_.keys().group_key(value(key, block)));
    const Expr first = clauses.order.empty() ? Expr() : value(*clauses.order[0].value, block);
    over.is_reversed = builder_.is_processing_time(first) && clauses.order[0].descending;
    const bool is_by_arrival = over.is_reversed || (first.is_column() && builder_.is_processing_time(first));
    if (is_by_arrival) over.order.clear();
    Call call = call_with_arguments(clauses, block);
    if (!call.order.empty() && !builder_.rules->orders_window_arguments)
      builder_.fail(tree->at, "ORDER BY among the arguments of a window function is not supported", "put it in OVER");
    if (!call.order.empty() && is_by_arrival)
      builder_.fail(tree->at, "ORDER BY among the arguments of a window function is not supported in processing time",
                    "order the window by a column instead of proctime()");
    move_order_to_window(&call, &over, clauses.frame.has_value(), &builder_);
    if (call.is_distinct && !call.arguments.empty()) call.arguments[0] = builder_.keys().group_key(call.arguments[0]);
    call.ignores_nulls |= clauses.ignores_nulls;
    if (clauses.frame) call.frame = bind_frame(*clauses.frame, first.type);
    if (builder_.failed()) return;
    auto stage = std::ranges::find_if(stages, [&](const Relation& each) {
      return each.partition == over.partition && each.order == over.order && each.is_reversed == over.is_reversed;
    });
    if (stage == stages.end()) stage = stages.insert(stage, std::move(over));
    const auto in_scripts = [&](Call each) { return window_call(std::move(each), &*stage, tree->at); };
    results[tree] = written_aggregate(std::move(call), in_scripts, tree->at, &builder_);
    if (builder_.failed()) return;
  }
  for (Relation& stage : stages) {
    stage.inputs = {block->table.relation};
    block->table.relation = builder_.make(std::move(stage));
  }
  block->computed.merge(results);
}

// Adds what the call needs to the stage, and returns its value.
Expr Binder::window_call(Call call, Relation* over, uint32_t at) {
  const DataType type = window_type(&call, at, &builder_);
  if (builder_.failed()) return {};
  const std::string name = call.function;
  if (call.order.empty() && name != "list" && name != "string_agg")
    return finished_aggregate(name, add_call(std::move(call), type, &over->calls), &builder_);
  if (name == "nth_value") {
    const Expr place = call.arguments[1];
    if (integer_of(place).value_or(0) < 1) builder_.fail(place.at, "expected a whole number of at least 1", "");
    call.function = "list";
    call.arguments.pop_back();
    return bind_function("list_extract", {window_call(std::move(call), over, at), place}, at, &builder_);
  }
  if (name.ends_with("_value")) call.function.resize(name.find('_'));
  // The order of the window breaks the ties in that of the arguments.
  if (!call.order.empty() && !call.is_distinct)
    call.order.insert(call.order.end(), over->order.begin(), over->order.end());
  const auto add = [&](Call each) {
    if (each.order.empty()) return list_call(std::move(each), &over->calls, at);
    const DataType result = aggregate_type(each, at, &builder_);
    return ordered_call(std::move(each), result, &over->calls, at);
  };
  return keeping_nulls(std::move(call), add, at, &builder_);
}

// A window may build on one that the WINDOW clause has defined before it.
rows::CallClauses Binder::with_named_window(const Syntax& tree, const Block& block) {
  rows::CallClauses clauses = rows::clauses_of(tree);
  RS_CHECK(clauses.has_over, "the call is a window function");
  const std::vector<NamedValue>& windows = block.select->windows;
  for (auto window = windows.rbegin(); window != windows.rend() && !clauses.window_name.empty(); ++window) {
    if (!same_name(window->name.text, clauses.window_name)) continue;
    const rows::CallClauses base = rows::clauses_of(window->value);
    if (clauses.partition.empty()) clauses.partition = base.partition;
    if (clauses.order.empty()) clauses.order = base.order;
    if (!clauses.frame) clauses.frame = base.frame;
    clauses.window_name = base.window_name;
  }
  if (!clauses.window_name.empty())
    builder_.fail(tree.at, "there is no window `" + clauses.window_name + "`", "define it: WINDOW w AS (ORDER BY x)");
  return clauses;
}

Frame Binder::bind_frame(const rows::Frame& frame, const DataType& order) {
  const auto bind_bound = [&](const rows::FrameBound& bound) -> Frame::Bound {
    if (bound.offset == nullptr) return {bound.kind};
    Expr offset = constant(*bound.offset);
    if (offset.is_call("cast_to") && offset.type.is_integer() && integer_of(offset.arguments[0]))
      offset = Expr(offset.arguments[0]);
    const std::optional<int64_t> micros = constant_micros(offset);
    if (micros.value_or(0) < 0 || (!micros && (!offset.is_literal() || !offset.type.is_number())))
      builder_.fail(bound.offset->begin, "expected a number or an interval that is not negative", "");
    if (micros && frame.unit == rows::Frame::Unit::kRange)
      if (std::optional<Expr> steps = offset_in_calendar(offset, order, &builder_))
        return {bound.kind, std::move(steps)};
    return {bound.kind, micros ? interval_expr(*micros) : offset};
  };
  return {frame.unit, bind_bound(frame.start), bind_bound(frame.end)};
}
}  // namespace rs::sql
