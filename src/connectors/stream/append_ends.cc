#include "connectors/stream/append_ends.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
std::optional<uint64_t> AppendEnds::limit(uint64_t from, uint64_t bytes, uint64_t end) {
  RS_CHECK(from < end, "there are lines to read");
  if (from < limit_) return limit_;
  if (const auto page = take_reply<storage::IndexPage>(&asking_)) take(*page, end);
  while (!ends_.empty() && ends_.front() <= from) ends_.pop_front();
  const bool is_small = end - from <= bytes;
  if (ends_.empty() && !is_small) {
    if (asking_) return std::nullopt;
    indexed_ = std::max(indexed_, from);
    asking_ = client_.send(storage::ReadIndex{stream_, indexed_}, woken_);
    return std::nullopt;
  }
  const auto beyond = std::ranges::upper_bound(ends_, from + bytes);
  begin_ = from;
  limit_ = is_small ? end : std::min(end, beyond == ends_.begin() ? *beyond : beyond[-1]);
  return limit_;
}

// The runs of one append have the same time. Without an index, all that is known to exist is taken as one append.
void AppendEnds::take(const StatusOr<storage::IndexPage>& page, uint64_t end) {
  if (!page.ok() || page->runs.empty()) return ends_.push_back(end);
  for (const storage::IndexRun& run : page->runs) {
    if (std::exchange(time_ns_, run.time_ns) != run.time_ns) ends_.push_back(indexed_);
    indexed_ += run.bytes;
  }
  if (indexed_ == page->range.end) ends_.push_back(indexed_);
}
}  // namespace rs
