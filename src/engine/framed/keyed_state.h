// What the engine keeps for each key of an operator: a value, a timer, and the time of the key's last use.
//
// An entry (docs/formats/payload.md) holds all three and replaces what the key had, so unlike those of an aggregate,
// the payloads of one key must be folded in the order in which they were written.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "engine/aggregate.h"

namespace rs::framed {
struct KeyHash {
  using is_transparent = void;
  size_t operator()(std::string_view key) const { return hash64(key); }
};

struct Timer {
  std::string key;
  int64_t time_ms = 0;
  bool operator==(const Timer&) const = default;
};

class KeyedState final : public AggregateState {
 public:
  Status fold(std::string_view payload) override;
  void finals(const Lines&) override {}  // The operator writes its own results.
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  void snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const override;
  size_t keys() const override { return items_.size(); }
  size_t bytes() const override { return bytes_; }
  size_t entry_bytes(std::string_view payload) const override;

  std::optional<std::string_view> value(std::string_view key) const;  // Valid until the key changes.
  void for_each_value(const std::function<void(std::string_view key, std::string_view value)>& visit) const;
  std::vector<Timer> timers_until(int64_t time_ms) const;  // Earliest first.
  // The keys that have no timer and were last used at or before `time_ms`. The first call builds an index.
  std::vector<std::string> unused_since(int64_t time_ms);

  // These count as a use of the key at `now_ms`. Times are not negative. A key without a value and a timer is removed.
  void set_value(std::string_view key, std::optional<std::string_view> value, int64_t now_ms);
  void set_timer(std::string_view key, std::optional<int64_t> time_ms, int64_t now_ms);
  void touch(std::string_view key, int64_t now_ms);
  // The encoded ProgramHistory (engine/bisection.h), which is stored beside the keys.
  const std::string& history() const { return history_; }
  void set_history(std::string_view history);
  // The entries that repeat all changes since the last call.
  std::string take_changes() { return std::exchange(changes_, {}); }

 private:
  struct Item {
    std::optional<std::string> value;
    std::optional<int64_t> timer_ms;
    int64_t used_ms = 0;
  };
  using Items = std::unordered_map<std::string, Item, KeyHash, std::equal_to<>>;
  using Index = std::set<std::pair<int64_t, std::string_view>>;  // The views point into the keys of items_.

  Items::iterator open(std::string_view key);
  void close(Items::iterator item);
  void close_and_log(Items::iterator item, int64_t now_ms);

  Items items_;
  Index timers_;
  std::optional<Index> uses_;  // Of the keys without a timer.
  size_t bytes_ = 0;
  std::string history_, changes_;
};
}  // namespace rs::framed
