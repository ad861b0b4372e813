// A read-only file whose bytes are in memory.
#pragma once
#include <string>
#include <utility>

#include "format/file_view.h"

namespace rs {
class MemoryFile final : public FileView {
 public:
  explicit MemoryFile(std::string bytes) : FileView(nullptr), bytes_(std::move(bytes)) {}
  StatusOr<uint64_t> size() override { return bytes_.size(); }
  void await_data(int64_t) override {}
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= bytes_.size()) return io::ReadResult{};
    return io::ReadResult{io::ReadResult::Kind::kData, bytes_.copy(to.data(), to.size(), offset)};
  }

 private:
  const std::string bytes_;
};
}  // namespace rs
