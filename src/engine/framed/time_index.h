// A set of keys, each with a time, that may be larger than memory. Only the keys whose times have been asked for are
// kept in order, in memory. The rules of StateStore about make_room() and errors apply.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/spill/state_store.h"

namespace rs::framed {
struct Timer {
  std::string key;
  int64_t time_ms = 0;
  bool operator==(const Timer&) const = default;
};

class TimeIndex {
 public:
  explicit TimeIndex(Scratch* scratch) : later_(scratch) {}

  // `before` is the key's present time. An absent time means that the key is not in the set.
  void move(std::string_view key, std::optional<int64_t> before, std::optional<int64_t> after);
  std::vector<Timer> until(int64_t time_ms);  // In the order of time and key. They stay in the set.
  std::optional<int64_t> first_ms() const;    // It may be too early until the next call of until().
  Status make_room() { return later_.make_room(); }
  size_t bytes() const { return later_.bytes(); }

 private:
  std::set<std::pair<int64_t, std::string>> reached_;
  StateStore later_;  // The value is the time, because the latest one cannot be a due time.
};
}  // namespace rs::framed
