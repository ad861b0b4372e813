// Spaces the watches of a source that follows the cluster. A watch is answered as soon as there is news, so a quiet
// input has no delay. A busy one is asked at most once per interval, and not before the next epoch may close (E22).
#pragma once
#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "engine/source/source.h"

namespace rs {
class WatchTimer {
 public:
  static constexpr int64_t kIntervalNs = 5 * kMillisecond;

  explicit WatchTimer(const Schedule* schedule = nullptr) : schedule_(schedule) {}
  void heard_news(int64_t now_ns) { next_ns_ = now_ns + kIntervalNs; }
  // The next watch is not sent before this time. A source with a backlog does not wait for the next epoch.
  int64_t next_ns(bool is_caught_up = false) const {
    return is_caught_up && schedule_ != nullptr ? std::max(next_ns_, schedule_->next_epoch_ns) : next_ns_;
  }

 private:
  const Schedule* const schedule_;
  int64_t next_ns_ = 0;
};
}  // namespace rs
