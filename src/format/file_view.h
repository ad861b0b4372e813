// The base of files that show another file in a different form. They can only be read.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "io/file.h"

namespace rs {
class FileView : public io::File {
 public:
  explicit FileView(std::unique_ptr<io::File> file) : file_(std::move(file)) {}
  void await_data(int64_t ms) override { file_->await_data(ms); }

  Status append(std::string_view) final { return read_only(); }
  Status pwrite(uint64_t, std::string_view) final { return read_only(); }
  Status fdatasync() final { return read_only(); }
  Status preallocate(uint64_t) final { return read_only(); }
  StatusOr<uint64_t> size() override { return read_only(); }
  StatusOr<int64_t> lock(std::string_view) final { return read_only(); }

 protected:
  std::unique_ptr<io::File> file_;

 private:
  static Status read_only() { return absl::UnimplementedError("a file view is read-only"); }
};

// A stream whose first bytes, `head`, were read already and come once more. `ended` says that they were all it had.
class RewoundFile final : public FileView {
 public:
  RewoundFile(std::unique_ptr<io::File> file, std::string head, bool ended)
      : FileView(std::move(file)), head_(std::move(head)), ended_(ended) {}

  StatusOr<uint64_t> size() override { return file_->size(); }
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset < head_.size())
      return io::ReadResult{io::ReadResult::Kind::kData, head_.copy(to.data(), to.size(), offset)};
    if (ended_) return io::ReadResult{};
    return file_->read(offset, to);
  }

 private:
  const std::string head_;
  const bool ended_;
};
}  // namespace rs
