#include "engine/framed/time_index.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::framed {
void TimeIndex::move(std::string_view key, std::optional<int64_t> before, std::optional<int64_t> after) {
  if (before == after) return;
  RS_CHECK(after.value_or(0) >= 0, "times are not negative");
  if (before && !reached_.empty()) reached_.erase({*before, std::string(key)});
  if (!after) return later_.erase(key);
  std::string time;
  put_fixed(&time, *after);
  later_.put(key, time, std::min(*after, StateStore::kNeverDue - 1));
}

std::vector<Timer> TimeIndex::until(int64_t time_ms) {
  while (const std::optional<StateStore::Entry> entry = later_.take_due(time_ms)) {
    const bool is_new = reached_.emplace(ByteReader(entry->value).fixed<int64_t>(), entry->key.bytes).second;
    RS_CHECK(is_new, "a key is in only one of the two parts");
    later_.erase(entry->key);
  }
  std::vector<Timer> timers;
  for (auto next = reached_.begin(); next != reached_.end() && next->first <= time_ms; ++next)
    timers.push_back({next->second, next->first});
  return timers;
}

std::optional<int64_t> TimeIndex::first_ms() const {
  const int64_t first = std::min(later_.next_due(), reached_.empty() ? StateStore::kNeverDue : reached_.begin()->first);
  return first == StateStore::kNeverDue ? std::nullopt : std::optional(first);
}
}  // namespace rs::framed
