// Carries a job's output from the thread of its sink to the controller, which also reports progress and notes. A
// display can therefore draw all three without locks of its own.
#pragma once
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "io/file.h"
#include "io/real/signals.h"

namespace rs {
class ResultQueue : public io::File {
 public:
  // Waits while the queue is full, as a write to a slow terminal would.
  Status append(std::string_view bytes) override {
    while (!try_append(bytes)) io::nap_ns(kFullNs);
    return Ok();
  }
  void end_epoch() {
    const std::lock_guard<std::mutex> lock(mutex_);
    epoch_end_ = bytes_.size();
  }
  struct Taken {
    std::string bytes;
    std::optional<size_t> epoch_end;  // The last offset in them, if any, up to which the output is whole epochs.
  };
  Taken take() {
    const std::lock_guard<std::mutex> lock(mutex_);
    Taken taken{std::exchange(bytes_, {}), std::exchange(epoch_end_, {})};
    RS_CHECK(taken.epoch_end.value_or(0) <= taken.bytes.size(), "an epoch ends within the bytes");
    if (taken.epoch_end == taken.bytes.size()) epoch_end_ = 0;
    return taken;
  }
  // Releases a waiting writer. Its bytes, and all later ones, are dropped.
  void close() {
    const std::lock_guard<std::mutex> lock(mutex_);
    closed_ = true;
  }

  Status pwrite(uint64_t, std::string_view) override { return absl::UnimplementedError("a stream has no offsets"); }
  StatusOr<io::ReadResult> read(uint64_t, std::span<char>) override {
    return absl::UnimplementedError("reading is not supported");
  }
  Status fdatasync() override { return Ok(); }
  Status preallocate(uint64_t) override { return Ok(); }
  StatusOr<uint64_t> size() override { return 0; }
  StatusOr<int64_t> lock(std::string_view) override { return 0; }

 private:
  static constexpr size_t kFullBytes = size_t{4} << 20;
  static constexpr int64_t kFullNs = 2'000'000;

  bool try_append(std::string_view bytes) {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (closed_) return true;
    if (bytes_.size() >= kFullBytes) return false;
    bytes_ += bytes;
    return true;
  }

  std::mutex mutex_;
  std::string bytes_;
  std::optional<size_t> epoch_end_ = 0;
  bool closed_ = false;
};
}  // namespace rs
