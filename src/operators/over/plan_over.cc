// Plans a `set` with window functions. The steps before the stage compute their arguments, and those after it compute
// the expressions around their results.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/over/operators.h"
#include "operators/over/over.h"
#include "operators/over/plan_call.h"
#include "operators/planning/event_time.h"
#include "operators/planning/parse_verb.h"
#include "operators/planning/passed_times.h"
#include "operators/weighted/plan.h"
#include "rows/expr/caret.h"

namespace rs {
namespace over {
namespace {
using Mode = OverSpec::Mode;
using rows::expression_error;
using rows::Syntax;

bool is_same_tree(const Syntax& a, const Syntax& b) {
  return a.kind == b.kind && a.text == b.text && a.type == b.type &&
         std::ranges::equal(a.arguments, b.arguments, is_same_tree);
}

bool is_same_key(const rows::OrderKey& a, const rows::OrderKey& b) {
  return is_same_tree(*a.value, *b.value) && a.descending == b.descending && a.nulls_first == b.nulls_first;
}

bool has_window_call(const Syntax& tree) {
  return is_window_call(tree) || std::ranges::any_of(tree.arguments, has_window_call);
}

bool ignores_order(const WindowCall& call) {
  return !call.follows_order() && !call.start.is_bounded() && !call.end.is_bounded();
}

// True if the result of a row is known as soon as the row has come.
bool is_immediate(const WindowCall& call) {
  return !call.needs_row_count() && call.end.unit == Bound::Unit::kRows && call.end.offset <= 0;
}

// Returns why the call cannot run before the input ends, or null.
const char* why_not_live(const WindowCall& call, bool has_order) {
  if (call.needs_row_count()) return "it depends on the number of all rows";
  const bool has_no_end = !call.end.is_bounded() || (call.end.unit == Bound::Unit::kGroups && !has_order);
  if (has_no_end && call.kind != WindowCall::Kind::kFromStart) return "its frame includes all later rows";
  if (call.end.unit == Bound::Unit::kNumber && call.end.offset > 0) return "its frame ends at a number, not a duration";
  if (call.end.unit == Bound::Unit::kTime && call.end.offset + call.end.margin > kMaxSpanMicros)
    return "its frame ends more than ten years later";
  return nullptr;
}

class OverPlanner {
 public:
  OverPlanner(OverArguments over, const StageContext& stage, RowBuilder* rows)
      : over_(std::move(over)), stage_(stage), rows_(*rows), call_planner_(stage.text, rows, &spec_) {}

  StatusOr<PlannedVerb> plan() {
    std::vector<rows::ListItem>& items = over_.items;
    RS_RETURN_IF_ERROR(check_items(items));
    auto item = items.begin();
    for (; item != items.end() && !has_window_call(item->value); ++item) RS_RETURN_IF_ERROR(assign_before(*item));
    const std::span<rows::ListItem> later(item, items.end());
    if (later.empty()) return expression_error(0, "`over` must follow a call", "write: total = sum(x) over ()");
    for (rows::ListItem& each : later) {
      RS_RETURN_IF_ERROR(take_calls(&each.value));
      assigned_.push_back(each.name.value());
    }
    RS_RETURN_IF_ERROR(read_window());
    RS_RETURN_IF_ERROR(choose_mode());
    RS_RETURN_IF_ERROR(plan_order());
    end_program();
    for (const rows::ListItem& each : later) RS_RETURN_IF_ERROR(assign_after(each));
    if (!has_weights_) return PlannedVerb{over_verb(std::move(spec_)), time_use_};
    return PlannedVerb{.verb = weighted::weighted_verb(weighted::WeightedOver{std::move(spec_), weight_}),
                       .has_deletions = true};
  }

 private:
  std::string typed(const Syntax& tree) const {
    return std::string(stage_.text.substr(tree.begin, tree.end - tree.begin));
  }

  Status check_items(const std::vector<rows::ListItem>& items) const {
    RS_RETURN_IF_ERROR(check_span(over_.options.delay_micros));
    if (over_.takes_any_order && (over_.options.any() || !rows_.rules->has_weights))
      return expression_error(over_.options_at.value_or(0),
                              "late=update takes neither delay= nor idle=, and needs a job of this version",
                              "remove those options, and start a new job");
    RS_RETURN_IF_ERROR(refuse_directions(items));
    for (const rows::ListItem& item : items)
      if (!item.name)
        return expression_error(item.begin, "this expression has no column to go into",
                                "write NAME = EXPRESSION, as in set previous = lag(x)");
    return Ok();
  }

  Status assign_before(const rows::ListItem& item) {
    RS_ASSIGN_OR_RETURN(column, rows_.compile_item(item, stage_.text));
    if (std::ranges::count(rows_.keys(), column.name, &RowColumn::name) > 0)
      return expression_error(item.begin, "`" + column.name + "` is already the key, so it cannot change here",
                              "compute it before `by`");
    rows_.set(column);
    return Ok();
  }

  // Replaces each window function with a column whose path is the function's number. No real path begins with an index.
  Status take_calls(Syntax* tree) {
    if (!is_window_call(*tree)) {
      for (Syntax& argument : tree->arguments) RS_RETURN_IF_ERROR(take_calls(&argument));
      return Ok();
    }
    RS_RETURN_IF_ERROR(check_arguments(*tree));
    RS_ASSIGN_OR_RETURN(planned, call_planner_.plan(*tree));
    Syntax result{.kind = Syntax::Kind::kColumn, .text = typed(*tree), .path = {{}}, .quoted = true};
    result.path[0].index = static_cast<decltype(JsonStep::index)>(trees_.size());
    result.begin = result.at = tree->begin;
    result.end = tree->end;
    trees_.push_back(std::exchange(*tree, std::move(result)));
    spec_.calls.push_back(std::move(planned.call));
    results_.push_back(std::move(planned.result));
    return Ok();
  }

  // All functions of a stage see the rows as they were before the first of them.
  Status check_arguments(const Syntax& tree) const {
    constexpr const char* kNext = "put this function into a further `set` stage, and repeat any `by` before that";
    if (std::ranges::any_of(rows::clauses_of(tree).function->arguments, has_window_call))
      return expression_error(tree.begin, "a window function cannot take another one as its argument", kNext);
    for (const Syntax* column : rows::columns_in(tree)) {
      const auto is_read = [&](const std::string& name) {
        if (!rows_.is_open() && absl::EqualsIgnoreCase(name, column->text)) return true;
        return name == column->text || name == column->path.at(0).name;
      };
      if (std::ranges::any_of(assigned_, is_read))
        return expression_error(column->begin, "`" + column->text + "` is set only after this stage's window", kNext);
    }
    return Ok();
  }

  // Finds the partition and the order that all calls share.
  Status read_window() {
    const auto ordered = std::ranges::find_if_not(spec_.calls, ignores_order);
    window_ = rows::clauses_of(trees_[ordered == spec_.calls.end() ? 0 : ordered - spec_.calls.begin()]);
    for (size_t i = 0; i < trees_.size(); ++i) {
      const rows::CallClauses own = rows::clauses_of(trees_[i]);
      if (!std::ranges::equal(own.partition, window_.partition, is_same_tree) ||
          (!ignores_order(spec_.calls[i]) && !std::ranges::equal(own.order, window_.order, is_same_key)))
        return expression_error(trees_[i].begin,
                                "the window functions of a stage must have one partition and one order",
                                "put this one into a further `set` stage, and repeat any `by` before that");
      for (const Bound& bound : {spec_.calls[i].start, spec_.calls[i].end}) {
        if (bound.is_range() && range_unit_.value_or(bound.unit) != bound.unit)
          return expression_error(trees_[i].begin, "the ranges of a stage cannot mix numbers and durations",
                                  "write durations for a time, and numbers for a number");
        if (bound.is_range()) range_unit_ = bound.unit;
      }
    }
    keys_ = rows_.take_keys();
    for (const Syntax& key : window_.partition) {
      RS_ASSIGN_OR_RETURN(column, rows_.compile(key, stage_.text));
      keys_.push_back(std::move(column));
    }
    spec_.keys = stats::slots_of(keys_);
    return Ok();
  }

  // The stage keeps all rows, and corrects its results.
  Status use_weights() {
    has_weights_ = true;
    spec_.mode = Mode::kSorted;
    spec_.ties_follow_input &= !rows_.weight();
    return Ok();
  }

  Status without_event_time(const Syntax& tree, const std::string& why) {
    if (stage_.emits_changes && !over_.options.any()) return use_weights();
    const std::string next = stage_.lacks_end && !stage_.emits_changes
                                 ? "order by a time ascending, with a frame that ends; or partition the results of "
                                   "a window by window_end; or read finite input"
                             : stage_.lacks_end ? "remove delay= and idle=, so that the stage corrects its results"
                                                : "remove delay=, so that the stage waits for the end of its input";
    const char* const what =
        stage_.lacks_end ? "` cannot run on live input, because " : "` cannot take delay=, because ";
    return rows::with_offset(
        make_error(ErrorId::kNeedsRetractions, absl::StrCat("`", typed(tree), what, why), {{"next", next}}),
        tree.begin);
  }

  Status choose_mode() {
    const bool has_order = !window_.order.empty();
    const auto bound =
        std::ranges::find_if(keys_, [this](const RowColumn& key) { return rows_.is_window_bound(key.slot); });
    // The results of an aggregate or a join come in no defined order.
    spec_.ties_follow_input = !has_order || (!rows_.facts.aggregated && rows_.joins() == 0);
    if (rows_.weight() || (over_.takes_any_order && stage_.emits_changes)) return use_weights();
    if (bound != keys_.end() && (stage_.lacks_end || over_.options.delay_micros)) {
      spec_.mode = Mode::kEachEpoch;
      choose_window_time(*bound);
      return Ok();
    }
    if (!has_order && over_.options.any())
      return expression_error(over_.options_at.value_or(0), "delay= and idle= need event time",
                              "write: over (order by time)");
    if (!stage_.lacks_end && !over_.options.delay_micros) {
      spec_.mode = !has_order && std::ranges::all_of(spec_.calls, is_immediate) ? Mode::kArrival : Mode::kSorted;
      return spec_.sorts() && stage_.emits_changes ? use_weights() : Ok();
    }
    for (size_t i = 0; i < trees_.size(); ++i)
      if (const char* const why = why_not_live(spec_.calls[i], has_order)) return without_event_time(trees_[i], why);
    spec_.mode = has_order ? Mode::kEventTime : Mode::kArrival;
    return has_order ? choose_time(window_.order.front()) : Ok();
  }

  // Such a stage needs no watermark, but passes one on. That of the window's start serves later windows on either
  // bound.
  void choose_window_time(const RowColumn& key) {
    if (rows_.lag_of(key.slot)) time_ = key;
    for (const RowColumn& column : rows_.columns())
      if (rows_.is_window_bound(column.slot) && rows_.lag_of(column.slot) == kWithinWindow) time_ = column;
  }

  Status choose_time(const rows::OrderKey& key) {
    if (key.descending)
      return without_event_time(trees_[0], "in a descending order each new row would change earlier results");
    RS_ASSIGN_OR_RETURN(column, rows_.compile(*key.value, stage_.text));
    const rows::Type type = column.type.value_or(rows::Type::kTime);
    if (type == rows::Type::kBoolean || type == rows::Type::kDuration || type == rows::Type::kNull ||
        (stats::is_numeric(type) && !over_.options.any() && !lag_of_time(column.slot, rows_)))
      return without_event_time(trees_[0], "`" + column.name + "` is not a time; if it is a Unix time, add delay=5s");
    time_ = std::move(column);
    return Ok();
  }

  Status plan_order() {
    std::optional<RowColumn> first;
    for (const rows::OrderKey& key : window_.order) {
      RS_ASSIGN_OR_RETURN(column, rows_.compile(*key.value, stage_.text));
      const bool is_event_time = !first && spec_.mode == Mode::kEventTime;
      rows::Slot slot = column.slot;
      if (range_unit_ == Bound::Unit::kNumber) {
        slot = stats::converted(column, "number", &rows_);
      } else if (!is_event_time && range_unit_ && column.type != rows::Type::kDuration) {
        rows::Expression time = rows::call_expression("cast_time", {rows::column_expression(slot, column.name)});
        time.nodes.back().rules = rows::value_rules_of(*rows_.rules);
        slot = rows_.compute(std::move(time));
      } else if (!is_event_time) {
        slot = stats::converted(column, "sortable", &rows_);
      }
      spec_.order.push_back({slot, key.descending, key.nulls_first});
      if (!first) first = std::move(column);
    }
    if (range_unit_ == Bound::Unit::kNumber) spec_.range = call_planner_.input_of(spec_.order.at(0).slot);
    if (time_) follow_time(*time_);
    if (range_unit_ != Bound::Unit::kTime) return Ok();
    spec_.range = call_planner_.input_of(spec_.order.at(0).slot);
    call_planner_.compute_limits(spec_.order[0], first.value().name);
    return Ok();
  }

  // The columns of verbs have no types, so a large number cannot be told from a Unix time.
  void note_ranking_by_time(const std::string& column) {
    const auto is_rank = [](const Syntax& tree) { return rows::clauses_of(tree).function->text.ends_with("rank"); };
    if (!rows_.rules->has_weights || std::ranges::none_of(trees_, is_rank)) return;
    rows_.notes.push_back(
        "`" + column +
        "` is taken as event time, so rows that are out of order are dropped as late; if it is a "
        "time, end the stage with delay=5s, and otherwise with late=update, and add changes=weights to the sink");
  }

  void follow_time(const RowColumn& time) {
    const bool is_confirmed = over_.options.any() || rows_.lag_of(time.slot) || time.type == rows::Type::kTime;
    const rows::EventTime step =
        use_event_time({.from = time.slot, .name = time.name}, over_.options, &rows_, &time_use_);
    spec_.time = {step.slot, step.partition.value(), step.sequence.value(),
                  is_confirmed ? std::nullopt : std::optional(time.slot)};
    if (spec_.mode != Mode::kEventTime) return;
    if (!is_confirmed && over_.options_at) note_ranking_by_time(time.name);
    spec_.order.at(0).slot = step.slot;
    passed_ = passed_times(time.slot, rows_);
    if (rows_.rules->holds_watermarks && !wait_micros(spec_)) spec_.held_time = call_planner_.input_of(step.slot);
  }

  // What is known about the times in the rows still holds if they leave in the epoch in which they came (T7).
  void update_time_marks() {
    if (spec_.mode == Mode::kArrival && wait_micros(spec_)) return;
    const RowProperties before = rows_;
    rows_.forget_time_marks();
    if (spec_.mode != Mode::kEachEpoch) return;
    if (const std::optional<rows::Slot> window = before.inherited_window()) rows_.set_window_bound(*window);
    for (const RowColumn& column : rows_.columns()) {
      if (!before.is_window_bound(column.slot)) continue;
      rows_.set_window_bound(column.slot);
      if (time_ && (column.slot == time_->slot || before.lag_of(column.slot) == 0)) rows_.set_lag(column.slot, 0);
    }
  }

  // The results take the place of keys, which a packed row carries beside its columns.
  void end_program() {
    update_time_marks();
    const rows::Slot empty = rows_.compute(rows::constant_expression({}));
    for (RowColumn& result : results_) result.slot = empty;
    rows_.set_keys(std::move(results_));
    if (has_weights_) weight_ = weighted::take_weight(&rows_);
    spec_.row = rows_.pack();
    spec_.program = rows_.take_program(used_slots(weighted::WeightedOver{spec_, weight_}));
    results_ = rows_.take_keys();
    for (const rows::Step& step : spec_.program.steps) {
      const auto* const row = std::get_if<rows::Write>(&step);
      if (row == nullptr || row->slot != spec_.row) continue;
      const auto last =
          std::ranges::find(row->columns.rbegin(), row->columns.rend(), empty, &rows::WrittenColumn::slot);
      RS_CHECK(last != row->columns.rend(), "the packed row has cells for the results");
      spec_.trailing_cells = static_cast<uint32_t>(last - row->columns.rbegin());
    }
    if (spec_.mode == Mode::kEventTime) mark_times();
  }

  void mark_times() {
    const std::optional<int64_t> lag = spec_.held_time ? kWithinWindow : wait_micros(spec_);
    if (lag) mark_passed_times(passed_, *lag, "", &rows_);
    if (window_.order[0].value->kind != Syntax::Kind::kColumn) return;
    // A member of a record is read anew after the shuffle, so its lag is set by its name.
    const StatusOr<RowColumn> time = rows_.compile(*window_.order[0].value, stage_.text);
    if (lag && time.ok()) rows_.set_lag(time->slot, *lag);
  }

  const RowColumn* result_of(const Syntax& tree) const {
    if (tree.kind != Syntax::Kind::kColumn || tree.path.at(0).index < 0) return nullptr;
    return &results_.at(static_cast<size_t>(tree.path[0].index));
  }

  Status assign_after(const rows::ListItem& item) {
    RowColumn column;
    if (const RowColumn* const result = result_of(item.value)) {
      column = *result;
    } else {
      rows::Scope scope = rows_.scope();
      scope.column = [this, plain = scope.column](const Syntax& tree) -> StatusOr<rows::BoundColumn> {
        const RowColumn* const found = result_of(tree);
        return found != nullptr ? rows::BoundColumn{found->slot, found->type} : plain(tree);
      };
      RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(item.value, stage_.text, scope));
      column.slot = rows_.compute(std::move(bound.expression));
      column.type = bound.type;
    }
    column.name = item.name.value();
    rows_.set(column);
    return Ok();
  }

  OverArguments over_;
  const StageContext stage_;
  RowBuilder& rows_;
  OverSpec spec_;
  CallPlanner call_planner_;
  std::optional<TimeUse> time_use_;
  bool has_weights_ = false;
  weighted::WeightSlot weight_;        // Of the input.
  std::vector<std::string> assigned_;  // The columns that are set after the window.
  std::vector<Syntax> trees_;          // One for each of spec_.calls.
  std::vector<RowColumn> results_;     // The same.
  rows::CallClauses window_;           // It refers to trees_.
  std::optional<Bound::Unit> range_unit_;
  std::vector<RowColumn> keys_;
  std::optional<RowColumn> time_;  // The column that the watermark is about.
  std::vector<PassedTime> passed_;
};
}  // namespace
}  // namespace over

StatusOr<OverArguments> parse_over(const VerbCall& call, const RowScope&) {
  size_t end = 0;
  RS_ASSIGN_OR_RETURN(items, rows::parse_list(call.arguments, &end));
  std::string rest = StageWord{call.arguments.substr(end), end}.at_its_offset();
  RS_ASSIGN_OR_RETURN(options, cut_time_options(&rest));
  StageWord extra = next_stage_word(rest, 0);
  const bool takes_any_order = extra.text == "late=update";
  if (takes_any_order) extra = next_stage_word(rest, extra.end());
  if (!extra.text.empty())
    return rows::expression_error(extra.begin, "expected a comma, delay=, idle=, late=update or the end of the stage",
                                  "write: set previous = lag(x) over (order by time)");
  return OverArguments{std::move(items), options, takes_any_order, end};
}

StatusOr<PlannedVerb> plan_over(OverArguments arguments, const StageContext& stage, RowBuilder* rows) {
  if (!rows->rules->has_window_functions)
    return rows::expression_error(0, "a job under the rules of an older version has no window functions",
                                  "upgrade all nodes and start a new job");
  return over::OverPlanner(std::move(arguments), stage, rows).plan();
}
}  // namespace rs
