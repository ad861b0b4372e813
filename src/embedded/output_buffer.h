// Keeps the latest chunks on their way to a job's sink, for `run --ui`. It shares their payloads and copies nothing
// until somebody asks. Any thread may use it.
#pragma once
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "base/check.h"
#include "engine/chunk.h"

namespace rs {
class OutputBuffer {
 public:
  void add(const Chunk& chunk) {
    if (chunk.kind != PayloadKind::kLines || chunk.payload == nullptr) return;
    const std::lock_guard lock(mutex_);
    payloads_.push_back(chunk.payload);
    bytes_ += chunk.payload->size();
    while (payloads_.size() > kMostChunks || bytes_ - payloads_.front()->size() >= kChunkBytes) {
      bytes_ -= payloads_.front()->size();
      payloads_.pop_front();
    }
    RS_CHECK(!payloads_.empty(), "the newest chunk stays");
  }

  std::string lines() const {  // Whole lines, oldest first.
    const std::lock_guard lock(mutex_);
    std::string all;
    for (const auto& payload : payloads_) all += *payload;
    return all;
  }

 private:
  static constexpr size_t kMostChunks = 2048;

  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<const std::string>> payloads_;
  size_t bytes_ = 0;
};
}  // namespace rs
