// The entries of timed verbs (docs/internals/formats/payload.md). Their bodies begin with an interval.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/log/entries.h"
#include "operators/aggregate/stats/big_number.h"

namespace rs::window {
// The first and last window of a pane, or the first and last time of a part of a session. Otherwise both are one time.
struct Interval {
  int64_t first = 0, last = 0;
};
constexpr int64_t kMaxIntervalBound = int64_t{1} << 60;  // Sums and differences of such numbers cannot overflow.

struct TimedEntry {
  std::string_view key;
  Interval interval;
  std::string_view parts;  // Of the accumulators.
};

void put_interval(Interval interval, std::string* out);
void put_timed_entry(const TimedEntry& entry, std::string* out);
// Splits the body of an entry. nullopt: it is malformed.
inline std::optional<TimedEntry> read_timed_entry(std::string_view key, std::string_view body) {
  const char* const end = body.data() + body.size();
  uint64_t first = 0, length = 0;
  const char* at = aggregate::get_varint(body.data(), end, &first);
  if (at != nullptr) at = aggregate::get_varint(at, end, &length);
  if (at == nullptr || first > kMaxIntervalBound || length > kMaxIntervalBound / 2) return std::nullopt;
  return TimedEntry{key, {stats::unzigzag(first), stats::unzigzag(first) + static_cast<int64_t>(length)}, {at, end}};
}
}  // namespace rs::window
