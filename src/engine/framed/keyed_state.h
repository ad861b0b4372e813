// What the engine keeps for each key of an operator: a value, a timer, and the time of the key's last use.
//
// An entry (docs/internals/formats/payload.md) holds all three and replaces what the key had, so unlike those of an
// aggregate, the payloads of one key must be folded in the order in which they were written.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "engine/aggregate.h"
#include "engine/framed/time_index.h"
#include "engine/spill/state_store.h"

namespace rs::framed {
struct KeyHash {
  using is_transparent = void;
  size_t operator()(std::string_view key) const { return hash64(key); }
};

// Any method may move keys to disk. After a disk error a key may seem absent, so check status() before a commit.
class KeyedState final : public AggregateState {
 public:
  explicit KeyedState(Scratch* scratch = nullptr)
      : scratch_(scratch), items_(scratch), timers_(scratch), holds_(scratch) {}

  Status fold(std::string_view payload) override;
  void finals(const Lines&) override {}  // The operator writes its own results.
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  void snapshot(const Groups& sink) const override;  // It aborts if the disk fails, so only tests use it.
  StatusOr<bool> snapshot_step(const Groups& sink) override { return visit_step(sink); }
  bool share_with(AggregateState* empty) override;
  size_t keys() const override { return items_.keys(); }
  size_t bytes() const override {
    return items_.bytes() + timers_.bytes() + holds_.bytes() + (uses_ ? uses_->bytes() : 0);
  }
  size_t entry_bytes(std::string_view payload) const override;

  Status status() { return make_room(); }
  bool has_spilled() const { return items_.has_spilled(); }
  std::optional<std::string_view> value(std::string_view key);  // Valid until the next call of any method.
  // Visits the next few MiB of values, and returns true after the last. Until then the state is used for nothing else.
  bool visit_values_step(const std::function<void(std::string_view key, std::string_view value)>& visit);
  std::vector<Timer> timers_until(int64_t time_ms) { return timers_.until(time_ms); }  // Earliest first.
  std::optional<int64_t> first_timer_ms() const { return timers_.first_ms(); }
  StatusOr<int64_t> first_hold_ms();  // The earliest hold of any timer, or StateStore::kNeverDue.
  // The earliest last use of a key without a timer. Like unused_since(), it builds an index.
  std::optional<int64_t> first_use_ms() { return uses().first_ms(); }
  // The keys that have no timer and were last used at or before `time_ms`. The first call builds an index.
  std::vector<std::string> unused_since(int64_t time_ms);

  // These count as a use of the key at `now_ms`. Times are not negative. A key without a value and a timer is removed.
  void set_value(std::string_view key, std::optional<std::string_view> value, int64_t now_ms);
  // The hold of a timer is the oldest event time that the rows which it emits may have (T7).
  void set_timer(std::string_view key, std::optional<int64_t> time_ms, int64_t now_ms,
                 std::optional<int64_t> hold_ms = std::nullopt);
  void touch(std::string_view key, int64_t now_ms);

  // The encoded ProgramHistory (engine/program/bisection.h), which is stored beside the keys.
  const std::string& history() const { return history_; }
  void set_history(std::string_view history);

  // The entries that repeat all changes since the last call.
  std::string take_changes() { return std::exchange(changes_, {}); }

  struct Item;

 private:
  Item find(const StateStore::Key& key);
  void replace(const StateStore::Key& key, const Item& before, const Item& after);
  void replace_and_log(const StateStore::Key& key, const Item& before, const Item& after);
  TimeIndex& uses();
  Status make_room();
  StatusOr<bool> visit_step(const Groups& sink) const;

  Scratch* const scratch_;
  mutable StateStore items_;  // A value is an entry without its key. A snapshot moves the store's cursor.
  TimeIndex timers_;
  StateStore holds_;               // Each key is due at the hold of its timer.
  std::optional<TimeIndex> uses_;  // Of the keys without a timer.
  std::string history_, changes_, encoded_;
  Status status_;
};
}  // namespace rs::framed
