// A fixed set of files in memory, for code that takes a Directory but must not reach the machine's files.
#pragma once
#include <cstddef>
#include <map>
#include <string>

#include "io/file.h"

namespace rs::io {
// Files can be read and written, but not created, renamed or removed. They must not outlive the directory.
class MemoryDirectory final : public Directory {
 public:
  // A write beyond this size fails with kUnavailable, like one to a pipe whose reader has left.
  static constexpr size_t kMaxFileBytes = size_t{16} << 20;

  // Neither of these may be called while another thread uses the directory or a file.
  void put(const std::string& path, std::string content) { files_[path] = std::move(content); }
  const std::string& content(const std::string& path) const { return files_.at(path); }

  StatusOr<std::unique_ptr<File>> open_like(const std::string& path, OpenMode mode, const std::string& like) override;
  StatusOr<std::vector<std::string>> list(const std::string& path) override;
  StatusOr<FileStat> stat(const std::string& path) override;
  Status make(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status sync(const std::string&) override { return Ok(); }

 private:
  std::map<std::string, std::string> files_;
};
}  // namespace rs::io
