#include "io/memory_directory.h"

#include <algorithm>

#include "base/check.h"

namespace rs::io {
namespace {
Status not_in_memory(const std::string& path) { return absl::NotFoundError(path + ": no such file"); }
Status fixed_in_memory(const std::string& path) { return absl::PermissionDeniedError(path + ": read-only directory"); }

class FileInMemory final : public File {
 public:
  explicit FileInMemory(std::string* content) : content_(*content) {}

  Status append(std::string_view bytes) override { return pwrite(content_.size(), bytes); }
  Status pwrite(uint64_t offset, std::string_view bytes) override {
    if (offset + bytes.size() > MemoryDirectory::kMaxFileBytes) return absl::UnavailableError("the file is full");
    content_.resize(std::max<size_t>(content_.size(), offset + bytes.size()));
    content_.replace(offset, bytes.size(), bytes);
    return Ok();
  }
  StatusOr<ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_CHECK(!to.empty(), "a read has room for a byte");
    if (offset >= content_.size()) return ReadResult();
    return ReadResult{ReadResult::Kind::kData, content_.copy(to.data(), to.size(), offset)};
  }
  Status fdatasync() override { return Ok(); }
  Status preallocate(uint64_t) override { return Ok(); }
  StatusOr<uint64_t> size() override { return content_.size(); }
  StatusOr<int64_t> lock(std::string_view) override { return 0; }
  StatusOr<FileStat> stat() override { return FileStat{.type = FileStat::Type::kRegular, .size = content_.size()}; }

 private:
  std::string& content_;
};
}  // namespace

StatusOr<std::unique_ptr<File>> MemoryDirectory::open_like(const std::string& path, OpenMode mode, const std::string&) {
  const auto file = files_.find(path);
  if (mode == OpenMode::kCreateNew) return fixed_in_memory(path);
  if (file == files_.end()) return mode == OpenMode::kCreate ? fixed_in_memory(path) : not_in_memory(path);
  return std::unique_ptr<File>(std::make_unique<FileInMemory>(&file->second));
}

StatusOr<FileStat> MemoryDirectory::stat(const std::string& path) {
  const auto file = files_.find(path);
  if (file == files_.end()) return not_in_memory(path);
  return FileInMemory(&file->second).stat();
}

StatusOr<std::vector<std::string>> MemoryDirectory::list(const std::string& path) { return not_in_memory(path); }
Status MemoryDirectory::make(const std::string& path) { return fixed_in_memory(path); }
Status MemoryDirectory::rename(const std::string& from, const std::string&) { return fixed_in_memory(from); }
Status MemoryDirectory::remove(const std::string& path) { return fixed_in_memory(path); }
}  // namespace rs::io
