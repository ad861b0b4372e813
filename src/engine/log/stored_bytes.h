// Bytes that may be on disk instead of in memory: a spooled chunk, or a part of a large log.
#pragma once
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "base/status.h"

namespace rs {
// Only the thread of the task that made it may read it.
class StoredBytes {
 public:
  explicit StoredBytes(size_t size) : size_(size) {}
  virtual ~StoredBytes() = default;
  virtual StatusOr<std::shared_ptr<const std::string>> read() const = 0;
  size_t size() const { return size_; }

 private:
  const size_t size_;
};
using StoredPtr = std::shared_ptr<const StoredBytes>;

class BytesInMemory final : public StoredBytes {
 public:
  explicit BytesInMemory(std::shared_ptr<const std::string> bytes)
      : StoredBytes(bytes->size()), bytes_(std::move(bytes)) {}
  StatusOr<std::shared_ptr<const std::string>> read() const override { return bytes_; }

 private:
  const std::shared_ptr<const std::string> bytes_;
};

inline StoredPtr stored_in_memory(std::string bytes) {
  return std::make_shared<BytesInMemory>(std::make_shared<const std::string>(std::move(bytes)));
}
}  // namespace rs
