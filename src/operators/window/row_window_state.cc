// Rows wait in a queue until the watermark has passed their time, or without event time until their epoch ends. They
// are then counted in order, and added to the open window of their key. Logs hold only the rows, so recovery counts
// them again.
#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "engine/spill/earliest_due.h"
#include "engine/spill/state_store.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/window/row_windows.h"
#include "operators/window/stored_groups.h"
#include "operators/window/time_queue.h"
#include "operators/window/timed_state.h"
#include "rows/value/convert.h"

namespace rs::window {
namespace {
class RowWindowState final : public TimedState {
 public:
  RowWindowState(const TimedSpec& spec, Scratch* scratch)
      : has_time_(spec.time.has_value()),
        size_(spec.timing.row_count),
        merge_every_(std::max<int64_t>(64, size_ / 16)),
        waiting_(spec, scratch),
        incomplete_(spec, scratch),
        counts_(scratch),
        open_(scratch),
        groups_(spec, scratch),
        merger_(spec, scratch) {
    RS_CHECK(spec.timing.kind == Timing::Kind::kRows && size_ > 0, "a window has rows");
  }

  // In a snapshot, an entry with an empty order is a key's count of rows, or else a piece of its open window.
  Status fold(std::string_view payload) override {
    entries_.clear();
    RS_RETURN_IF_ERROR(read_payload(payload, &entries_));
    for (const TimedEntry& entry : entries_) {
      const std::optional<Body> body = split(entry.parts);
      if (!body) return aggregate::malformed_payload();
      if (!body->order.empty())
        queue_row(entry, body->order);
      else if (entry.interval.first > 0)
        set_count(entry.key, entry.interval.first);
      else
        RS_RETURN_IF_ERROR(append_parts(entry.key, body->parts,
                                        entry.interval.last > 0 ? entry.interval.last : StateStore::kNeverDue));
      if (waiting_.is_full()) RS_RETURN_IF_ERROR(make_room());
    }
    return make_room();
  }

  Status restore_progress(const TimeProgress& progress) override {
    for (;;) {
      const StatusOr<bool> done = emit_step(progress, nullptr);
      if (!done.ok() || *done) return done.status();
    }
  }

  // Emits some of the windows that are complete, and returns true if no more are. Recovery passes no writer.
  StatusOr<bool> emit_step(const TimeProgress& progress, aggregate::LineWriter* out) {
    const int64_t limit = has_time_ ? progress.lowest() : kEndOfTime;
    for (size_t rows = 0; rows < kStepRows && waiting_.front(limit) != nullptr; ++rows)
      RS_RETURN_IF_ERROR(count_row(*waiting_.front(limit), out));
    const bool done = waiting_.front(limit) == nullptr;
    RS_RETURN_IF_ERROR(make_room());
    return done && progress.lowest() == kEndOfTime ? emit_incomplete_step(out) : done;
  }

  StatusOr<int64_t> oldest_open_time() { return earliest_due(&open_); }

  size_t keys() const override { return counts_.keys() + waiting_.entries(); }
  size_t bytes() const override { return waiting_.bytes() + incomplete_.bytes() + counts_.bytes() + open_.bytes(); }

 private:
  static constexpr size_t kStepRows = 2048;
  static constexpr size_t kTieBytes = 16;

  struct Body {
    std::string_view order, parts;
  };
  static std::optional<Body> split(std::string_view bytes) {
    ByteReader in(bytes);
    const std::string_view order = in.string();
    if (!in.ok()) return std::nullopt;
    return Body{order, bytes.substr(bytes.size() - in.remaining())};
  }
  static Body body_of(const TimedEntry& queued) {
    const std::optional<Body> body = split(queued.parts);
    RS_CHECK(body.has_value(), "fold() has checked the entry");
    return *body;
  }
  static std::string_view key_of(const TimedEntry& queued) {
    return queued.key.substr(body_of(queued).order.size() + kTieBytes);
  }

  // The queue sorts the rows of one time by their keys there. Copies of a row that a union has joined have the same
  // order, so a hash orders those that differ, and a serial number keeps the queue from combining the others.
  void queue_row(const TimedEntry& row, std::string_view order) {
    text_.assign(order);
    put_fixed(&text_, hash64(row.parts) ^ hash64(row.key));
    put_fixed(&text_, serial_++);
    waiting_.push({text_.append(row.key), row.interval, row.parts});
  }

  int64_t count_of(const StateStore::Key& key) {
    const std::optional<StateStore::Entry> stored = counts_.get(key);
    return stored ? static_cast<int64_t>(ByteReader(stored->value).varint()) : 0;
  }

  void set_count(const StateStore::Key& key, int64_t count) {
    text_.clear();
    put_varint(&text_, static_cast<uint64_t>(count));
    counts_.put(key, text_);
  }

  Status append_parts(const StateStore::Key& key, std::string_view parts, int64_t time) {
    text_.clear();
    put_string(&text_, parts);
    open_.append(key, text_, time);
    return groups_.chooses(text_.size()) ? compact(key) : Ok();
  }

  Status compact(const StateStore::Key& key) {
    const std::optional<StateStore::Entry> stored = open_.get(key);
    if (!stored) return Ok();  // The next make_room() reports the failed read.
    RS_ASSIGN_OR_RETURN(parts, groups_.compact(parts_of_list(stored->value, &parts_)));
    open_.put(key, list_of_parts(parts, &text_), stored->due);
    return Ok();
  }

  Status count_row(const TimedEntry& queued, aggregate::LineWriter* out) {
    key_.assign(key_of(queued));
    const StateStore::Key key = std::string_view(key_);
    const int64_t count = count_of(key) + 1;
    set_count(key, count);
    RS_RETURN_IF_ERROR(
        append_parts(key, body_of(queued).parts, has_time_ ? queued.interval.first : StateStore::kNeverDue));
    waiting_.pop();
    if (count % size_ % merge_every_ != 0) return Ok();
    if (count % size_ != 0) return compact(key);
    const std::optional<StateStore::Entry> stored = open_.get(key);
    const StoredGroups::Parts parts = parts_of_list(stored ? stored->value : "", &parts_);
    if (out != nullptr) {
      RS_ASSIGN_OR_RETURN(results, groups_.rows(key_, parts));
      write_window(count, results.front(), out);
    }
    for (const std::string_view piece : parts) groups_.release(piece);
    open_.erase(key);
    return Ok();
  }

  // The window ends after `count` rows of its key.
  void write_window(int64_t count, std::string_view results, aggregate::LineWriter* out) {
    text_.clear();
    for (const int64_t bound : {(count - 1) / size_ * size_, count}) {
      rows::put_typed(rows::Value::of_integer(bound), &text_);
      text_ += '\t';
    }
    out->add(text_.append(results));
  }

  // The open windows pass through a second queue, which orders them by their keys.
  StatusOr<bool> emit_incomplete_step(aggregate::LineWriter* out) {
    if (!has_queued_incomplete_) {
      const StoredGroups::Visit queue = std::bind_front(&TimeQueue::push, &incomplete_);
      const auto queue_window = [&](const StateStore::Entry& window) {
        for (const std::string_view parts : parts_of_list(window.value, &parts_)) {
          groups_.visit({window.key.bytes, {}, parts}, queue);
          groups_.release(parts);
        }
      };
      RS_ASSIGN_OR_RETURN(scanned, groups_.scan_step([&] { return open_.scan_step(queue_window); }, queue));
      if (scanned) open_.clear();
      has_queued_incomplete_ = scanned;
      RS_RETURN_IF_ERROR(incomplete_.make_room());
      return false;
    }
    for (size_t keys = 0; keys < kStepRows && incomplete_.front(kEndOfTime) != nullptr; ++keys) {
      const TimedEntry* piece = incomplete_.front(kEndOfTime);
      key_.assign(piece->key);
      merger_.begin();
      for (; piece != nullptr && piece->key == key_; piece = incomplete_.front(kEndOfTime)) {
        RS_RETURN_IF_ERROR(merger_.merge(piece->parts));
        incomplete_.pop();
      }
      if (out == nullptr) continue;
      RS_ASSIGN_OR_RETURN(results, merger_.rows(key_));
      write_window(count_of(std::string_view(key_)), results.front(), out);
    }
    has_queued_incomplete_ = incomplete_.front(kEndOfTime) != nullptr;
    RS_RETURN_IF_ERROR(incomplete_.make_room());
    RS_RETURN_IF_ERROR(make_room());
    return !has_queued_incomplete_;
  }

  Status make_room() {
    RS_RETURN_IF_ERROR(waiting_.make_room());
    RS_RETURN_IF_ERROR(counts_.make_room());
    return open_.make_room();
  }

  void share_entries(TimedState* empty) override {
    auto& copy = dynamic_cast<RowWindowState&>(*empty);
    waiting_.share_with(&copy.waiting_);
    counts_.share_with(&copy.counts_);
    open_.share_with(&copy.open_);
    groups_.share_with(&copy.groups_);
  }

  StatusOr<bool> scan_step(const Visit& visit) const override {
    const auto visit_row = [&](const TimedEntry& row) { visit({key_of(row), row.interval, row.parts}); };
    const auto visit_count = [&](const StateStore::Entry& key) {
      const auto count = static_cast<int64_t>(ByteReader(key.value).varint());
      visit({key.key.bytes, {count, count}, std::string(1, '\0')});
    };
    const StoredGroups::Visit visit_piece = [&](const TimedEntry& piece) {
      visit({piece.key, piece.interval, std::string(1, '\0').append(piece.parts)});
    };
    const auto visit_window = [&](const StateStore::Entry& key) {
      const int64_t first_time = key.due == StateStore::kNeverDue ? 0 : std::max<int64_t>(key.due, 1);
      for (const std::string_view parts : parts_of_list(key.value, &parts_))
        groups_.visit({key.key.bytes, {0, first_time}, parts}, visit_piece);
    };
    const auto scan_windows = [&] { return open_.scan_step(visit_window); };
    RS_ASSIGN_OR_RETURN(done, scanned_ == 0   ? waiting_.scan_step(&scan_, visit_row)
                              : scanned_ == 1 ? counts_.scan_step(visit_count)
                                              : groups_.scan_step(scan_windows, visit_piece));
    if (done) scanned_ = (scanned_ + 1) % 3;
    return done && scanned_ == 0;
  }

  const bool has_time_;
  const int64_t size_;
  const int64_t merge_every_;  // The pieces of an open window are merged after so many rows.
  TimeQueue waiting_, incomplete_;
  mutable StateStore counts_;  // The number of rows that each key has had, as a varint.
  mutable StateStore open_;    // The pieces of its open window, each with its length. It is due at its first row.
  mutable StoredGroups groups_;
  GroupMerger merger_;  // For the incomplete windows.
  mutable std::vector<std::string_view> parts_;
  uint64_t serial_ = 0;
  bool has_queued_incomplete_ = false;
  mutable TimeQueue::Scan scan_;
  mutable int scanned_ = 0;  // How many of waiting_, counts_ and open_ the running snapshot has written.

  std::vector<TimedEntry> entries_;
  std::string key_, text_;
};

class RowWindowOperator final : public stats::EpochOperator {
 public:
  RowWindowOperator(const TimedSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain), state_(spec, context.scratch) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (!is_emitting_)
      for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(state_.fold(*chunk.payload));
    if (closed.partial) return true;
    Status emitted;
    RS_ASSIGN_OR_RETURN(done, emit_step(closed.progress, emitter(&emitted)));
    RS_RETURN_IF_ERROR(emitted);
    is_emitting_ = !done;
    if (!done) {
      *wake = {io::Wake::Kind::kAgain};
      return false;
    }
    RS_ASSIGN_OR_RETURN(oldest, state_.oldest_open_time());
    oldest_time_ = oldest;
    return true;
  }

  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }
  int64_t oldest_open_time() const override { return oldest_time_; }

 private:
  StatusOr<bool> emit_step(const TimeProgress& progress, const AggregateState::Lines& sink) {
    aggregate::LineWriter out(sink);
    return state_.emit_step(progress, &out);
  }

  RowWindowState state_;
  int64_t oldest_time_ = kEndOfTime;  // Of the rows in incomplete windows.
  bool is_emitting_ = false;          // run() has folded the closing epoch.
};
}  // namespace

std::unique_ptr<AggregateState> make_row_window_state(const TimedSpec& spec) {
  return std::make_unique<RowWindowState>(spec, nullptr);
}

std::unique_ptr<StatefulOperator> make_row_window_operator(const TimedSpec& spec, const StatefulContext& context) {
  return std::make_unique<RowWindowOperator>(spec, context);
}
}  // namespace rs::window
