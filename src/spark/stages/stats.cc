// Translates stats and the simple aggregates into groupBy() and agg().
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/stages/groups.h"
#include "spark/stages/steps.h"
#include "spark/stages/windows.h"
#include "spark/values/expression.h"

namespace rs::spark {
namespace {
class StatsTranslator {
 public:
  StatsTranslator(const StatsSpec& spec, const GroupContext& context, Frame* frame)
      : spec_(spec), context_(context), frame_(*frame) {}

  Status translate() {
    RS_ASSIGN_OR_RETURN(time, put_time(context_, &frame_));
    const bool inherits = has_timing(context_, Timing::Kind::kInherited);
    if (inherits && is_streaming() && !frame_.window && frame_.has_closed_windows)
      frame_.phase = Frame::Phase::kMicroBatch;
    if (frame_.phase == Frame::Phase::kStream || (frame_.phase == Frame::Phase::kMicroBatch && !inherits))
      RS_RETURN_IF_ERROR(keep_state(&frame_, context_.timed == nullptr));
    const bool has_window = time || (inherits && is_streaming() && frame_.window);
    if (is_streaming() && !has_window && spec_.aggregations.empty()) return put_distinct();
    if (is_streaming() && !has_window) RS_RETURN_IF_ERROR(emit_updates());

    RS_ASSIGN_OR_RETURN(aggregates, translate_aggregates());
    const std::string window = frame_.window.value_or("");
    frame_.shuffle();
    frame_.forget_columns();
    if (has_timing(context_, Timing::Kind::kSessions)) {
      RS_RETURN_IF_ERROR(add_sessions(time.value_or(Value())));
    } else if (has_window) {
      add_window(window, time.has_value());
    }
    for (const rows::Slot key : spec_.keys) add_key(context_.slots[key]);
    const size_t keys = results_.size();
    for (size_t i = 0; i < aggregates.size(); ++i) add_aggregate(spec_.aggregations[i], aggregates[i]);
    put_aggregation();
    frame_.has_closed_windows = inherits || (has_window && !has_timing(context_, Timing::Kind::kSessions));
    if (time || inherits) order_by_window(keys, time.has_value());
    frame_.line = Datum::tuple(std::move(results_));
    return Ok();
  }

 private:
  bool is_streaming() const { return frame_.phase == Frame::Phase::kStream; }

  std::string next_name(const std::string& otherwise) const {
    const size_t position = results_.size();
    return position < context_.names.size() && !context_.names[position].empty() ? context_.names[position] : otherwise;
  }

  Status emit_updates() {
    if (frame_.has_watermark || frame_.has_stream_join)
      return cannot_translate("a streaming query cannot keep running totals of the results of windows or of a join",
                              "put a window before the aggregate, or split the job in two");
    frame_.stages.updates = true;
    return Ok();
  }

  // Each key is emitted once, when it first appears.
  Status put_distinct() {
    std::vector<std::string> columns;
    for (const rows::Slot slot : spec_.keys) {
      const Value key = group_key(context_.slots[slot]);
      columns.push_back((key.column ? key : frame_.add_column("key", key)).argument());
      results_.push_back(context_.slots[slot]);
    }
    frame_.apply("dropDuplicates", {"[" + absl::StrJoin(columns, ", ") + "]"});
    frame_.shuffle();
    frame_.line = Datum::tuple(std::move(results_));
    return Ok();
  }

  void add_window(const std::string& column, bool adds_bounds) {
    RS_CHECK(!column.empty(), "the rows have their windows");
    frame_.reserve(column);
    frame_.window = column;
    groups_.push_back(python_str(column));
    if (adds_bounds) results_ = window_bounds(column);
  }

  // Spark continues a session with a row that lies exactly at its end, so its gap is one microsecond shorter.
  Status add_sessions(const Value& time) {
    const int64_t gap = context_.timed->timing.span_micros;
    if (gap < 2 || (is_streaming() && spec_.keys.empty()))
      return cannot_translate(gap < 2 ? "the gap of a session must exceed 1us" : "on live input, sessions need a key",
                              gap < 2 ? "use a longer gap" : "put `by COLUMN` before the aggregate");
    frame_.reserve("session_window");
    groups_.push_back(call(Type::kNull, "F.session_window", {time.argument(), interval_text(gap - 1)}).code);
    results_ = window_bounds("session_window");
    results_[1].value.code += " + F.expr(\"INTERVAL 1 MICROSECOND\")";
    results_[1].value.is_operation = true;
    return Ok();
  }

  void add_key(const Datum& datum) {
    const Value value = value_of(datum);
    Value key = group_key(datum);
    if (spec_.simple_verb && key.type == Type::kText && key.column != "line")
      key = call(Type::kText, "F.coalesce", {key.argument(), "F.lit(\"\")"});
    const std::string shown = next_name(value.name.empty() ? "key" : value.name), name = frame_.new_column(shown);
    groups_.push_back(aliased(key, name));
    Value result = stored_in(key, name);
    // 7 and "7" are one key, as are null and "" for a simple verb. It is a string if any row had it as one.
    const bool joins_null = spec_.simple_verb && value.type == Type::kText && value.column != "line";
    if (frame_.keeps_json_types && (value.type == Type::kJson || joins_null)) {
      const std::string is_string = frame_.new_column(name + "_is_string");
      const std::string test = joins_null ? value.operand() + ".isNotNull()" : "is_json_string(" + value.code + ")";
      aggregates_.push_back(absl::StrCat("F.bool_or(", test, ").alias(", python_str(is_string), ")"));
      result = joins_null ? call(Type::kText, "F.when", {column_value(is_string, Type::kBoolean).code, result.code})
                          : call(Type::kJson, "json_key", {result.argument(), python_str(is_string)});
    }
    result.name = shown;
    results_.push_back(Datum::of(std::move(result)));
  }

  Value argument_of(const Aggregation& aggregation) const {
    return aggregation.kind == Aggregation::Kind::kCountRows ? Value() : value_of(context_.slots[aggregation.argument]);
  }

  // Aggregates that need the same new column, as sum(x) and avg(x) do, share it.
  StatusOr<std::vector<Value>> translate_aggregates() {
    std::map<std::string, Value> added;
    const AddColumn add_column = [&](const Value& value) {
      if (!added.contains(value.code)) added[value.code] = frame_.add_column(value.name, value);
      return added[value.code];
    };
    const bool can_number_rows = frame_.phase == Frame::Phase::kFinite && context_.timed == nullptr;
    Value position;
    std::vector<Value> aggregates;
    for (const Aggregation& aggregation : spec_.aggregations) {
      const bool has_order =
          aggregation.kind == Aggregation::Kind::kArgMin || aggregation.kind == Aggregation::Kind::kArgMax;
      if (aggregation.follows_order() && can_number_rows && position.type == Type::kNull)
        position = frame_.add_position();
      const Value order = has_order ? value_of(context_.slots[aggregation.order]) : position;
      RS_ASSIGN_OR_RETURN(
          aggregate, translate_aggregate(aggregation, argument_of(aggregation), order, {is_streaming()}, add_column));
      aggregates.push_back(std::move(aggregate));
    }
    return aggregates;
  }

  void add_aggregate(const Aggregation& aggregation, const Value& aggregate) {
    const bool counts_rows = aggregation.kind == Aggregation::Kind::kCountRows;
    const std::string shown = next_name(counts_rows ? "count" : "result"), name = frame_.new_column(shown);
    aggregates_.push_back(aliased(aggregate, name));
    results_.push_back(Datum::of(stored_in(aggregate, name)));
    results_.back().value.name = shown;
    if (!spec_.simple_verb || counts_rows || frame_.phase != Frame::Phase::kFinite) return;
    missing_ = frame_.new_column("missing");
    frame_.counts_missing = true;
    aggregates_.push_back(absl::StrCat("count_missing_numbers(", as_text(argument_of(aggregation)).argument(),
                                       ").alias(", python_str(missing_), ")"));
  }

  void put_aggregation() {
    RS_CHECK(!groups_.empty() || !aggregates_.empty(), "the verb has a key or an aggregate");
    // Only an aggregation merges sessions, and waits for the end of a window.
    if (aggregates_.empty() && context_.timed != nullptr) aggregates_.emplace_back("F.count(F.lit(1))");
    // Without a key, Spark would repeat the total in a batch that adds nothing to it.
    if (groups_.empty() && is_streaming())
      groups_.push_back("F.lit(True).alias(" + python_str(frame_.new_column("all")) + ")");
    if (aggregates_.empty())
      frame_.assign(absl::StrCat(frame_.variable, ".select(", absl::StrJoin(groups_, ", "), ").distinct"), {});
    else if (groups_.empty())
      frame_.apply("groupBy().agg", aggregates_);
    else
      frame_.apply(absl::StrCat("groupBy(", absl::StrJoin(groups_, ", "), ").agg"), aggregates_);
    if (!missing_.empty())
      frame_.assign("run.count_missing", {frame_.variable, column_value(missing_, Type::kInteger).code});
    if (spec_.simple_verb && !spec_.aggregations.empty() && spec_.aggregations[0].kind != Aggregation::Kind::kCountRows)
      frame_.apply("where", {results_.back().value.operand() + ".isNotNull()"});
  }

  void order_by_window(size_t keys, bool has_bounds) {
    if (has_bounds) frame_.pending_order.push_back(results_[1].value.code);
    for (size_t i = 0; i < spec_.keys.size() && !has_bounds; ++i)
      if (spec_.keys[i] == context_.timed->time) frame_.pending_order.push_back(results_[i].value.code);
    for (size_t i = has_bounds ? 2 : 0; i < keys; ++i) frame_.pending_order.push_back(line_of(results_[i]).argument());
  }

  const StatsSpec& spec_;
  const GroupContext& context_;
  Frame& frame_;
  std::vector<std::string> groups_, aggregates_;
  std::vector<Datum> results_;
  std::string missing_;  // The column that counts the rows without a number.
};
}  // namespace

Value group_key(const Datum& key) {
  const Value value = storable(value_of(key));
  return value.type == Type::kJson ? as_text(value) : value;
}

bool has_timing(const GroupContext& context, Timing::Kind kind) {
  return context.timed != nullptr && context.timed->timing.kind == kind;
}

Status keep_state(Frame* frame, bool accepts_updates) {
  RS_CHECK(frame->phase != Frame::Phase::kFinite, "the input is live");
  if (frame->stages.updates && !accepts_updates)
    return cannot_translate("a streaming query cannot join running totals or divide them into windows",
                            "write the totals to a topic or a log, and read that in a second job");
  if (frame->phase == Frame::Phase::kMicroBatch)
    return cannot_translate("a streaming query cannot keep state after `top` or `dedup` in windows",
                            "write those results to a topic or a log, and read that in a second job");
  frame->stages.aggregates_updates |= frame->stages.updates;
  frame->stages.has_state = true;
  return Ok();
}

StatusOr<std::optional<Value>> put_time(const GroupContext& context, Frame* frame) {
  if (has_timing(context, Timing::Kind::kExpiry) && frame->phase != Frame::Phase::kFinite)
    return cannot_translate("`expire` has no equivalent in a streaming query", "use a window, or omit `expire`");
  if (context.timed == nullptr || !context.timed->timing.adds_bounds()) return std::optional<Value>();
  const TimedSpec& timed = *context.timed;
  if (timed.timing.kind == Timing::Kind::kRows)
    return cannot_translate("a window of rows depends on the order of the input, which a shuffle loses",
                            "use a window of time, or the embedded engine");
  if (timed.timing.fill.is_on())
    return cannot_translate("fill= has no equivalent, because only rows open a window",
                            "omit fill=, or use the embedded engine");
  RS_ASSIGN_OR_RETURN(time,
                      timed.time ? StatusOr<Value>(value_of(context.slots[*timed.time])) : processing_time(frame));
  if (timed.timing.kind == Timing::Kind::kFixed)
    RS_RETURN_IF_ERROR(add_windows(time, timed.timing.windows, context.zone, frame));
  else if (!time.column)
    return cannot_translate("on live input, sessions cannot follow a window", "split the job in two");
  return std::optional(std::move(time));
}

Status translate_stats(const StatsSpec& spec, const GroupContext& context, Frame* frame) {
  return StatsTranslator(spec, context, frame).translate();
}
}  // namespace rs::spark
