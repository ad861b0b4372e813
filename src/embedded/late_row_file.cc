#include "embedded/late_row_file.h"

#include "base/check.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr std::string_view kSharedLateRows = "rainstorm.late";
}  // namespace

std::string late_rows_path(const std::string& output, const std::string& working_directory) {
  return output.empty() ? io::absolute_path(std::string(kSharedLateRows), working_directory) : output + ".late";
}

Status LateRowFile::open_and_append(std::string_view bytes) {
  RS_CHECK(failure_.ok(), "nothing is written after a failure");
  if (!file_) {
    if (!path_.substr(path_.rfind('/') + 1).starts_with(kSharedLateRows)) directory_.remove(path_).IgnoreError();
    RS_ASSIGN_OR_RETURN(file, directory_.open(path_, io::OpenMode::kCreate));
    file_ = std::move(file);
  }
  RS_ASSIGN_OR_RETURN(stat, file_->stat());  // Another job may have appended to it.
  return file_->pwrite(stat.size, bytes);
}

Status LateRowFile::append(std::string_view bytes) {
  if (!bytes.empty() && failure_.ok()) failure_ = open_and_append(bytes);
  return Ok();
}
}  // namespace rs
