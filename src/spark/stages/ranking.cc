// Translates top and dedup, which choose whole rows, into orderBy() and window functions.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "spark/stages/groups.h"
#include "spark/stages/steps.h"
#include "spark/stages/windows.h"

namespace rs::spark {
namespace {
constexpr std::string_view kKeepsAnyRow =
    "on Spark, `dedup` keeps any of the rows that a key has in one batch of live input, and not always the first";

class RankingTranslator {
 public:
  RankingTranslator(const std::vector<rows::Slot>& keys, const GroupContext& context, Frame* frame)
      : context_(context), frame_(*frame) {
    for (const rows::Slot slot : keys) {
      const Value key = group_key(context.slots[slot]);
      keys_.push_back(key.constant ? frame_.add_column("key", key) : key);
    }
  }

  Status top(const TopSpec& spec) {
    RS_RETURN_IF_ERROR(divide_by_time());
    if (frame_.phase != Frame::Phase::kFinite && !window_end_)
      return cannot_translate("it ranks all rows, but the input never ends", "put a window before it");
    std::vector<std::string> ranks;
    for (const RankColumn& rank : spec.ranks)
      add_sort_order(value_of(context_.slots[rank.slot]), !rank.ascending, &ranks);
    if (ranks.empty()) ranks.emplace_back("F.lit(True)");
    std::vector<std::string> order = ranks;
    order.push_back(line_of(context_.slots[spec.tie_breaker]).argument());
    const bool is_global = keys_.empty() && !window_end_;
    frame_.shuffle();
    if (is_global && !spec.with_ties && spec.limit <= kMostLimitedRows) {
      frame_.apply("orderBy", order);
      frame_.apply("limit", {absl::StrCat(spec.limit)});
      frame_.is_sorted = true;
    } else {
      keep_first(spec.with_ties ? "F.rank()" : "F.row_number()", spec.with_ties ? ranks : order, spec.limit);
      if (is_global || window_end_) order_results(order);
    }
    emit(spec.row);
    return Ok();
  }

  Status dedup(const DedupSpec& spec, bool keeps_order) {
    const bool has_window = context_.timed != nullptr && context_.timed->timing.adds_bounds();
    const bool is_finite = frame_.phase == Frame::Phase::kFinite;
    if (!has_window && (!is_finite || !keeps_order)) return drop_duplicates(spec);
    std::vector<std::string> order;
    if (is_finite) {
      order.push_back(frame_.add_position().code);
    } else {
      order.push_back(line_of(context_.slots[spec.row]).operand());
    }
    RS_RETURN_IF_ERROR(divide_by_time());
    if (time_ && context_.timed->time) order.insert(order.begin(), time_->code);
    std::vector<std::string> preference = order;
    for (std::string& each : preference) each += spec.keep_last ? ".desc()" : "";
    frame_.shuffle();
    keep_first("F.row_number()", preference, 1);
    if (window_end_)
      order_results(order);
    else
      frame_.pending_order = order;
    emit(spec.row);
    return Ok();
  }

 private:
  std::vector<std::string> key_arguments() const {
    std::vector<std::string> arguments;
    for (const Value& key : keys_) arguments.push_back(key.argument());
    return arguments;
  }

  // True if the key decides the whole row, so that it does not matter which row of a key is kept.
  bool has_only_keys(const Datum& row) const {
    if (std::ranges::contains(keys_, group_key(row).code, &Value::code)) return true;
    if (row.kind == Datum::Kind::kValue) return row.value.constant.has_value();
    return !row.parts.empty() && row.objects.empty() &&
           std::ranges::all_of(row.parts, [this](const Datum& part) { return has_only_keys(part); });
  }

  Status drop_duplicates(const DedupSpec& spec) {
    RS_RETURN_IF_ERROR(put_time(context_, &frame_).status());
    if (spec.keep_last)
      return cannot_translate("a streaming query cannot tell which row of a key is the last",
                              "use a window, or: by KEY | stats arg_max(COLUMN, TIME)");
    if (frame_.phase != Frame::Phase::kFinite) RS_RETURN_IF_ERROR(keep_state(&frame_, true));
    if (frame_.phase != Frame::Phase::kFinite && !has_only_keys(context_.slots[spec.row]) &&
        !std::ranges::contains(frame_.stages.notes, kKeepsAnyRow))
      frame_.stages.notes.emplace_back(kKeepsAnyRow);
    for (Value& key : keys_)
      if (!key.column) key = frame_.add_column("key", key);
    frame_.apply("dropDuplicates", {"[" + absl::StrJoin(key_arguments(), ", ") + "]"});
    frame_.shuffle();
    emit(spec.row);
    return Ok();
  }

  Status divide_by_time() {
    RS_ASSIGN_OR_RETURN(time, put_time(context_, &frame_));
    time_ = std::move(time);
    const bool is_live = frame_.phase != Frame::Phase::kFinite;
    if (has_timing(context_, Timing::Kind::kSessions)) {
      if (is_live) return cannot_translate("on live input, only an aggregate can follow sessions", "use stats");
      const std::string column = frame_.new_column("session");
      frame_.assign("with_sessions", {frame_.variable, python_str(column), time_.value_or(Value()).argument(),
                                      absl::StrCat(context_.timed->timing.span_micros),
                                      "[" + absl::StrJoin(key_arguments(), ", ") + "]"});
      bounds_ = window_bounds(column);
    } else if (time_) {
      bounds_ = window_bounds(frame_.window.value_or(""));
    }
    if (time_) window_end_ = bounds_[1].value;
    if (has_timing(context_, Timing::Kind::kInherited))
      window_end_ = value_of(context_.slots[context_.timed->time.value_or(0)]);
    return is_live && window_end_ ? await_windows() : Ok();
  }

  // A streaming query has no window functions, so the rows are ranked in the micro-batch that closes their window.
  Status await_windows() {
    if (!frame_.has_closed_windows) {
      RS_RETURN_IF_ERROR(keep_state(&frame_));
      if (!frame_.window)
        return cannot_translate("an earlier stage has turned the rows into lines", "move that stage to the end");
      frame_.assign("held_until_closed", {frame_.variable, python_str(*frame_.window)});
    }
    frame_.has_closed_windows = true;
    frame_.phase = Frame::Phase::kMicroBatch;
    return Ok();
  }

  void keep_first(const std::string& function, const std::vector<std::string>& order, uint64_t count) {
    std::vector<std::string> groups = key_arguments();
    if (window_end_) groups.insert(groups.begin(), window_end_->code);
    const std::string rank = frame_.new_column("rank");
    frame_.put(absl::StrCat("groups = Window",
                            groups.empty() ? "" : ".partitionBy(" + absl::StrJoin(groups, ", ") + ")", ".orderBy(",
                            absl::StrJoin(order, ", "), ")"));
    frame_.apply("withColumn", {python_str(rank), function + ".over(groups)"});
    frame_.apply("where", {absl::StrCat(column_value(rank, Type::kInteger).code, " <= ", count)});
  }

  void order_results(const std::vector<std::string>& order) {
    std::vector<std::string>& all = frame_.pending_order;
    if (window_end_) all.push_back(window_end_->code);
    for (const Value& key : keys_) all.push_back(as_text(key).argument());
    all.insert(all.end(), order.begin(), order.end());
  }

  void emit(rows::Slot row) {
    frame_.line = context_.slots[row];
    if (bounds_.empty()) return;
    if (context_.timed->row_is_record) frame_.line = Datum::tuple({frame_.line});
    RS_CHECK(frame_.line.kind == Datum::Kind::kTuple, "the bounds follow a typed line");
    frame_.line.parts.insert(frame_.line.parts.end(), bounds_.begin(), bounds_.end());
  }

  const GroupContext& context_;
  Frame& frame_;
  std::vector<Value> keys_;
  std::optional<Value> time_, window_end_;
  std::vector<Datum> bounds_;
};
}  // namespace

void add_sort_order(const Value& value, bool descending, std::vector<std::string>* order) {
  if (value.constant || value.type == Type::kNull) return;  // Spark would take an integer for the number of a column.
  order->push_back(order_key(value).operand() + (descending ? ".desc()" : ".asc_nulls_last()"));
}

Status translate_top(const TopSpec& spec, const GroupContext& context, Frame* frame) {
  return RankingTranslator(spec.keys, context, frame).top(spec);
}

Status translate_dedup(const DedupSpec& spec, const GroupContext& context, Frame* frame) {
  return RankingTranslator(spec.keys, context, frame).dedup(spec, context.keeps_order);
}
}  // namespace rs::spark
