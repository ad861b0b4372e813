// The lines that a statement has copied or computed. They are kept in memory, and beyond 1 MiB in a file without a
// name.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "io/file.h"

namespace rs::serve {
// Copies of a spool share its content. One thread at a time uses them.
class Spool final : public io::File {
 public:
  // Appending more than `most_bytes` fails with kQueryLimit.
  Spool(io::Directory* directory, std::string temp_directory, uint64_t most_bytes = UINT64_MAX);

  Status append(std::string_view bytes) override;
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override;
  StatusOr<uint64_t> size() override { return bytes(); }
  uint64_t bytes() const { return content_->spilled + content_->recent.size(); }
  const Status& status() const { return content_->status; }  // The first error of append().
  void allow(uint64_t most_bytes) { content_->most_bytes = most_bytes; }

  Status pwrite(uint64_t, std::string_view) override { return absl::UnimplementedError("a spool only grows"); }
  Status fdatasync() override { return Ok(); }
  Status preallocate(uint64_t) override { return Ok(); }
  StatusOr<int64_t> lock(std::string_view) override { return 0; }

 private:
  struct Content {
    io::Directory* directory;
    std::string temp_directory;
    uint64_t most_bytes;
    std::unique_ptr<io::File> file = nullptr;
    uint64_t spilled = 0;  // The size of the file, which `recent` follows.
    std::string recent = {};
    Status status = {};
  };
  Status spill();
  std::shared_ptr<Content> content_;
};

// Reads a spool from its beginning, in blocks of whole lines.
class SpoolReader {
 public:
  explicit SpoolReader(Spool spool) : spool_(std::move(spool)) {}
  StatusOr<std::string_view> next_lines();  // It is empty at the end, and valid until the next call.

 private:
  Spool spool_;
  uint64_t offset_ = 0;
  std::string block_;
};

// All that the job of a query can reach: spools, whose names are their numbers, and temporary files.
class SpoolDirectory final : public io::Directory {
 public:
  SpoolDirectory(std::vector<Spool> spools, io::Directory* real) : spools_(std::move(spools)), real_(*real) {}
  StatusOr<std::unique_ptr<io::File>> open_like(const std::string& path, io::OpenMode mode,
                                                const std::string&) override;
  StatusOr<io::FileStat> stat(const std::string& path) override;
  StatusOr<std::unique_ptr<io::File>> open_temporary(const std::string& path) override {
    return real_.open_temporary(path);
  }

  StatusOr<std::vector<std::string>> list(const std::string& path) override {
    return absl::PermissionDeniedError(path);
  }
  Status make(const std::string&) override { return Ok(); }
  Status rename(const std::string& from, const std::string&) override { return absl::PermissionDeniedError(from); }
  Status remove(const std::string& path) override { return absl::PermissionDeniedError(path); }
  Status sync(const std::string&) override { return Ok(); }

 private:
  const std::vector<Spool> spools_;
  io::Directory& real_;
};
}  // namespace rs::serve
