// Spaces the watches of a source that follows the cluster. A watch is answered as soon as there is news, so a quiet
// input has no delay. A busy one is asked at most once per interval, which also bounds the number of epochs.
#pragma once
#include <cstdint>

#include "base/time.h"

namespace rs {
class WatchTimer {
 public:
  static constexpr int64_t kIntervalNs = 10 * kMillisecond;
  void heard_news(int64_t now_ns) { next_ns_ = now_ns + kIntervalNs; }
  int64_t next_ns() const { return next_ns_; }  // The next watch is not sent before this time.

 private:
  int64_t next_ns_ = 0;
};
}  // namespace rs
