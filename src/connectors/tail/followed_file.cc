#include "connectors/tail/followed_file.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"
#include "connectors/file/split_reader.h"
#include "connectors/tail/content.h"
#include "connectors/tail/edits.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr size_t kGapBytes = 512;  // Fewer NULs in a row are a part of their line.

// Where a run of NULs begins that is long, or ends the file.
size_t find_gap(std::string_view bytes, bool ends_file) {
  for (size_t begin = bytes.find('\0'); begin != bytes.npos;) {
    const size_t end = std::min(bytes.substr(0, begin + kGapBytes).find_first_not_of('\0', begin), bytes.size());
    if (end - begin >= kGapBytes || (ends_file && end == bytes.size())) return begin;
    begin = bytes.find('\0', end);
  }
  return bytes.npos;
}
}  // namespace

Status FollowedFile::attach(FoundFile found, int64_t now_ns) {
  RS_CHECK(found.text != nullptr, "the file was opened");
  text_ = std::move(found.text);
  packed_ = found.packed;
  copy_ = packed_ || (found.name && !is_blank() && found.stat.inode != mark.inode);
  wanted = suspect_ = false;
  padded_size_.reset();
  mark.path = found.path;
  mark.inode = found.stat.inode;
  if (is_blank()) {
    RS_RETURN_IF_ERROR(find_text());
  } else if (found.name && !packed_) {  // A copy lacks what was written between copy and truncation.
    if (found.stat.size < mark.read) {
      mark.size -= mark.read - found.stat.size;
      mark.read = found.stat.size;
      mark.anchor_bytes = 0;
    }
    RS_ASSIGN_OR_RETURN(head, read_range(*text_, mark.start, kHeadBytes));
    if (!head.empty() && head[0] != '\0') mark.head_bytes = 0;
    extend_head(head, &mark);
  }
  RS_RETURN_IF_ERROR(is_intact().status());
  return take_stat(found.stat, now_ns);
}

Status FollowedFile::find_text() {
  RS_CHECK(is_blank(), "the start of a text stays");
  RS_ASSIGN_OR_RETURN(start, skip_nuls(*text_, 0));
  if (!start) return Ok();
  RS_ASSIGN_OR_RETURN(head, read_range(*text_, *start, kHeadBytes));
  mark.start = mark.read = mark.size = *start;
  extend_head(head, &mark);
  head_ = std::move(head);
  return Ok();
}

Status FollowedFile::take_stat(const io::FileStat& stat, int64_t now_ns) {
  stat_ = stat;
  mark.mtime_ns = stat.mtime_ns;
  changed_ns = now_ns;
  at_end_ = padded_ = false;
  if (packed_ || stat.size == 0) return Ok();
  RS_ASSIGN_OR_RETURN(last, read_range(*text_, stat.size - 1, 1));
  padded_ = last.starts_with('\0');
  if (!padded_ && !is_blank()) mark.size = std::max(mark.size, stat.size);
  return Ok();
}

StatusOr<bool> FollowedFile::is_intact() {
  RS_CHECK(text_ != nullptr, "the file is open");
  if (packed_ || is_blank()) return true;
  std::string head;
  RS_ASSIGN_OR_RETURN(likeness, compare_with_mark(*text_, mark, &head));
  suspect_ = likeness != Likeness::kSame;
  if (suspect_) return false;
  extend_head(head, &mark);
  head_ = std::move(head);
  return true;
}

StatusOr<FollowedFile::Change> FollowedFile::refresh(int64_t now_ns) {
  if (!text_ || packed_) return Change::kNone;
  RS_ASSIGN_OR_RETURN(stat, text_->stat());
  const bool written = stat.size != stat_.size || stat.mtime_ns != stat_.mtime_ns;
  if (!written && !padded_ && !suspect_) return Change::kNone;
  RS_ASSIGN_OR_RETURN(intact, is_intact());
  if (!intact) return Change::kOverwritten;
  if (!written) {
    RS_ASSIGN_OR_RETURN(next, read_range(*text_, mark.size, 1));
    if (next.empty() || next[0] == '\0') return Change::kNone;
  }
  if (is_blank()) RS_RETURN_IF_ERROR(find_text());
  RS_RETURN_IF_ERROR(take_stat(stat, now_ns));
  return Change::kWritten;
}

// A log that is filled from the front has no text behind its NULs. They are scanned once for each size of the file.
StatusOr<std::optional<uint64_t>> FollowedFile::text_behind_gap(uint64_t gap) {
  if (padded_ && padded_size_ == stat_.size) return std::nullopt;
  RS_ASSIGN_OR_RETURN(next, skip_nuls(*text_, gap));
  if (!next) padded_size_ = stat_.size;
  return next;
}

StatusOr<std::string_view> FollowedFile::checked(std::string_view lines, bool unfinished) {
  unfinished_ = unfinished;
  if (!packed_ && lines.find('\0') != lines.npos) {  // A writer may have overtaken the read.
    RS_ASSIGN_OR_RETURN(again, read_range(*text_, mark.read, lines.size() - unfinished));
    if (!lines.starts_with(again)) return std::string_view();
  }
  RS_ASSIGN_OR_RETURN(intact, is_intact());
  return intact ? lines : std::string_view();
}

// Bytes that were written after the last look show that the file is no longer quiet.
size_t FollowedFile::complete_bytes(std::string_view text, bool is_all, const Wanted& how) const {
  if (how.records == nullptr) return text.rfind('\n') + 1;
  const bool was_seen = packed_ || mark.read + text.size() <= stat_.size;
  return how.records->complete_bytes(text, is_all && (how.finish || (how.quiet && was_seen)));
}

StatusOr<std::string_view> FollowedFile::peek(Wanted how, std::string* buffer) {
  RS_CHECK(!is_blank(), "only text is read");
  how.finish |= broken(Variant::kTailHalfLine);
  const bool rest_is_due = how.finish || (how.quiet && holds_record_);
  if (!text_ || (at_end_ && !(rest_is_due && mark.size > mark.read))) return std::string_view();
  holds_record_ = how.records != nullptr && !how.quiet;
  at_end_ = false;
  for (size_t most = kReadBytes;;) {
    if (buffer->size() <= most) buffer->resize(most + 1);
    RS_ASSIGN_OR_RETURN(got, read_into(*text_, mark.read, {buffer->data(), most}));
    const size_t gap = find_gap({buffer->data(), got}, got < most);
    const std::string_view text(buffer->data(), std::min(gap, got));
    const size_t whole = complete_bytes(text, text.size() < most, how);
    const bool too_long = std::min(text.find('\n'), text.size()) > how.max_line_bytes ||
                          (whole == 0 && text.size() > how.max_line_bytes + Multiline::kHeadBytes);
    if (whole > 0 && !too_long) return checked(text.substr(0, whole), false);
    if (text.size() == most && !too_long) {
      most *= 2;
      continue;
    }
    const uint64_t end = mark.read + text.size();
    RS_ASSIGN_OR_RETURN(next, gap < got ? text_behind_gap(end) : std::optional<uint64_t>());
    RS_ASSIGN_OR_RETURN(intact, is_intact());
    if (!intact || (next && *next < end + kGapBytes)) return std::string_view();  // It has changed meanwhile.
    if (too_long) return absl::OutOfRangeError("a line is too long");
    mark.size = std::max(mark.size, next.value_or(end));
    if (!text.empty() && (how.finish || next)) {
      if (const size_t ended = complete_bytes(text, true, {.finish = true, .records = how.records}); ended > 0)
        return checked(text.substr(0, ended), false);
      (*buffer)[text.size()] = '\n';
      return checked({buffer->data(), text.size() + 1}, true);
    }
    at_end_ = !next;
    if (at_end_) return std::string_view();
    mark.read = *next;
    mark.anchor_bytes = 0;
  }
}

// Only the last lines are read, except in a table: there the text before a line decides whether it begins a record.
Status FollowedFile::skip_old_lines(const Wanted& how, bool is_table) {
  RS_CHECK(text_ != nullptr && mark.read < mark.skipped, "the file has old lines");
  constexpr uint64_t kLastBytes = 64 << 10, kStepBytes = 8 << 20;
  TailMark next = mark;
  if (!is_table && next.read == next.start && next.skipped - next.read > kLastBytes) {
    RS_ASSIGN_OR_RETURN(unfinished, start_of_line(*text_, next.start, next.skipped));
    RS_ASSIGN_OR_RETURN(near, start_of_line(*text_, next.start, unfinished - std::min(unfinished, kLastBytes)));
    next.read = near;
    RS_RETURN_IF_ERROR(sample_unread_lines(*text_, &next));
  }
  const uint64_t most = std::min(next.skipped - next.read, how.max_line_bytes + kStepBytes);
  RS_ASSIGN_OR_RETURN(text, read_range(*text_, next.read, most));
  const bool is_last = text.size() < most || next.read + most == next.skipped;
  const size_t whole = how.records ? how.records->complete_bytes(text, is_last && !is_table) : text.rfind('\n') + 1;
  if (whole > 0) advance(std::string_view(text).substr(0, whole), &next);
  if (is_last || whole == 0) next.skipped = next.read;
  next.size = std::max(next.size, next.read);
  RS_ASSIGN_OR_RETURN(likeness, compare_with_mark(*text_, next));
  suspect_ = likeness != Likeness::kSame;
  if (!suspect_) mark = std::move(next);
  return Ok();
}

void FollowedFile::consume(std::string_view lines, int64_t now_ns) {
  RS_CHECK(lines.ends_with('\n'), "lines are consumed whole");
  RS_CHECK(!suspect_, "the lines were checked to be of this file");
  advance(lines.substr(0, lines.size() - unfinished_), &mark);
  if (padded_) changed_ns = now_ns;
}

StatusOr<std::string> FollowedFile::read_again(uint64_t begin, uint64_t end) {
  RS_CHECK(begin < end, "a split has bytes");
  if (!text_) return std::string();
  RS_ASSIGN_OR_RETURN(lines, read_range(*text_, begin, end - begin));
  RS_ASSIGN_OR_RETURN(intact, is_intact());
  if (!intact) return files_moved();
  // Earlier versions counted the '\n' that they added to the last line of a compressed file.
  if (lines.size() + packed_ < end - begin) lines.resize(lines.rfind('\n') + 1);
  if (!lines.empty() && lines.back() != '\n') lines += '\n';
  return std::move(lines);
}

StatusOr<uint64_t> FollowedFile::line_number(uint64_t offset) {
  if (!text_) return absl::NotFoundError("the file no longer exists");
  uint64_t line = 1;
  for (uint64_t at = mark.start; at < offset; at += kReadBytes) {
    RS_ASSIGN_OR_RETURN(bytes, read_range(*text_, at, std::min<uint64_t>(kReadBytes, offset - at)));
    line += count_newlines(bytes);
  }
  return line;
}
}  // namespace rs
