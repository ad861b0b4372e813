#include "connectors/file/split_reader.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/time.h"
#include "engine/task/chunk.h"
#include "format/table/record_view.h"
#include "format/text/scan.h"

namespace rs {
namespace {
Status changed(const InputFile& input, const char* how) {
  return make_error(ErrorId::kInputChanged, absl::StrCat(input.path, " ", how, " after the job started"),
                    {{"next", "restore the file, or start over with --fresh; no wrong results were committed"}});
}
}  // namespace

SplitReader::SplitReader(const std::vector<InputFile>* files, io::Directory* directory, Kind kind,
                         size_t max_line_bytes, std::string_view multiline, std::string reading)
    : files_(files),
      directory_(directory),
      kind_(kind),
      max_line_bytes_(max_line_bytes),
      multiline_(Multiline::of(multiline)),
      reading_(std::move(reading)) {}

Status SplitReader::open(uint32_t file) {
  if (const auto known = std::ranges::find(open_, file, &OpenFile::index); known != open_.end()) {
    std::rotate(known, known + 1, open_.end());
    return Ok();
  }
  RS_CHECK(file < files_->size() && most_open_ > 0, "a split is of a known file");
  const InputFile& input = (*files_)[file];
  StatusOr<std::unique_ptr<io::File>> opened = directory_->open(input.path, io::OpenMode::kRead);
  if (absl::IsNotFound(opened.status())) return changed(input, "was removed");
  if (!opened.ok()) return opened.status();
  RS_ASSIGN_OR_RETURN(packing, kind_ == Kind::kPacked ? packing_of(**opened) : Packing::kNone);
  std::unique_ptr<io::File> text = unpacked(*std::move(opened), packing, input.path, reading_);
  if (!counts_lines_) text = record_view(std::move(text), input.records);
  if (!counts_lines_ && multiline_)
    text = joined_file(std::move(text), multiline_.get(), packing == Packing::kNone ? input.at_start.size : kUnknown);
  if (open_.size() == most_open_) open_.erase(open_.begin());
  open_.push_back({file, packing, std::move(text)});
  return unchanged(file);
}

StatusOr<uint64_t> SplitReader::size(uint32_t file) {
  RS_RETURN_IF_ERROR(open(file));
  return is_packed() ? kUnknown : (*files_)[file].at_start.size;
}

Status SplitReader::shorter(uint32_t file) const {
  return make_error(ErrorId::kInputChanged, absl::StrCat(name(file), " was truncated while it was being read"));
}

// Reads up to `most` bytes at `offset` into the buffer behind its first `at` bytes.
StatusOr<size_t> SplitReader::fill(uint64_t offset, size_t at, size_t most) {
  if (buffer_.size() < at + most + 1) buffer_.resize(at + most + 1);  // room for a '\n' that is missing
  size_t got = 0;
  while (got < most) {
    StatusOr<io::ReadResult> read = open_.back().text->read(offset + got, {buffer_.data() + at + got, most - got});
    if (!read.ok()) return read.status();
    if (read->kind != io::ReadResult::Kind::kData) break;
    got += read->size;
  }
  return got;
}

// Returns nothing unless the open file has all these bytes in one piece, and they need no line feed at their end.
std::string_view SplitReader::resident(uint64_t offset, size_t bytes, bool is_last) const {
  const auto* const file = dynamic_cast<const ResidentFile*>(open_.back().text.get());
  const std::string_view text = file != nullptr ? file->bytes_at(offset).substr(0, bytes) : std::string_view();
  return text.size() == bytes && (!is_last || text.ends_with('\n')) ? text : std::string_view();
}

Status SplitReader::read(const Split& split, const std::function<Status(std::string_view lines)>& lines) {
  RS_RETURN_IF_ERROR(open(split.file));
  // Of a compressed file all splits end with a line, or where a '\n' was missing.
  const bool packed = is_packed();
  const uint64_t limit = packed ? split.end : std::max((*files_)[split.file].at_start.size, split.end);
  bool skipping = split.begin > 0;                    // up to the end of the line that an earlier split has
  uint64_t start = split.begin - (skipping ? 1 : 0);  // file offset of the text
  size_t held = 0, buffered = 0;  // The bytes from `start` on that have been seen, and those of them in the buffer.
  while (true) {
    const size_t wanted = std::min<uint64_t>(held + kReadBytes, limit - start);
    std::string_view text = resident(start, wanted, start + wanted == limit);
    const bool is_copied = text.empty();
    if (is_copied) {
      RS_ASSIGN_OR_RETURN(got, fill(start + buffered, buffered, wanted - buffered));
      buffered += got;
      const bool unended = packed && start + buffered + 1 == limit;
      if (buffered < wanted && !unended) return shorter(split.file);
      const bool at_limit = start + buffered == limit || unended;
      if (at_limit && buffered > 0 && buffer_[buffered - 1] != '\n') buffer_[buffered++] = '\n';
      text = {buffer_.data(), buffered};
    }
    held = text.size();
    size_t begin = 0;
    if (skipping) {
      begin = line_end(text, 0);
      skipping = begin == text.size() && !(begin > 0 && text.back() == '\n');
      if (start + begin >= split.end) return Ok();  // no line starts in this split
    }
    bool last = start + held >= split.end;
    // The line that holds byte end-1 is the last one that starts in this split.
    size_t end =
        last ? line_end(text, std::max<uint64_t>(split.end - 1, start) - start) : line_begin(text, text.size());
    bool whole = !last || text[end - 1] == '\n';
    if (!whole) end = std::max(begin, line_begin(text, end));
    if (line_end(text, begin) - begin > max_line_bytes_ + 1) return too_long(split.file, start + begin);
    if (end > begin && !skipping) {
      const std::string_view block = text.substr(begin, end - begin);
      block_offset_ = start + begin;
      RS_RETURN_IF_ERROR(lines(block));
    }
    if (last && whole) return Ok();
    size_t keep_from = skipping ? text.size() : std::max(begin, end);
    held -= keep_from;
    start += keep_from;
    buffered = is_copied ? held : 0;
    if (is_copied) std::memmove(buffer_.data(), buffer_.data() + keep_from, held);
  }
}

StatusOr<std::string_view> SplitReader::block(uint32_t file, uint64_t offset, uint64_t limit, bool at_end) {
  RS_RETURN_IF_ERROR(open(file));
  size_t most = std::min<uint64_t>(kReadBytes, limit - offset);
  while (true) {
    StatusOr<size_t> got = fill(offset, 0, most);
    if (!got.ok()) return got.status();
    std::string_view text(buffer_.data(), *got);
    size_t end = text.empty() || text.back() == '\n' ? text.size() : line_begin(text, text.size());
    const bool ended = is_packed() && *got < most;
    if (at_end && *got < most && !ended) return shorter(file);
    bool all = offset + *got >= limit || ended;
    if (line_end(text, 0) > max_line_bytes_ + (end > 0)) return too_long(file, offset);
    if (end == 0 && all && at_end && *got > 0) {
      buffer_[*got] = '\n';
      return std::string_view(buffer_.data(), *got + 1);
    }
    if (end > 0 || all || *got < most) return text.substr(0, end);
    most = std::min<uint64_t>(most * 2, limit - offset);
  }
}

Status SplitReader::unchanged(uint32_t file) {
  const InputFile& input = (*files_)[file];
  StatusOr<io::FileStat> now = directory_->stat(input.path);
  const char* why = nullptr;
  if (!now.ok()) {
    if (now.status().code() != absl::StatusCode::kNotFound) return now.status();  // not seen is not gone
    why = "was removed";
  } else if (now->inode != input.at_start.inode) {
    why = "was replaced by another file";
  } else if (now->size < input.at_start.size) {
    why = "was truncated";
  } else if (now->size == input.at_start.size && now->mtime_ns != input.at_start.mtime_ns) {
    why = "was modified";
  }
  if (!why) return Ok();
  const bool sampled = input.head_bytes > 0 && input.head_bytes < input.at_start.size;  // See input_digest.h.
  const int64_t time_ns = input.at_start.mtime_ns;
  if (!sampled || !now.ok() || now->size != input.at_start.size || now->mtime_ns == time_ns) return changed(input, why);
  return make_error(
      ErrorId::kInputChanged,
      absl::StrCat(input.path, " ", why, " after the job started, and the state holds only samples of it"),
      {{"next", absl::StrCat("if it is an identical copy, restore its modification time: touch -d @", time_ns / kSecond,
                             ".", absl::Dec(time_ns % kSecond, absl::kZeroPad9), " ", quote_word(input.path),
                             "; otherwise start over with --fresh")}});
}

std::string SplitReader::place(uint32_t file, uint64_t offset) {
  uint64_t line = 1;
  counts_lines_ = true;
  open_.clear();
  if (!open(file).ok()) return absl::StrCat(name(file), ", byte ", offset);
  for (uint64_t at = 0; at < offset;) {
    StatusOr<size_t> got = fill(at, 0, std::min<uint64_t>(kReadBytes, offset - at));
    if (!got.ok() || *got == 0) break;
    line += count_newlines({buffer_.data(), *got});
    at += *got;
  }
  return absl::StrCat(name(file), ":", line);
}

Status SplitReader::too_long(uint32_t file, uint64_t offset) {
  return (multiline_ ? record_too_long : line_too_long)(place(file, offset), max_line_bytes_);
}
}  // namespace rs
