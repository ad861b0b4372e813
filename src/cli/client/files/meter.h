// The line that moves while bytes go from or to the cluster, once it takes longer than a moment.
#pragma once
#include "base/check.h"
#include "cli/client/backend.h"
#include "cli/progress.h"

namespace rs {
class Meter {
 public:
  Meter(const Console& console, const ClientBackend& backend, bool shown)
      : line_(console, false), backend_(backend), shown_(shown), begun_ms_(backend.now_ms()), said_ms_(begun_ms_) {}

  void show(uint64_t done, uint64_t total) {
    constexpr int64_t kShowMs = 200, kLongMs = 1'000;  // what ends sooner needs no line
    const int64_t now_ms = backend_.now_ms();
    if (!shown_ || now_ms - begun_ms_ < kLongMs || now_ms - said_ms_ < kShowMs) return;
    said_ms_ = now_ms;
    RS_CHECK(now_ms >= begun_ms_, "time goes on");
    line_.show({.bytes_done = done, .bytes_total = total, .seconds = seconds()});
  }
  void clear() { line_.clear(); }
  double seconds() const { return static_cast<double>(backend_.now_ms() - begun_ms_) / 1000; }

 private:
  ProgressLine line_;
  const ClientBackend& backend_;
  const bool shown_;
  const int64_t begun_ms_;
  int64_t said_ms_;
};
}  // namespace rs
