// Enriches each appended left row, called an event, once from the rows of a table (T9).
//
// The rows of a key are its waiting events and the table's rows, in the form of join_rows.h. The key is due in
// Values::kCurrent at the time of its first waiting event, and its value there is the time of the last one. It is due
// in Values::kHeld when its first version has been replaced or has ended. There, the empty key has the highest time
// of any version.
#include <algorithm>
#include <functional>

#include "base/check.h"
#include "base/variants.h"
#include "operators/weighted/join_rows.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/table_progress.h"

namespace rs::weighted {
namespace {
class TemporalJoin final : public OrderedJoin {
 public:
  TemporalJoin(const JoinSpec& spec, const StatefulContext& context)
      : OrderedJoin(spec, EpochInput::Order::kRightFirst, context),
        is_timed_(has_versions(spec.as_of)),
        table_(spec.table_delay_micros, spec.table_idle_micros),
        waiting_(state_.values(Values::kCurrent)),
        events_(&state_.rows()),
        rows_(&state_.rows()) {}

  int64_t oldest_open_time() const override { return is_timed_ ? waiting_.next_due() : kEndOfTime; }
  Deadline next_deadline(const TimeProgress& progress) override {
    if (waiting_.keys() == 0) return {};
    return {is_timed_ && has_started_ ? table_.next_release() : progress.epoch_micros};
  }

 private:
  // Without times, all events count as having the time zero.
  int64_t event_time(std::string_view event) const { return is_timed_ ? time_of(event) : 0; }

  Steps apply_epoch() override {
    if (is_timed_ && !std::exchange(has_started_, true)) co_await recall_waiting_events();
    co_await apply_table();
    const int64_t limit = release_limit();
    while (const std::optional<Group> key = take_due(Values::kCurrent, held_back(limit, 1))) {
      co_await release_events(*key, limit);
      co_await pause();
    }
    int64_t highest_waiting = kNoWatermark;
    for (; !input_.empty(); input_.pop()) {
      const Change& event = input_.front();
      if (event.group.bytes.empty()) {
        append_pair(typed_part(event.row), right_nulls_, 1);
      } else if (event_time(event.row) >= limit) {
        highest_waiting = std::max(highest_waiting, event_time(event.row));
        keep_event(event.group, event.row);
      } else if (is_timed_) {
        join_version(event.group, event.row, 1);
      } else {
        co_await join_rows(event.group, event.row, 1);
      }
      co_await pause();
    }
    if (is_timed_ && highest_waiting != kNoWatermark) table_.add_waiting(highest_waiting, now_micros());
    if (is_timed_) co_await expire_versions();
  }
  Steps update(Group) override { co_return; }

  Steps recall_waiting_events() {
    int64_t lowest = kEndOfTime, highest = kNoWatermark;
    const std::function<void(const StateStore::Entry&)> visit = [&](const StateStore::Entry& key) {
      lowest = std::min(lowest, key.due);
      highest = std::max(highest, read_sortable(key.value));
    };
    for (bool is_done = waiting_.keys() == 0; !is_done;) {
      const StatusOr<bool> step = waiting_.scan_step(visit);
      fail(step.status());
      is_done = step.value_or(true);
      co_await pause_after_scan_step();
    }
    // Replaying the log leaves the timers of released events behind, which would hold back the watermark and the expiry
    // of versions. No key is due before the lowest time, so this only removes those timers.
    waiting_.take_due(lowest - 1);
    if (highest != kNoWatermark) table_.add_waiting(highest, now_micros());
    if (const std::optional<StateStore::Entry> table = state_.values(Values::kHeld).get({""}))
      table_.add_versions(read_sortable(table->value), now_micros());
  }

  // A count may be negative until all changes of the epoch have been applied (R1).
  Steps apply_table() {
    int64_t highest = kNoWatermark;
    for (; !input_.empty() && input_.front().row[0] == kRightRow; input_.pop()) {
      const Change& change = input_.front();
      if (is_timed_ && change.group.bytes.empty()) {
        highest = std::max(highest, time_of(change.row));
      } else if (is_timed_) {
        add_version(change.group, change.row);
      } else {
        add_row_unchecked(change.group, change.row, change.weight);
      }
      co_await pause();
    }
    if (highest == kNoWatermark || !table_.add_versions(highest, now_micros())) co_return;
    std::string value;
    put_sortable(highest, &value);
    put_value(Values::kHeld, {{""}, value});
  }

  int64_t release_limit() {
    const int64_t caught_up = closed_.progress.right == kEndOfTime ? kEndOfTime : closed_.right_caught_up_micros;
    if (is_timed_) return table_.release(caught_up, now_micros());
    return caught_up != 0 || broken(Variant::kTableNotAwaited) ? kEndOfTime : kNoWatermark;
  }

  // It replaces a version with the same time. A deletion without a time takes that of the last version.
  void add_version(const Group& key, std::string_view version) {
    std::string dated;
    if (time_of(version) == kEndOfTime) {
      dated = version_at(key, kEndOfTime - 1).substr(0, kTimedBytes);
      if (dated.empty()) return;
      version = dated.append(version.substr(kTimedBytes));
    }
    rows_.seek(key, version.substr(0, kTimedBytes));
    // A row that returns may be dated before its deletion, as with the start of a transaction that does both.
    const bool replaces_later = version[kTimedBytes] >= kDeletingVersion || (rows_.is_valid() && is_deleted(key));
    for (; rows_.is_valid() && (replaces_later || time_of(rows_.row()) == time_of(version)); rows_.next())
      add_row(key, rows_.row(), -rows_.count());
    add_row(key, version, 1);
    if (const std::optional<int64_t> end = end_of_first_version(key)) lower_due(Values::kHeld, key, *end);
  }

  bool is_deleted(const Group& key) {
    const std::string_view last = version_at(key, kEndOfTime - 1);
    return !last.empty() && last[kTimedBytes] == kStatedDeletion;
  }

  // Returns the time from which no event needs the first version, and leaves that version in first_version_.
  std::optional<int64_t> end_of_first_version(const Group& key) {
    rows_.seek(key, {&kRightRow, 1});
    if (!rows_.is_valid()) return std::nullopt;
    first_version_.assign(rows_.row());
    if (!ends_key(first_version_)) rows_.next();
    return rows_.is_valid() ? std::optional(time_of(rows_.row()) + least_age()) : std::nullopt;
  }

  Steps expire_versions() {
    const int64_t oldest_waiting = broken(Variant::kVersionsExpireEarly) ? kEndOfTime : waiting_.next_due();
    const int64_t oldest = std::min({closed_.progress.left, oldest_waiting, kEndOfTime - 1});
    while (const std::optional<Group> key = take_due(Values::kHeld, oldest)) {
      std::optional<int64_t> end = end_of_first_version(*key);
      for (; end && *end <= oldest; end = end_of_first_version(*key)) {
        add_row(*key, first_version_, -1);
        co_await pause();
      }
      set_due(Values::kHeld, *key, end);
      co_await pause();
    }
  }

  void keep_event(const Group& key, std::string_view event) {
    add_row(key, event, 1);
    const int64_t time = event_time(event);
    const std::optional<StateStore::Entry> known = waiting_.get(key);
    const int64_t first = known ? known->due : kEndOfTime, last = known ? read_sortable(known->value) : kNoWatermark;
    if (time < first || time > last) note_waiting(key, std::min(first, time), std::max(last, time));
  }

  void note_waiting(const Group& key, int64_t first, int64_t last) {
    std::string value;
    put_sortable(last, &value);
    put_value(Values::kCurrent, {key, value, first});
  }

  Steps release_events(Group key, int64_t limit) {
    for (events_.seek(key, ""); is_on(kLeftRow, events_) && event_time(events_.row()) < limit; events_.next()) {
      add_row(key, events_.row(), -events_.count());
      if (is_timed_)
        join_version(key, events_.row(), events_.count());
      else
        co_await join_rows(key, events_.row(), events_.count());
      co_await pause();
    }
    const std::optional<StateStore::Entry> known = waiting_.get(key);
    if (known && is_on(kLeftRow, events_))
      note_waiting(key, event_time(events_.row()), read_sortable(known->value));
    else
      erase_value(Values::kCurrent, key);
  }

  void join_version(const Group& key, std::string_view event, int64_t copies) {
    const std::string_view version = version_at(key, time_of(event) - least_age());
    const bool matches = !version.empty() && !ends_key(version);
    if (matches || spec_.type == JoinType::kLeft)
      append_pair(typed_part(event), matches ? typed_part(version) : right_nulls_, copies);
  }

  Steps join_rows(Group key, std::string_view event, int64_t copies) {
    rows_.seek(key, {&kRightRow, 1});
    if (!rows_.is_valid() && spec_.type == JoinType::kLeft) append_pair(typed_part(event), right_nulls_, copies);
    for (; rows_.is_valid(); rows_.next()) {
      if (rows_.count() < 0) fail_negative_count(typed_part(rows_.row()));
      for (int64_t copy = 0; copy < rows_.count(); ++copy) {
        append_pair(typed_part(event), typed_part(rows_.row()), copies);
        co_await pause();
      }
    }
  }

  const bool is_timed_;
  TableProgress table_;
  bool has_started_ = false;  // The table's progress knows of the events that an earlier incarnation has kept.
  StateStore& waiting_;
  Cursor events_, rows_;
  std::string first_version_;
};
}  // namespace

std::unique_ptr<StatefulOperator> make_temporal_join(const JoinSpec& spec, const StatefulContext& context) {
  RS_CHECK(spec.as_of != AsOf::kNo && !spec.has_weights, "the results only append");
  return std::make_unique<TemporalJoin>(spec, context);
}
}  // namespace rs::weighted
