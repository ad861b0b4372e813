// The keys that get a result for each window without rows (fill=).
//
// A key has exactly one entry in a queue. Its interval is the next window to fill and the last one, and its parts are
// the leading columns of the result, each followed by a tab: the key's, and except for fill=null the aggregates.
// Logs do not hold these entries, because recovery derives them by closing the same windows again.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "operators/window/time_queue.h"

namespace rs::window {
class FilledKeys {
 public:
  FilledKeys(const TimedSpec& spec, Scratch* scratch);

  // Starts to fill after `window`, for which the key has the result `row`. Its earlier entry must have been removed.
  void begin(std::string_view key, int64_t window, std::string_view row);
  // The first entry by window and key, if its window is before `limit`. See TimeQueue::front().
  const TimedEntry* front(int64_t limit) { return queue_.front(limit); }
  void pop() { queue_.pop(); }
  // Returns the result for the front entry, which moves on to its next window. It is valid until the next call.
  std::string_view take_row(const TimedEntry& front);

  // A snapshot has these entries among those of open windows, with a mark before their parts.
  static bool is_marked(const TimedEntry& entry);
  Status restore(const TimedEntry& marked);
  StatusOr<bool> scan_step(const std::function<void(const TimedEntry&)>& visit);

  void share_with(FilledKeys* empty) { queue_.share_with(&empty->queue_); }  // See AggregateState.
  Status make_room() { return queue_.make_room(); }
  bool is_full() const { return queue_.is_full(); }
  size_t keys() const { return queue_.entries(); }
  size_t bytes() const { return queue_.bytes(); }

 private:
  const StatsSpec& stats_;
  const WindowFill fill_;
  TimeQueue queue_;
  TimeQueue::Scan scan_;
  std::string text_;
};
}  // namespace rs::window
