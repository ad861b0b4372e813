// Semi and anti joins of appended rows within a span of time, and left joins that have a condition too.
//
// The rows of a key have the form of join_rows.h. A left row is stored until it has a match, and in a left join then
// under another letter. The key is due in Values::kCurrent when the right watermark passes its first left row, and in
// Values::kHeld when the left watermark passes its first right row.
#include <algorithm>

#include "base/check.h"
#include "base/variants.h"
#include "operators/weighted/join_rows.h"
#include "operators/weighted/operators.h"
#include "rows/program/runner.h"
#include "rows/value/typed.h"

namespace rs::weighted {
namespace {
constexpr char kMatchedRow = 'M';

class SpanJoin final : public OrderedJoin, private rows::RowReceiver {
 public:
  SpanJoin(const JoinSpec& spec, const StatefulContext& context)
      : OrderedJoin(spec, EpochInput::Order::kRightFirst, context),
        within_(spec.within_micros.value()),
        no_match_(spec.condition ? right_nulls_ + '\t' : right_nulls_),
        cursor_(&state_.rows()) {
    if (!spec.condition) return;
    condition_.emplace(*spec.condition);
    rows::put_typed(rows::Value::of_boolean(true), &flag_);
  }

  Deadline next_deadline(const TimeProgress&) override {
    if (!spec_.follows_epoch_time) return {};
    return {std::min(state_.values(Values::kCurrent).next_due(), state_.values(Values::kHeld).next_due())};
  }

 private:
  Steps apply_epoch() override {
    for (; !input_.empty(); input_.pop()) {
      const Change& change = input_.front();
      row_.assign(change.row);
      if (spec_.follows_epoch_time) row_.replace(0, kTimedBytes, start_of(row_[0], now_micros()));
      if (change.group.bytes.empty())
        append_pair(typed_part(row_), no_match_, 1);
      else if (row_[0] == kRightRow)
        co_await add_right(change.group);
      else
        co_await add_left(change.group);
      co_await pause();
    }
    co_await expire(Values::kCurrent, watermark_of(kRightSide));
    co_await expire(Values::kHeld, watermark_of(kLeftSide));
  }
  Steps update(Group) override { co_return; }

  int64_t watermark_of(size_t side) const {
    const int64_t own =
        side == kRightSide ? closed_.progress.right : held_back(closed_.progress.left, -spec_.shift_micros);
    return spec_.follows_epoch_time && own != kEndOfTime ? now_micros() : std::min(own, kEndOfTime - 1);
  }

  void seek_matches(const Group& key, char side) { cursor_.seek(key, start_of(side, time_of(row_) - within_)); }
  bool is_match(char side) const { return is_on(side, cursor_) && time_of(cursor_.row()) <= time_of(row_) + within_; }

  Steps add_right(Group key) {
    for (seek_matches(key, kMatchedRow); is_match(kMatchedRow); cursor_.next()) {
      test_pair(cursor_.row(), row_, cursor_.count());
      co_await pause();
    }
    for (seek_matches(key, kLeftRow); is_match(kLeftRow); cursor_.next()) {
      if (test_pair(cursor_.row(), row_, cursor_.count()) && !broken(Variant::kSpanMatchNotNoted)) {
        add_row(key, cursor_.row(), -cursor_.count());
        if (spec_.type == JoinType::kLeft)
          add_row(key, moved_.assign(cursor_.row()).replace(0, 1, 1, kMatchedRow), cursor_.count());
      }
      co_await pause();
    }
    add_row(key, row_, 1);
    lower_due(Values::kHeld, key, time_of(row_) + within_ + 1);
  }

  Steps add_left(Group key) {
    bool has_match = false;
    for (seek_matches(key, kRightRow); is_match(kRightRow); cursor_.next()) {
      has_match |= test_pair(row_, cursor_.row(), spec_.type == JoinType::kLeft ? cursor_.count() : 1);
      if (has_match && spec_.type != JoinType::kLeft) co_return;
      co_await pause();
    }
    if (has_match) row_[0] = kMatchedRow;
    add_row(key, row_, 1);
    lower_due(Values::kCurrent, key, time_of(row_) + within_ + 1);
  }

  // Returns true if the pair meets the condition, and emits what follows from that. A pair on which the condition fails
  // is emitted with its flag, so that the next stage tests it again and reports it.
  bool test_pair(std::string_view left_row, std::string_view right_row, int64_t copies) {
    const std::string_view left = typed_part(left_row), right = typed_part(right_row);
    holds_ = !condition_;
    is_refused_ = false;
    if (condition_) {
      tested_.assign(pair_of(left, right)).append(flag_).push_back('\n');
      RS_CHECK(condition_->add(tested_, *this).ok() && condition_->flush(*this).ok(), "the receiver never fails");
      tested_.pop_back();
      if (!is_refused_) tested_.resize(tested_.size() - flag_.size());
    }
    for (int64_t i = 0; i < copies && (is_refused_ || (holds_ && spec_.type == JoinType::kLeft)); ++i)
      emit_line("", tested_);
    if (holds_ && spec_.type == JoinType::kSemi) append_pair(left, no_match_, copies);
    return holds_;
  }
  Status take(const rows::RowBatch& batch) override {
    holds_ |= !batch.rows.empty();
    return Ok();
  }
  Status refuse(std::string_view /*line*/, const Status& /*why*/) override {
    is_refused_ = true;
    return Ok();
  }

  Steps expire(Values which, int64_t watermark) {
    static constexpr char kLeftLetters[] = {kLeftRow, kMatchedRow};
    const std::string_view letters =
        which == Values::kHeld ? std::string_view(&kRightRow, 1) : std::string_view(kLeftLetters, 2);
    while (const std::optional<Group> key = take_due(which, watermark)) {
      std::optional<int64_t> due;
      for (const char side : letters) {
        for (cursor_.seek(*key, {&side, 1}); is_on(side, cursor_) && time_of(cursor_.row()) + within_ < watermark;
             cursor_.next()) {
          if (side == kLeftRow && emits_unmatched(spec_.type))
            append_pair(typed_part(cursor_.row()), no_match_, cursor_.count());
          add_row(*key, cursor_.row(), -cursor_.count());
          co_await pause();
        }
        if (is_on(side, cursor_)) due = std::min(due.value_or(kEndOfTime), time_of(cursor_.row()) + within_ + 1);
      }
      set_due(which, *key, due);
      co_await pause();
    }
  }

  const int64_t within_;
  const std::string no_match_;  // The right cells of a left row that is emitted alone, and that of the flag.
  std::optional<rows::Runner> condition_;
  std::string flag_;  // The last cell of a pair that has to be tested.
  Cursor cursor_;
  std::string row_, moved_, tested_;
  bool holds_ = false, is_refused_ = false;  // Of the pair that is being tested.
};
}  // namespace

std::unique_ptr<StatefulOperator> make_span_join(const JoinSpec& spec, const StatefulContext& context) {
  RS_CHECK(spec.tests_matches() && spec.within_micros && !spec.has_weights, "the join decides rows within a span");
  return std::make_unique<SpanJoin>(spec, context);
}
}  // namespace rs::weighted
