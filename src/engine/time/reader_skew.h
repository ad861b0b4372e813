// Keeps the source tasks close together in event time, since every window between the slowest and the fastest one stays
// open (T1). The pacer owns it. Nothing in it is stored, and no result depends on it.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "engine/task/message.h"

namespace rs {
class ReaderSkew {
 public:
  static constexpr size_t kMostSplitsAhead = 16;

  explicit ReaderSkew(size_t readers) : readers_(readers) {}
  void report(size_t reader, const ReadProgress& progress);
  // A reader for which the source has no split holds nobody up. Returns true if that is news.
  bool set_starved(size_t reader, bool starved) { return !std::exchange(readers_[reader].starved, starved) && starved; }
  void restart(size_t reader) { readers_[reader] = {}; }  // It may have gone back to its last record.
  bool may_read(size_t reader);                           // Always true for the slowest reader that is not starved.
  int64_t watermark_of(uint64_t file) const;              // The last one that was reported.

 private:
  struct Reader {
    int64_t lowest = kNoWatermark;
    std::deque<int64_t> ahead;  // Its lowest watermark after each split, while that is above the slowest reader's.
    bool starved = false;
  };
  std::vector<Reader> readers_;
  std::map<uint64_t, int64_t> files_;
};
}  // namespace rs
