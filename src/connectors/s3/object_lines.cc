#include "connectors/s3/object_lines.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "engine/source.h"
#include "format/file_view.h"
#include "format/text/scan.h"
#include "format/text/utf8_bytes.h"

namespace rs::s3 {
namespace {
constexpr uint64_t kRangeBytes = uint64_t{2} << 20;  // Of one request.
constexpr size_t kRangesAhead = 6;

// An object as a file whose reads return kWait until their bytes have arrived. Only the first range is requested before
// the first read, so that many objects can wait for their turn.
class ObjectFile final : public FileView {
 public:
  ObjectFile(Client* client, Object object) : FileView(nullptr), client_(client), object_(std::move(object)) {
    request_from(0, 1);
  }
  void await_data(int64_t) override {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= object_.size) return io::ReadResult{};
    while (!ranges_.empty() && ranges_.front().end <= offset) ranges_.pop_front();
    if (!ranges_.empty() && ranges_.front().begin > offset) ranges_.clear();
    request_from(offset, offset == 0 ? 1 : kRangesAhead);  // After the first bytes, the reader may jump ahead.
    Range& range = ranges_.front();
    if (!range.bytes) range.bytes = range.call.take();
    if (!range.bytes) return io::ReadResult{io::ReadResult::Kind::kWait};
    RS_RETURN_IF_ERROR(range.bytes->status());
    RS_CHECK(range.begin <= offset && (*range.bytes)->size() == range.end - range.begin, "the range has the offset");
    return io::ReadResult{io::ReadResult::Kind::kData,
                          (*range.bytes)->copy(to.data(), to.size(), offset - range.begin)};
  }

 private:
  struct Range {
    uint64_t begin = 0, end = 0;
    Call<std::string> call;
    std::optional<StatusOr<std::string>> bytes = {};
  };

  void request_from(uint64_t offset, size_t ranges) {
    if (!ranges_.empty()) offset = ranges_.back().end;
    for (; ranges_.size() < ranges && offset < object_.size; offset = ranges_.back().end) {
      const uint64_t length = std::min(kRangeBytes, object_.size - offset);
      const auto get = [object = object_, offset, length](Bucket& bucket) {
        return bucket.read(object, offset, length);
      };
      ranges_.push_back({offset, offset + length, Call<std::string>(client_, get)});
    }
  }

  Client* const client_;
  const Object object_;
  std::deque<Range> ranges_;  // Adjacent ones.
};
}  // namespace

ObjectLines::ObjectLines(Client* client, const Object& object, uint64_t offset, LineRules rules)
    : name_(object_url(client->url(), object.key)),
      rules_(rules),
      text_(as_text(std::make_unique<ObjectFile>(client, object), name_)),
      offset_(offset) {
  if (rules_.csv) scanner_.emplace(*rules_.csv);
}

// Returns false if the task has to wait.
StatusOr<bool> ObjectLines::fill(size_t wanted) {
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
StatusOr<std::optional<std::string_view>> ObjectLines::peek() {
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

Status ObjectLines::too_long(size_t at) const {
  const std::string place = absl::StrCat(name_, ", byte ", offset_ + at);
  if (scanner_)
    return make_error(ErrorId::kLineTooLong,
                      absl::StrCat("a row is longer than ", rules_.max_line_bytes, " bytes, or has an unclosed quote"),
                      {{"where", place}, {"next", "if no cell spans lines, add read=lines after the source"}});
  return (rules_.records != nullptr ? record_too_long : line_too_long)(place, rules_.max_line_bytes);
}

void ObjectLines::consume(size_t bytes) {
  RS_CHECK(taken_ + bytes <= whole_, "only whole lines are consumed");
  taken_ += bytes;
  offset_ += bytes;
}
}  // namespace rs::s3
