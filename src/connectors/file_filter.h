// Decides by the directories of a file that a job's filters would drop all of its rows (docs/guides/partitions.md).
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "format/data_type.h"
#include "rows/program/runner.h"

namespace rs {
class FileFilter {
 public:
  // Returns the stored form. The conditions find member i of `directories` in slot i + 1, as a cell if `is_csv`.
  static std::string encode(const DataType& directories, bool is_csv, std::vector<rows::Expression> conditions);
  explicit FileFilter(std::string_view stored);  // An empty or malformed text keeps every file.
  FileFilter(const FileFilter&) = delete;

  // A file for which a condition fails is kept, so that the job reports the error.
  bool keeps(std::string_view path);

 private:
  DataType directories_;
  bool is_csv_ = false;
  rows::Program program_;
  std::optional<rows::Runner> runner_;
};
}  // namespace rs
