// Emits windows when the watermark passes their ends (T4).
//
// The state of fixed windows is a queue of entries, each of which contributes to a range of windows. To emit a window,
// its entries are merged by key, and those that reach further are queued again for the next window. Sessions pass
// through the same queue when they close, which orders them by their ends.
#include <algorithm>
#include <bit>
#include <limits>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/window/early_results.h"
#include "operators/window/filled_keys.h"
#include "operators/window/open_sessions.h"
#include "operators/window/time_queue.h"
#include "operators/window/timed_state.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::window {
namespace {
constexpr size_t kEmitStepBytes = size_t{2} << 20;

// The first and last windows of the calendar are cut to the years that a time can have.
void put_bound(int64_t micros, std::string* out) {
  constexpr int64_t kFirst = -719'528 * rows::kDayMicros, kLast = 2'932'897 * rows::kDayMicros - 1;
  static_assert(rows::is_valid_time(kFirst) && rows::is_valid_time(kLast));
  rows::put_typed(rows::Value::of_time(std::clamp(micros, kFirst, kLast)), out);
}

class WindowState final : public TimedState {
 public:
  WindowState(const TimedSpec& spec, Scratch* scratch)
      : spec_(spec),
        kind_(spec.timing.kind),
        assigner_(spec.timing.windows),
        queue_(spec, scratch),
        sessions_(kind_ == Timing::Kind::kSessions ? std::make_unique<OpenSessions>(spec, scratch) : nullptr),
        early_(spec.emits_early ? std::make_unique<EarlyResults>(spec, scratch) : nullptr),
        filled_(spec.timing.fill.is_on() ? std::make_unique<FilledKeys>(spec, scratch) : nullptr),
        merger_(spec, scratch) {
    RS_CHECK(kind_ != Timing::Kind::kExpiry, "it has windows");
  }

  Status fold(std::string_view payload) override { return add(payload, nullptr); }

  // `progress` is that of the running epoch. It is null in recovery.
  Status add(std::string_view payload, const TimeProgress* progress) {
    entries_.clear();
    RS_RETURN_IF_ERROR(read_payload(payload, &entries_));
    if (sessions_) return sessions_->add(entries_);
    if (filled_) {
      for (const TimedEntry& entry : entries_)
        if (FilledKeys::is_marked(entry)) RS_RETURN_IF_ERROR(filled_->restore(entry));
      std::erase_if(entries_, FilledKeys::is_marked);
    }
    if (early_) RS_RETURN_IF_ERROR(early_->add(entries_, progress ? std::optional(limit_of(*progress)) : std::nullopt));
    for (const TimedEntry& entry : entries_) {
      queue_.push(entry);
      if (queue_.is_full()) RS_RETURN_IF_ERROR(queue_.make_room());
    }
    return queue_.make_room();
  }

  Status restore_progress(const TimeProgress& progress) override {
    const int64_t limit = limit_of(progress);
    if (early_) RS_RETURN_IF_ERROR(early_->forget_before(limit));
    while (filled_ && is_due(limit))
      RS_RETURN_IF_ERROR(emit_next(limit, watermark_of(progress) == kEndOfTime, nullptr));
    if (filled_) RS_RETURN_IF_ERROR(filled_->make_room());
    for (bool are_closed = false; !are_closed;) {
      RS_ASSIGN_OR_RETURN(closed, close_sessions_step(progress));
      are_closed = closed;
      while (const TimedEntry* entry = queue_.front(limit)) {
        if (kind_ == Timing::Kind::kFixed && entry->interval.last >= limit)
          queue_.push({entry->key, {limit, entry->interval.last}, entry->parts});
        queue_.pop();
        if (queue_.is_full()) RS_RETURN_IF_ERROR(queue_.make_room());
      }
    }
    return queue_.make_room();
  }

  // Emits some of the windows that are due, and returns true if no more are.
  StatusOr<bool> emit_step(const TimeProgress& progress, const Lines& sink) {
    RS_ASSIGN_OR_RETURN(are_closed, close_sessions_step(progress));
    if (!are_closed) return false;
    const int64_t limit = limit_of(progress);
    if (is_due(limit)) {
      aggregate::LineWriter out(sink);
      for (emitted_bytes_ = 0; emitted_bytes_ < kEmitStepBytes && is_due(limit);)
        RS_RETURN_IF_ERROR(emit_next(limit, watermark_of(progress) == kEndOfTime, &out));
    }
    const bool done = !is_due(limit);
    if (filled_) RS_RETURN_IF_ERROR(filled_->make_room());
    RS_RETURN_IF_ERROR(queue_.make_room());
    return done && early_ ? emit_early_step(limit, sink) : done;
  }

  // For windows in the time of epochs: returns a time before which none closes.
  int64_t next_end(const TimeProgress& progress) const {
    if (keys() == 0) return kEndOfTime;
    if (sessions_) return sessions_->next_end();
    return kind_ == Timing::Kind::kFixed ? assigner_.window_end(limit_of(progress)) : kNoWatermark;
  }

  OpenSessions* sessions() const { return sessions_.get(); }  // Null for other windows.

  Interval interval_at(int64_t time) {
    if (kind_ != Timing::Kind::kFixed) return {time, time};
    const rows::Pane& pane = assigner_.pane_of(time);
    return {pane.first_window, pane.last_window};
  }

  size_t keys() const override {
    return queue_.entries() + (sessions_ ? sessions_->keys() : 0) + (filled_ ? filled_->keys() : 0);
  }
  size_t bytes() const override {
    return queue_.bytes() + (sessions_ ? sessions_->bytes() : 0) + (early_ ? early_->bytes() : 0) +
           (filled_ ? filled_->bytes() : 0);
  }

 private:
  void share_entries(TimedState* empty) override {
    auto& copy = dynamic_cast<WindowState&>(*empty);
    queue_.share_with(&copy.queue_);
    if (sessions_) sessions_->share_with(copy.sessions_.get());
    if (filled_) filled_->share_with(copy.filled_.get());
  }

  StatusOr<bool> scan_step(const Visit& visit) const override {
    RS_CHECK(kind_ == Timing::Kind::kFixed || queue_.entries() == 0, "what was queued has left with its epoch");
    if (filled_ && !has_scanned_filled_) {
      RS_ASSIGN_OR_RETURN(scanned, filled_->scan_step(visit));
      if (!scanned) return false;
    }
    RS_ASSIGN_OR_RETURN(done, sessions_ ? sessions_->scan_step(visit) : queue_.scan_step(&scan_, visit));
    has_scanned_filled_ = !done;
    return done;
  }

  int64_t watermark_of(const TimeProgress& progress) const {
    return spec_.time || progress.lowest() == kEndOfTime ? progress.lowest() : progress.epoch_micros;
  }

  // The entries whose intervals begin before this are due.
  int64_t limit_of(const TimeProgress& progress) const {
    if (kind_ != Timing::Kind::kFixed) return std::numeric_limits<int64_t>::max();
    return assigner_.first_open_window(watermark_of(progress));
  }

  StatusOr<bool> close_sessions_step(const TimeProgress& progress) {
    return sessions_ ? sessions_->close_step(watermark_of(progress), &queue_) : true;
  }

  StatusOr<bool> emit_early_step(int64_t limit, const Lines& sink) {
    RS_RETURN_IF_ERROR(early_->forget_before(limit));
    std::optional<aggregate::LineWriter> out;  // Most epochs of a quiet input need none.
    return early_->emit_step(limit, [&](int64_t window, std::string_view row) {
      if (!out) out.emplace(sink);
      out->add(with_bounds(row, {window, window}));
    });
  }

  bool is_due(int64_t limit) { return queue_.front(limit) != nullptr || (filled_ && filled_->front(limit) != nullptr); }

  // Closes the next window of one key. Recovery passes no writer.
  Status emit_next(int64_t limit, bool has_ended, aggregate::LineWriter* out) {
    const TimedEntry* const entry = queue_.front(limit);
    // A higher limit would make the queue sort the keys that have just moved on to the next window, one at a time.
    const TimedEntry* const silent = filled_ ? filled_->front(entry ? entry->interval.first + 1 : limit) : nullptr;
    const auto place = [](const TimedEntry* of) { return std::tuple(of->interval.first, of->key); };
    if (silent == nullptr || (entry != nullptr && place(entry) <= place(silent))) {
      if (silent != nullptr && place(entry) == place(silent)) filled_->pop();
      RS_RETURN_IF_ERROR(emit_group(limit, out));
    } else if (has_ended && entry == nullptr && silent->interval.first > last_window_) {
      filled_->pop();
    } else {
      const int64_t window = silent->interval.first;
      const std::string_view row = filled_->take_row(*silent);
      const bool is_skipped_hour = assigner_.window_start(window) == assigner_.window_end(window);
      if (!is_skipped_hour) write_row(row, {window, window}, out);
    }
    if (filled_ && filled_->is_full()) RS_RETURN_IF_ERROR(filled_->make_room());
    return queue_.is_full() ? queue_.make_room() : Ok();
  }

  void write_row(std::string_view row, Interval interval, aggregate::LineWriter* out) {
    if (out == nullptr) return;
    const std::string_view line = spec_.timing.adds_bounds() ? with_bounds(row, interval) : row;
    emitted_bytes_ += line.size() + 1;
    out->add(line);
  }

  Status emit_group(int64_t limit, aggregate::LineWriter* out) {
    const TimedEntry* entry = queue_.front(limit);
    RS_CHECK(entry != nullptr, "a window is due");
    const Interval interval = entry->interval;
    key_.assign(entry->key);
    merger_.begin();
    for (; entry != nullptr && entry->interval.first == interval.first && entry->key == key_;
         entry = queue_.front(limit)) {
      RS_RETURN_IF_ERROR(merger_.merge(entry->parts));
      if (kind_ == Timing::Kind::kFixed && entry->interval.last > interval.first) carry(*entry);
      queue_.pop();
      if (queue_.is_full()) RS_RETURN_IF_ERROR(queue_.make_room());
    }
    RS_ASSIGN_OR_RETURN(rows, merger_.rows(key_));
    for (const std::string_view row : rows) write_row(row, interval, out);
    if (filled_) filled_->begin(key_, interval.first, rows.front());
    last_window_ = interval.first;
    return Ok();
  }

  // Queues an entry for the rest of its windows. A long range is cut at the highest power of two within it, as in a
  // segment tree. The pieces of different panes then have equal ranges and are combined, so a window merges a number of
  // entries that is only logarithmic in the number of its panes.
  void carry(const TimedEntry& entry) {
    constexpr int64_t kLongestUncut = 6;
    const int64_t first = entry.interval.first + 1, last = entry.interval.last;
    if (last - first < kLongestUncut) return queue_.push({entry.key, {first, last}, entry.parts});
    const uint64_t low_bits = std::bit_floor(static_cast<uint64_t>(first ^ last)) - 1;
    const auto cut = static_cast<int64_t>(static_cast<uint64_t>(last) & ~low_bits);
    RS_CHECK(first < cut && cut <= last, "both pieces have a window");
    queue_.push({entry.key, {first, cut - 1}, entry.parts});
    queue_.push({entry.key, {cut, last}, entry.parts});
  }

  std::string_view with_bounds(std::string_view row, Interval interval) {
    if (sessions_ || bounds_of_ != interval.first) {
      bounds_of_ = interval.first;
      bounds_.clear();
      put_bound(sessions_ ? 2 * interval.first - interval.last : assigner_.window_start(interval.first), &bounds_);
      bounds_ += '\t';
      put_bound(sessions_ ? interval.first : assigner_.window_end(interval.first), &bounds_);
    }
    line_.clear();
    if (std::holds_alternative<StatsSpec>(spec_.inner)) return line_.append(bounds_).append(1, '\t').append(row);
    if (spec_.row_is_record)
      rows::put_typed(rows::Value::of_text(row), &line_);
    else
      line_ += row;
    return line_.append(1, '\t').append(bounds_);
  }

  const TimedSpec& spec_;
  const Timing::Kind kind_;
  rows::WindowAssigner assigner_;
  TimeQueue queue_;
  mutable TimeQueue::Scan scan_;
  const std::unique_ptr<OpenSessions> sessions_;
  const std::unique_ptr<EarlyResults> early_;
  const std::unique_ptr<FilledKeys> filled_;
  mutable bool has_scanned_filled_ = false;
  int64_t last_window_ = std::numeric_limits<int64_t>::min();  // The last one in which any key had rows.
  GroupMerger merger_;

  std::vector<TimedEntry> entries_;
  std::string key_, line_, bounds_;
  std::optional<int64_t> bounds_of_;  // The window whose bounds are in bounds_.
  size_t emitted_bytes_ = 0;
};

class WindowOperator final : public stats::EpochOperator {
 public:
  WindowOperator(const TimedSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain), spec_(spec), state_(spec, context.scratch) {
    if (state_.sessions() != nullptr && context.tracks_oldest_time) state_.sessions()->track_starts();
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    const bool folds_last = broken(Variant::kCloseBeforeFold) && !closed.final;
    if (!std::exchange(is_emitting_, true) && !folds_last) RS_RETURN_IF_ERROR(fold(closed));
    Status emitted;
    RS_ASSIGN_OR_RETURN(done, closed.partial ? true : state_.emit_step(closed.progress, emitter(&emitted)));
    RS_RETURN_IF_ERROR(emitted);
    if (done && folds_last) RS_RETURN_IF_ERROR(fold(closed));
    is_emitting_ = !done;
    if (!done) *wake = {io::Wake::Kind::kAgain};
    return done;
  }

  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }
  Deadline deadline(const TimeProgress& progress) override {
    return {spec_.time || progress.lowest() == kEndOfTime ? kEndOfTime : state_.next_end(progress)};
  }
  int64_t oldest_open_time() const override {
    return state_.sessions() == nullptr || broken(Variant::kOpenSessionsIgnored) ? kEndOfTime
                                                                                 : state_.sessions()->oldest_start();
  }

 private:
  Status fold(const ClosedEpoch& closed) {
    if (!spec_.time) RS_RETURN_IF_ERROR(stamp_chunks(state_.interval_at(closed.progress.epoch_micros), &closing_));
    for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(state_.add(*chunk.payload, &closed.progress));
    if (spec_.timing.kind == Timing::Kind::kInherited) closing_.clear();  // Nothing outlasts the epoch.
    return Ok();
  }

  const TimedSpec& spec_;
  WindowState state_;
  bool is_emitting_ = false;  // run() has folded the closing epoch.
};
}  // namespace

std::unique_ptr<AggregateState> make_window_state(const TimedSpec& spec, Scratch* scratch) {
  return std::make_unique<WindowState>(spec, scratch);
}

std::unique_ptr<StatefulOperator> make_window_operator(const TimedSpec& spec, const StatefulContext& context) {
  return std::make_unique<WindowOperator>(spec, context);
}
}  // namespace rs::window
