#include "engine/time/reader_skew.h"

#include <algorithm>

#include "base/check.h"

namespace rs {
void ReaderSkew::report(size_t reader, const ReadProgress& progress) {
  RS_CHECK(reader < readers_.size(), "only source tasks report");
  files_[progress.file] = progress.watermark;
  readers_[reader].lowest = progress.lowest;
  readers_[reader].ahead.push_back(progress.lowest);
  if (readers_[reader].ahead.size() > kMostSplitsAhead) readers_[reader].ahead.pop_front();
}

bool ReaderSkew::may_read(size_t reader) {
  RS_CHECK(reader < readers_.size(), "only source tasks read");
  int64_t slowest = readers_[reader].lowest;
  for (const Reader& other : readers_)
    if (!other.starved) slowest = std::min(slowest, other.lowest);
  std::deque<int64_t>& ahead = readers_[reader].ahead;
  std::erase_if(ahead, [slowest](int64_t watermark) { return watermark <= slowest; });
  return ahead.size() < kMostSplitsAhead || readers_[reader].lowest == kEndOfTime;
}

int64_t ReaderSkew::watermark_of(uint64_t file) const {
  const auto found = files_.find(file);
  return found == files_.end() ? kNoWatermark : found->second;
}
}  // namespace rs
