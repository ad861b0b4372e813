#include "connectors/ordered_lines.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "engine/source/source.h"
#include "format/text/scan.h"
#include "format/text/utf8_bytes.h"

namespace rs {
OrderedLines::OrderedLines(std::unique_ptr<io::File> file, std::string name, uint64_t offset, LineRules rules)
    : name_(std::move(name)),
      rules_(std::move(rules)),
      text_(as_text(std::move(file), name_, "FILE", nullptr, rules_.table ? rules_.table->reading : "")),
      offset_(offset) {
  if (rules_.table && rules_.table->reading.empty())
    text_ = table_view(std::move(text_), *rules_.table, name_);
  else if (rules_.csv)
    scanner_.emplace(*rules_.csv);
}

// Returns false if the task has to wait.
StatusOr<bool> OrderedLines::fill(size_t wanted) {
  RS_CHECK(taken_ == 0, "the consumed bytes have been removed");
  constexpr size_t kFirstBytes = 16u << 10;  // The buffer grows by doubling, since most objects are small.
  while (held_ < wanted && !ended_) {
    if (held_ == buffer_.size()) buffer_.resize(std::min(wanted, std::max(kFirstBytes, 2 * held_)));
    const size_t room = std::min(wanted, buffer_.size()) - held_;
    RS_ASSIGN_OR_RETURN(got, text_->read(offset_ + held_, {buffer_.data() + held_, room}));
    if (got.kind == io::ReadResult::Kind::kWait) return false;
    const std::span<char> piece(buffer_.data() + held_, got.size);
    const bool has_mark = offset_ + held_ == 0 && std::string_view(piece.data(), got.size).starts_with(kByteOrderMark);
    if (scanner_) scanner_->rewrite(piece.subspan(has_mark ? kByteOrderMark.size() : 0));
    held_ += got.size;
    ended_ = got.kind == io::ReadResult::Kind::kEof;
    if (ended_ && held_ > 0 && buffer_[held_ - 1] != '\n') buffer_[held_++] = '\n';
  }
  return true;
}

// Before the end of the text, a block never takes the last byte of the buffer. The end is therefore known before the
// last line is passed on, and a restart after that line does not need the object.
StatusOr<std::optional<std::string_view>> OrderedLines::peek() {
  if (taken_ < whole_) return std::string_view(buffer_).substr(taken_, whole_ - taken_);
  RS_CHECK(whole_ <= held_ && held_ <= buffer_.size(), "the whole lines lie in the buffer");
  std::memmove(buffer_.data(), buffer_.data() + taken_, held_ - taken_);
  held_ -= taken_;
  taken_ = whole_ = 0;
  for (size_t wanted = kReadBytes; whole_ == 0 && !at_end(); wanted *= 2) {
    RS_ASSIGN_OR_RETURN(filled, fill(wanted));
    if (!filled) return std::nullopt;
    const std::string_view text(buffer_.data(), ended_ ? held_ : held_ - 1);
    whole_ = rules_.records != nullptr ? rules_.records->complete_bytes(text, ended_) : line_begin(text, text.size());
    if (whole_ == 0 && held_ > rules_.max_line_bytes + Multiline::kHeadBytes) return too_long(0);
  }
  if (rules_.records != nullptr) rules_.records->join({buffer_.data(), whole_}, true);
  const std::string_view lines(buffer_.data(), whole_);
  RS_CHECK(lines.empty() ? at_end() : lines.ends_with('\n'), "only the end of the text has no whole line");
  for (size_t at = 0; whole_ - at > rules_.max_line_bytes + 1;) {
    const size_t next = line_begin(lines, at + rules_.max_line_bytes + 1);
    if (next == at) return too_long(at);
    at = next;
  }
  return lines;
}

Status OrderedLines::too_long(size_t at) const {
  const std::string place = absl::StrCat(name_, ", byte ", offset_ + at);
  if (rules_.csv)
    return make_error(ErrorId::kLineTooLong,
                      absl::StrCat("a row is longer than ", rules_.max_line_bytes, " bytes, or has an unclosed quote"),
                      {{"where", place}, {"next", "if no cell spans lines, add read=lines after the source"}});
  return (rules_.records != nullptr ? record_too_long : line_too_long)(place, rules_.max_line_bytes);
}

void OrderedLines::consume(size_t bytes) {
  RS_CHECK(taken_ + bytes <= whole_, "only whole lines are consumed");
  taken_ += bytes;
  offset_ += bytes;
}
}  // namespace rs
