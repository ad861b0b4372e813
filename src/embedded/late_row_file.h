// The file that gets the late rows of a `rainstorm run` that has neither a state nor a quarantine.
#pragma once
#include <memory>
#include <string>

#include "io/file.h"

namespace rs {
// OUTPUT.late beside a local output, and otherwise rainstorm.late in the working directory. `output` may be empty.
std::string late_rows_path(const std::string& output, const std::string& working_directory);

// It is created by the first write. Late rows never fail a job (T3), so they are dropped if it cannot be written.
// The file of an output is replaced like that output. rainstorm.late is shared by all jobs, so it is appended to.
class LateRowFile final : public io::File {
 public:
  LateRowFile(std::string path, io::Directory* directory) : path_(std::move(path)), directory_(*directory) {}
  const Status& failure() const { return failure_; }  // Call it only after all writers have ended.

  Status append(std::string_view bytes) override;
  Status pwrite(uint64_t, std::string_view) override { return only_appends(); }
  StatusOr<io::ReadResult> read(uint64_t, std::span<char>) override { return only_appends(); }
  Status fdatasync() override { return only_appends(); }
  Status preallocate(uint64_t) override { return Ok(); }
  StatusOr<uint64_t> size() override { return only_appends(); }
  StatusOr<int64_t> lock(std::string_view) override { return only_appends(); }

 private:
  static Status only_appends() { return absl::UnimplementedError("late rows are only appended"); }
  Status open_and_append(std::string_view bytes);

  const std::string path_;
  io::Directory& directory_;
  std::unique_ptr<io::File> file_;
  Status failure_;
};
}  // namespace rs
