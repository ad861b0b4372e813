// Holds the texts that are computed for one batch of rows.
#pragma once
#include <algorithm>
#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "base/check.h"

namespace rs::rows {
// Texts never move, and stay valid until clear().
class Arena {
 public:
  // Returns space for up to `bytes` bytes. Nothing is taken until commit() says how much was used.
  char* reserve(size_t bytes) {
    if (bytes > static_cast<size_t>(end_ - next_)) grow(bytes);
    return next_;
  }
  std::string_view commit(const char* end) {
    RS_CHECK(end >= next_ && end <= end_, "a text stays within the space that was reserved");
    const std::string_view text(next_, static_cast<size_t>(end - next_));
    next_ += text.size();
    return text;
  }
  // With g++ 12, std::ranges::copy would move one byte at a time.
  std::string_view copy(std::string_view text) {
    return commit(std::copy_n(text.data(), text.size(), reserve(text.size())));
  }

  // Keeps the newest block, so that a steady input allocates nothing.
  void clear() {
    if (blocks_.size() > 1) blocks_.erase(blocks_.begin(), blocks_.end() - 1);
    next_ = blocks_.empty() ? nullptr : blocks_.back().get();
    bytes_ = static_cast<size_t>(end_ - next_);
  }
  size_t bytes() const { return bytes_; }  // Of all blocks.

 private:
  void grow(size_t bytes) {
    constexpr size_t kSmallestBlock = size_t{64} << 10, kLargestBlock = size_t{4} << 20;
    const size_t size = std::max(bytes, std::clamp(bytes_, kSmallestBlock, kLargestBlock));
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(size));
    next_ = blocks_.back().get();
    end_ = next_ + size;
    bytes_ += size;
  }

  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_ = nullptr;
  char* end_ = nullptr;
  size_t bytes_ = 0;
};
}  // namespace rs::rows
