#include "operators/window/timed_entry.h"

#include "base/bytes.h"
#include "base/check.h"

namespace rs::window {
void put_interval(Interval interval, std::string* out) {
  RS_CHECK(interval.first <= interval.last, "an interval is not empty");
  put_varint(out, stats::zigzag(interval.first));
  put_varint(out, static_cast<uint64_t>(interval.last - interval.first));
}

void put_timed_entry(const TimedEntry& entry, std::string* out) {
  std::string interval;
  put_interval(entry.interval, &interval);
  put_string(out, entry.key);
  put_varint(out, interval.size() + entry.parts.size());
  out->append(interval).append(entry.parts);
}
}  // namespace rs::window
