#include "serve/spool.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::serve {
namespace {
constexpr size_t kSpoolMemoryBytes = 1u << 20, kSpoolBlockBytes = 64u << 10;
}  // namespace

Spool::Spool(io::Directory* directory, std::string temp_directory, uint64_t most_bytes)
    : content_(std::make_shared<Content>(Content{directory, std::move(temp_directory), most_bytes})) {}

Status Spool::append(std::string_view lines) {
  Content& content = *content_;
  RS_RETURN_IF_ERROR(content.status);
  content.recent.append(lines);
  if (bytes() > content.most_bytes) {
    content.status =
        make_error(ErrorId::kQueryLimit, absl::StrCat("the result has more than ", content.most_bytes >> 20, " MiB"),
                   {{"next", "add a condition or a LIMIT"}});
  } else if (const Status spilled = content.recent.size() < kSpoolMemoryBytes ? Ok() : spill(); !spilled.ok()) {
    content.status =
        make_error(ErrorId::kSpillFailed,
                   absl::StrCat("could not keep the rows in ", content.temp_directory, ": ", spilled.message()),
                   {{"next", "free some space there, or ask for fewer rows"}});
  }
  return content.status;
}

Status Spool::spill() {
  Content& content = *content_;
  if (content.file == nullptr) {
    RS_ASSIGN_OR_RETURN(file, content.directory->open_temporary(content.temp_directory));
    content.file = std::move(file);
  }
  RS_RETURN_IF_ERROR(content.file->pwrite(content.spilled, content.recent));
  content.spilled += content.recent.size();
  content.recent.clear();
  return Ok();
}

StatusOr<io::ReadResult> Spool::read(uint64_t offset, std::span<char> to) {
  const Content& content = *content_;
  if (offset < content.spilled) return content.file->read(offset, to);
  if (offset >= bytes()) return io::ReadResult();
  return io::ReadResult{io::ReadResult::Kind::kData,
                        content.recent.copy(to.data(), to.size(), offset - content.spilled)};
}

StatusOr<std::string_view> SpoolReader::next_lines() {
  block_.clear();
  for (size_t begin = 0; offset_ + begin < spool_.bytes(); begin = block_.size()) {
    block_.resize(std::min<uint64_t>(spool_.bytes() - offset_, 2 * begin + kSpoolBlockBytes));
    RS_ASSIGN_OR_RETURN(read, spool_.read(offset_ + begin, std::span(block_).subspan(begin)));
    RS_CHECK(read.size > 0, "a spool has all that was appended");
    block_.resize(begin + read.size);
    if (block_.find('\n', begin) != std::string::npos) break;
  }
  block_.resize(block_.rfind('\n') + 1);
  offset_ += block_.size();
  return block_;
}

StatusOr<io::FileStat> SpoolDirectory::stat(const std::string& path) {
  size_t number = 0;
  if (!absl::SimpleAtoi(path, &number) || number >= spools_.size()) return absl::NotFoundError(path);
  return io::FileStat{.type = io::FileStat::Type::kRegular, .inode = number, .size = spools_[number].bytes()};
}

StatusOr<std::unique_ptr<io::File>> SpoolDirectory::open_like(const std::string& path, io::OpenMode mode,
                                                              const std::string&) {
  RS_ASSIGN_OR_RETURN(found, stat(path));
  if (mode != io::OpenMode::kRead) return absl::PermissionDeniedError(path);
  return std::make_unique<Spool>(spools_[found.inode]);
}
}  // namespace rs::serve
