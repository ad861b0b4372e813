// Passes each row to the Partition of its key: at once, or in event time when the watermark has passed it. Logs hold
// only the rows, so recovery computes their results again and discards them.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "engine/time/row_queue.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/passive_state.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/over/keyed_partitions.h"
#include "operators/over/operators.h"

namespace rs::over {
namespace {
class StreamingState final : public aggregate::SteppedState {
 public:
  StreamingState(const OverSpec& spec, Scratch* scratch) : spec_(spec), waiting_(scratch), partitions_(spec, scratch) {}

  Status fold(std::string_view payload) override { return add(payload, nullptr); }
  Status restore_progress(const TimeProgress& progress) override {
    for (;;) {
      const StatusOr<bool> done = advance(progress.lowest(), nullptr);
      if (!done.ok() || *done) return done.status();
    }
  }
  size_t keys() const override { return partitions_.keys(); }
  size_t bytes() const override { return waiting_.bytes() + partitions_.bytes(); }

  StatusOr<int64_t> oldest_waiting_time() { return partitions_.oldest_waiting_time(); }

  Status add(std::string_view payload, joins::EpochOutput* out) {
    while (!payload.empty()) {
      const std::string_view entry = payload.substr(0, entry_bytes(payload));
      if (entry.empty()) return aggregate::malformed_payload();
      payload.remove_prefix(entry.size());
      RS_RETURN_IF_ERROR(add_entry(entry, out));
    }
    return Ok();
  }

  // Does a part of what the watermark allows, and returns true if that was the last. Between two rows, the time of the
  // second is the horizon, so a long epoch keeps as little as short ones would.
  StatusOr<bool> advance(int64_t watermark, joins::EpochOutput* out) {
    constexpr size_t kStepRows = 16'384;
    for (size_t i = 0; i < kStepRows && (out == nullptr || !out->is_step_full()); ++i) {
      if (!next_) {
        RS_ASSIGN_OR_RETURN(taken, waiting_.take(watermark));
        next_ = taken;
      }
      RS_ASSIGN_OR_RETURN(has_woken, partitions_.wake_one(next_ ? next_->time : watermark, out));
      if (has_woken) continue;
      if (!next_) return true;
      const TimedRow row = *next_;
      next_.reset();
      RS_RETURN_IF_ERROR(push(row.key, row.line, row.time, out));
    }
    return false;
  }

 private:
  Status add_entry(std::string_view entry, joins::EpochOutput* out) {
    ByteReader in(entry);
    const std::string_view key = in.string(), body = in.string();
    if (body.ends_with(kKeyStateMark)) return partitions_.restore(key, body);
    if (spec_.mode == OverSpec::Mode::kArrival) return push(key, body, kNoWatermark, out);
    std::string_view rest = entry;
    const std::optional<TimedRow> row = take_timed_row(&rest);
    return row ? waiting_.add(row->time, entry) : aggregate::malformed_payload();
  }

  Status push(std::string_view key, std::string_view bytes, int64_t time, joins::EpochOutput* out) {
    const std::optional<Record> record = read_record(bytes, spec_);
    return record ? partitions_.push(key, *record, time, out) : aggregate::malformed_payload();
  }

  StatusOr<bool> visit_step(const Groups& sink) const override {
    RS_CHECK(!next_, "a snapshot holds whole epochs");
    RS_ASSIGN_OR_RETURN(done, has_visited_rows_ ? partitions_.snapshot_step(sink) : waiting_.snapshot_step(sink));
    if (done) has_visited_rows_ = !has_visited_rows_;
    return done && !has_visited_rows_;
  }

  const OverSpec& spec_;
  // A snapshot moves the cursors of these.
  mutable RowQueue waiting_;
  mutable KeyedPartitions partitions_;
  mutable bool has_visited_rows_ = false;
  std::optional<TimedRow> next_;  // It has left the queue, and waits for the keys that are due before it.
};

class StreamingOperator final : public stats::EpochOperator {
 public:
  StreamingOperator(const OverSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain),
        state_(spec, context.scratch),
        out_(context.chain),
        tracks_oldest_time_(context.tracks_oldest_time && spec.held_time) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    const StatusOr<bool> done = step(closed);
    if (done.value_or(false)) added_ = 0;
    return out_.end_step(done, closed.epoch, wake);
  }
  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }
  int64_t oldest_open_time() const override { return oldest_time_; }

 private:
  // The chunks are logged in the order in which they are added, so recovery gives each key the same sequence of rows.
  StatusOr<bool> step(const ClosedEpoch& closed) {
    if (added_ == 0)
      std::ranges::stable_sort(closing_, {},
                               [](const Chunk& chunk) { return std::pair(chunk.origin.split, chunk.origin.task); });
    for (; added_ < closing_.size(); ++added_) {
      if (out_.is_step_full()) return false;
      RS_RETURN_IF_ERROR(state_.add(*closing_[added_].payload, &out_));
    }
    if (closed.partial) return true;
    RS_ASSIGN_OR_RETURN(done, state_.advance(closed.progress.lowest(), &out_));
    if (!done || !tracks_oldest_time_) return done;
    RS_ASSIGN_OR_RETURN(oldest, state_.oldest_waiting_time());
    oldest_time_ = oldest;
    return true;
  }

  StreamingState state_;
  joins::EpochOutput out_;
  const bool tracks_oldest_time_;
  int64_t oldest_time_ = kEndOfTime;  // Of the rows that wait for further rows.
  size_t added_ = 0;                  // Of the closing chunks.
};
}  // namespace

std::unique_ptr<AggregateState> make_streaming_state(const OverSpec& spec) {
  return std::make_unique<StreamingState>(spec, nullptr);
}

std::unique_ptr<StatefulOperator> make_streaming_operator(const OverSpec& spec, const StatefulContext& context) {
  RS_CHECK(!spec.sorts(), "the rows come in order");
  return std::make_unique<StreamingOperator>(spec, context);
}
}  // namespace rs::over
