// Keeps the latest chunks on their way to a job's sink, for `run --ui`. It shares their payloads and copies nothing
// until somebody asks. Of an output with weights, it keeps the current rows instead. Any thread may use it.
#pragma once
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/check.h"
#include "engine/task/chunk.h"
#include "plan/bind/current_rows.h"

namespace rs {
class OutputBuffer {
 public:
  explicit OutputBuffer(const JobSpec& job)
      : shape_(result_shape(job)), is_csv_(job.sink.csv), has_weights_(writes_weights(job.sink, shape_)) {
    if (has_weights_) current_.emplace(shape_, is_csv_);
  }
  const RowShape& shape() const { return shape_; }
  bool has_weights() const { return has_weights_; }

  void add(const Chunk& chunk) {
    if (chunk.kind != PayloadKind::kLines || chunk.payload == nullptr) return;
    const std::lock_guard lock(mutex_);
    if (current_ && current_->bytes() > kMostCurrentBytes) {
      current_.emplace(shape_, is_csv_);
      is_cut_ = true;
    }
    if (current_) return current_->add(*chunk.payload);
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

  struct Current {
    std::string lines;
    bool has_more = false;
  };
  Current current_rows(uint64_t most) const {
    const std::lock_guard lock(mutex_);
    RS_CHECK(current_.has_value(), "the output has weights");
    return {current_->lines(most), is_cut_ || current_->size() > most};
  }

 private:
  static constexpr size_t kMostChunks = 2048;
  static constexpr uint64_t kMostCurrentBytes = uint64_t{64} << 20;

  const RowShape shape_;
  const bool is_csv_, has_weights_;
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<const std::string>> payloads_;
  size_t bytes_ = 0;
  std::optional<CurrentRows> current_;
  bool is_cut_ = false;  // It has forgotten rows.
};
}  // namespace rs
