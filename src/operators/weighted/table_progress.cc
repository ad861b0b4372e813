#include "operators/weighted/table_progress.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"

namespace rs::weighted {
bool TableProgress::add_versions(int64_t highest_time, int64_t now) {
  recent_time_ = highest_time;
  if (highest_time <= highest_time_) return false;
  highest_time_ = highest_time;
  advanced_at_ = now;
  return true;
}

void TableProgress::add_waiting(int64_t highest_time, int64_t now) {
  constexpr size_t kMostArrivals = 1024;
  RS_CHECK(arrivals_.empty() || arrivals_.back().at <= now, "the time of epochs never goes back");
  if (arrivals_.size() < kMostArrivals) return arrivals_.push_back({now, highest_time});
  arrivals_.back() = {now, std::max(arrivals_.back().highest_time, highest_time)};
}

// Returns a time after those of all waiting events that had come by then.
int64_t TableProgress::after_events_until(int64_t arrival) const {
  int64_t time = kNoWatermark;
  for (const Arrival& each : arrivals_)
    if (each.at <= arrival) time = std::max(time, each.highest_time + 1);
  return time;
}

int64_t TableProgress::release(int64_t caught_up, int64_t now) {
  caught_up_ = caught_up;
  int64_t limit = kEndOfTime;
  if (caught_up != kEndOfTime && !broken(Variant::kTableNotAwaited)) {
    limit = held_back(idle_micros_ == 0 ? highest_time_ : recent_time_, delay_micros_);
    if (caught_up < now) limit = std::min(limit, after_events_until(caught_up));
    if (const int64_t quiet_from = caught_up - idle_micros_; idle_micros_ > 0 && quiet_from >= advanced_at_)
      limit = std::max(limit, after_events_until(quiet_from));
  }
  std::erase_if(arrivals_, [limit](const Arrival& each) { return each.highest_time < limit; });
  return limit;
}

int64_t TableProgress::next_release() const {
  if (arrivals_.empty()) return kEndOfTime;
  if (caught_up_ < arrivals_.back().at) return arrivals_.back().at;
  return idle_micros_ == 0 ? kEndOfTime : std::max(arrivals_.front().at, advanced_at_) + idle_micros_;
}
}  // namespace rs::weighted
