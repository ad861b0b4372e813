#include "spark/stages/join.h"

#include <cstdlib>
#include <map>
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
class JoinTranslator {
 public:
  JoinTranslator(const JoinSpec& spec, const std::array<JoinInput, 2>& inputs)
      : spec_(spec), inputs_(inputs), left_(*inputs[kLeftSide].frame), right_(*inputs[kRightSide].frame) {}

  Status translate(const std::string& zone) {
    if (spec_.condition)
      return cannot_translate("a join that is not an inner one has a condition", "write the job in SQL");
    RS_RETURN_IF_ERROR(check_live_inputs());
    for (const size_t side : {kLeftSide, kRightSide}) RS_RETURN_IF_ERROR(add_time(side, zone));
    std::array<std::map<std::string, std::string>, 2> event_times = {left_.event_times, right_.event_times};
    left_.shuffle();
    left_.forget_columns();
    add_time_condition();
    std::vector<Datum> parts = left_.window ? window_bounds(*left_.window) : std::vector<Datum>();
    for (const size_t side : {kLeftSide, kRightSide}) carry(side, event_times[side], &parts);
    add_key_conditions();

    for (const size_t side : {kLeftSide, kRightSide}) inputs_[side].frame->apply("select", selected_[side]);
    // A streaming query would otherwise read the finite input again for each micro-batch.
    if (is_live(left_) != is_live(right_)) (is_live(left_) ? right_ : left_).apply("persist", {});
    std::vector<std::string> arguments = {right_.variable, "[" + absl::StrJoin(conditions_, ", ") + "]"};
    if (spec_.type != JoinType::kInner) arguments.push_back(python_str(word_of(spec_.type)));
    left_.apply("join", arguments);
    if (spec_.windows) left_.apply("drop", {python_str(time_columns_[kRightSide])});
    if (spec_.windows && !is_live(right_)) left_.pending_order = {parts[1].value.code};

    left_.has_stream_join |= right_.has_stream_join || (is_live(left_) && is_live(right_));
    left_.numbers_rows |= right_.numbers_rows;
    left_.counts_missing |= right_.counts_missing;
    left_.has_watermark |= right_.has_watermark;
    left_.has_closed_windows = false;
    if (is_live(right_)) left_.phase = Frame::Phase::kStream;
    left_.line = Datum::tuple(std::move(parts));
    return Ok();
  }

 private:
  static bool is_live(const Frame& frame) { return frame.phase != Frame::Phase::kFinite; }

  Status check_live_inputs() {
    if (!is_live(left_) && is_live(right_) && (spec_.marks_matches() || spec_.windows))
      return cannot_translate("a streaming query cannot close the rows of a finite input", "put the live input first");
    if (is_live(left_) != is_live(right_) && (left_.numbers_rows || right_.numbers_rows))
      return cannot_translate("a streaming query cannot use the order of a finite input, as its `dedup` does",
                              "choose the row of each key with: by KEY | top 1 COLUMN");
    for (Frame* frame : {&left_, &right_})
      if (frame->phase == Frame::Phase::kMicroBatch || (is_live(left_) && is_live(right_)))
        RS_RETURN_IF_ERROR(keep_state(frame));
    return Ok();
  }

  Status add_time(size_t side, const std::string& zone) {
    if (!spec_.is_timed()) return Ok();
    const JoinInput& input = inputs_[side];
    RS_ASSIGN_OR_RETURN(time, input.spec->time ? StatusOr<Value>(value_of(input.slots[*input.spec->time]))
                                               : processing_time(input.frame));
    if (!spec_.windows && !time.column && is_live(left_) && is_live(right_))
      return cannot_translate("on live input, `within` cannot follow a window", "put a window before the join instead");
    times_[side] = time;
    if (!spec_.windows) return Ok();
    RS_RETURN_IF_ERROR(add_windows(time, *spec_.windows, zone, input.frame));
    times_[side] = column_value(input.frame->window.value_or(""), Type::kNull);
    return Ok();
  }

  // Both inputs take their names from the left frame, so that they differ.
  Value select(size_t side, const Value& value, const std::string& wish) {
    const Value stored = storable(value);
    const std::string name = left_.new_column(side == kRightSide && left_.has_column(wish) ? "right_" + wish : wish);
    selected_[side].push_back(aliased(stored, name));
    Value column = stored_in(stored, name);
    column.name = value.name;
    return column;
  }

  void add_time_condition() {
    if (!spec_.is_timed()) return;
    std::array<std::string, 2> codes;
    for (const size_t side : {kLeftSide, kRightSide}) {
      const Value column = select(side, times_[side], spec_.windows ? "window" : "event_time");
      time_columns_[side] = column.column.value_or("");
      codes[side] = column.code;
    }
    if (spec_.windows) {
      left_.window = time_columns_[kLeftSide];
      conditions_.push_back(codes[kLeftSide] + " == " + codes[kRightSide]);
      return;
    }
    const auto span = [](int64_t micros) {
      return absl::StrCat("F.expr(\"INTERVAL ", interval_text(std::abs(micros)).substr(1), ")");
    };
    const int64_t least = spec_.shift_micros - spec_.within_micros.value_or(0);
    const int64_t most = spec_.shift_micros + spec_.within_micros.value_or(0);
    conditions_.push_back(
        absl::StrCat(codes[kRightSide], " >= ", codes[kLeftSide], least <= 0 ? " - " : " + ", span(least)));
    conditions_.push_back(
        absl::StrCat(codes[kRightSide], " <= ", codes[kLeftSide], most < 0 ? " - " : " + ", span(most)));
  }

  void carry(size_t side, const std::map<std::string, std::string>& event_times, std::vector<Datum>* parts) {
    const JoinInput& input = inputs_[side];
    // The right time of a left join is null where there is no match, and Spark would drop such rows from a window.
    const bool has_watermark = is_live(*input.frame) && (side == kLeftSide || !spec_.marks_matches());
    if (input.spec->carried.empty()) parts->emplace_back();
    if (side == kRightSide && !emits_pairs(spec_.type))
      return parts->resize(parts->size() + input.spec->carried.size());
    for (const rows::Slot slot : input.spec->carried) {
      for_each_value(&parts->emplace_back(input.slots[slot]), [&](Value& value) {
        const auto time = event_times.find(value.code);
        const bool is_time =
            has_watermark && spec_.within_micros && time != event_times.end() && time->second == times_[side].column;
        value = select(side, value, value.name.empty() ? value.column.value_or("value") : value.name);
        if (side == kRightSide && spec_.marks_matches()) value.constant.reset();  // It is null where there is no match.
        if (is_time) left_.event_times[value.code] = time_columns_[side];
      });
    }
    if (spec_.within_micros && is_live(*input.frame)) left_.event_times[time_columns_[side]] = time_columns_[side];
  }

  void add_key_conditions() {
    const auto key = [this](size_t side, size_t i) {
      return value_of(inputs_[side].slots[inputs_[side].spec->keys[i]]);
    };
    const size_t keys = inputs_[kLeftSide].spec->keys.size();
    RS_CHECK(keys > 0 && keys == inputs_[kRightSide].spec->keys.size(), "both inputs have the same keys");
    for (size_t i = 0; i < keys; ++i) {
      const auto [of_left, of_right] = join_keys(key(kLeftSide, i), key(kRightSide, i));
      const Value left = select(kLeftSide, of_left, "key"), right = select(kRightSide, of_right, "key");
      conditions_.insert(conditions_.begin() + static_cast<std::ptrdiff_t>(i), left.code + " == " + right.code);
    }
  }

  const JoinSpec& spec_;
  const std::array<JoinInput, 2>& inputs_;
  Frame &left_, &right_;
  std::array<Value, 2> times_;  // The time or the window of each input, before the join.
  std::array<std::string, 2> time_columns_;
  std::array<std::vector<std::string>, 2> selected_;
  std::vector<std::string> conditions_;
};
}  // namespace

Status translate_join(const JoinSpec& spec, const std::array<JoinInput, 2>& inputs, const std::string& zone) {
  if (spec.has_ordered_state())
    return cannot_translate("this kind of join has no translation", "use an inner or a left join, or `within` alone");
  return JoinTranslator(spec, inputs).translate(zone);
}
}  // namespace rs::spark
