#include "engine/live_input.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/chunk.h"
#include "engine/tail/tail.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr uint64_t kWindowBytes = uint64_t{1} << 20;
constexpr int64_t kNapNs = 1'000'000, kLongNapNs = 4'000'000, kIdleNs = 1'000'000'000;

// The first `lines` lines of text, or all of it.
std::string_view first_lines(std::string_view text, uint64_t lines) {
  if (lines == UINT64_MAX) return text;
  size_t end = 0;
  for (; lines > 0 && end < text.size(); --lines) end = line_end(text, end);
  return text.substr(0, end);
}
}  // namespace

SplitReader::Kind reader_kind(SourcePolicy::Input input) {
  return input == SourcePolicy::Input::kPacked ? SplitReader::Kind::kPacked : SplitReader::Kind::kWhole;
}

LiveInput::LiveInput(const Graph& graph, io::Directory* directory, io::File* stream, Tail* tail, Inputs* inputs)
    : graph_(graph),
      stream_(stream),
      tail_(tail),
      inputs_(inputs),
      reader_(&graph.files, directory, reader_kind(graph.policy.input), graph.read_line_bytes) {
  RS_CHECK((graph.policy.input == SourcePolicy::Input::kTail) == (tail != nullptr),
           "a tail has files that come and go");
}

// The end of a dealt split is nominal: the line that holds its last byte belongs to it.
Status LiveInput::seek_behind(const Split& split) {
  if (graph_.policy.input == SourcePolicy::Input::kStream) return Ok();  // it comes again from its start
  if (tail_) return Ok();                                                // It has restored its own positions.
  file_ = split.file;
  offset_ = split.end;
  if (inputs_) return Ok();  // there a rate is for good, and every recorded piece ends with a line
  const uint64_t limit = graph_.files[file_].at_start.size;
  if (graph_.policy.input != SourcePolicy::Input::kFiles || offset_ == 0 || offset_ >= limit) return Ok();
  StatusOr<std::string_view> tail = reader_.block(file_, offset_ - 1, limit, true);
  if (!tail.ok()) return tail.status();
  offset_ += line_end(*tail, 0) - 1;
  return Ok();
}

// A deadline clock: after t seconds exactly floor(t * rate) tuples were let through, however late each step comes.
uint64_t LiveInput::allowed(int64_t now_ns) {
  if (started_ns_ < 0) started_ns_ = now_ns;
  if (graph_.policy.rate <= 0) return UINT64_MAX;
  double due = std::floor(static_cast<double>(now_ns - started_ns_) * 1e-9 * graph_.policy.rate);
  return static_cast<uint64_t>(due) - std::min(taken_, static_cast<uint64_t>(due));
}

LiveInput::Piece LiveInput::wait(int64_t now_ns, int64_t wake_ns) {
  waits_ = true;
  if (waiting_since_ns_ < 0) waiting_since_ns_ = now_ns;
  if (wake_ns == 0) wake_ns = now_ns + (now_ns - waiting_since_ns_ > kIdleNs ? kLongNapNs : kNapNs);
  return {.kind = Piece::Kind::kWait, .wake_ns = wake_ns};
}

StatusOr<LiveInput::Piece> LiveInput::next(int64_t now_ns, uint64_t up_to) {
  bool again = up_to != UINT64_MAX;  // what was let through before
  uint64_t most = again ? UINT64_MAX : allowed(now_ns);
  if (most == 0) {
    double next = static_cast<double>(taken_ + 1) / graph_.policy.rate * 1e9;
    return wait(now_ns, std::max(started_ns_ + static_cast<int64_t>(std::ceil(next)), now_ns + kNapNs / 2));
  }
  bool stream = graph_.policy.input == SourcePolicy::Input::kStream;
  StatusOr<std::string_view> text = stream ? read_stream() : tail_ ? tail_->peek() : read_file();
  if (!text.ok()) return text.status();
  if (text->empty()) {
    if (ended_) return Piece{.kind = Piece::Kind::kEnd};
    return wait(now_ns, 0);
  }
  waiting_since_ns_ = -1;
  std::string_view lines = first_lines(text->substr(0, std::min<uint64_t>(text->size(), up_to - offset_)), most);
  waits_ = graph_.policy.rate > 0;
  if (graph_.policy.rate > 0 && !again) taken_ += count_newlines(lines);
  if (tail_) {
    const Split split = tail_->consume(lines);
    return Piece{Piece::Kind::kLines, lines, split.file, split.begin, split.end};
  }
  Piece piece{.kind = Piece::Kind::kLines, .lines = lines, .file = file_, .begin = offset_};
  const uint64_t bytes = std::min<uint64_t>(lines.size(), size_ - offset_);  // without a '\n' that was missing
  offset_ += bytes;
  handed_out_ += lines.size();
  RS_CHECK(bytes > 0, "a piece has bytes");
  piece.end = offset_;
  return piece;
}

StatusOr<std::string_view> LiveInput::read_stream() {
  RS_CHECK(handed_out_ <= whole_ && whole_ <= held_, "only whole lines were handed out");
  held_ -= handed_out_;
  whole_ -= handed_out_;
  if (handed_out_ > 0) std::memmove(buffer_.data(), buffer_.data() + handed_out_, held_);
  handed_out_ = 0;
  while (!ended_ && whole_ < kReadBytes / 2 && held_ - whole_ <= graph_.read_line_bytes) {
    if (buffer_.size() < held_ + kReadBytes + 1) buffer_.resize(held_ + kReadBytes + 1);  // and a '\n' that is missing
    StatusOr<io::ReadResult> got = stream_->read(offset_ + held_, {buffer_.data() + held_, kReadBytes});
    if (!got.ok()) return got.status();
    if (got->kind == io::ReadResult::Kind::kWait) break;
    const bool first = offset_ == 0 && held_ == 0;
    const std::string_view more(buffer_.data() + held_, got->size);  // nothing is searched twice
    const size_t lines = line_begin(more, more.size());
    if (lines > 0 && held_ + line_end(more, 0) - whole_ <= graph_.read_line_bytes + 1) whole_ = held_ + lines;
    held_ += got->size;
    const Packing packing = first ? packing_of({buffer_.data(), held_}) : Packing::kNone;
    if (packing != Packing::kNone && packing != Packing::kUtf16)
      return make_error(ErrorId::kInputKind, graph_.stream + " is compressed or binary, and a job passes lines of text",
                        {{"next", "let the shell run that program behind the job: rainstorm run '...' | gzip"}});
    if (got->kind == io::ReadResult::Kind::kEof) {
      if (held_ - whole_ > graph_.read_line_bytes) break;
      ended_ = true;
      if (held_ > whole_) buffer_[held_++] = '\n';
      whole_ = held_;
    }
  }
  if (whole_ == 0 && held_ > graph_.read_line_bytes && !ended_)  // else what stands before it comes first
    return line_too_long(absl::StrCat(graph_.stream, ", byte ", offset_), graph_.read_line_bytes);
  return std::string_view(buffer_.data(), whole_);
}

// By windows, of which the next one is asked for before it is needed.
bool LiveInput::at_hand() {
  if (!inputs_) return true;
  const uint64_t begin = offset_ - offset_ % kWindowBytes;
  if (begin > 0) inputs_->release(file_, begin - kWindowBytes, begin);
  const bool ready = inputs_->ready(file_, begin, std::min(begin + kWindowBytes, size_));
  if (begin + kWindowBytes < size_)
    inputs_->ready(file_, begin + kWindowBytes, std::min(begin + 2 * kWindowBytes, size_));
  return ready;
}

StatusOr<std::string_view> LiveInput::read_file() {
  for (; file_ < graph_.files.size(); ++file_, offset_ = 0) {
    const StatusOr<uint64_t> size = reader_.size(file_);
    if (!size.ok()) return size.status();
    size_ = *size;
    if (offset_ >= size_) continue;
    if (!at_hand()) return std::string_view();
    StatusOr<std::string_view> text = reader_.block(file_, offset_, size_, true);
    if (!text.ok() || !text->empty()) return text;
    RS_CHECK(size_ == SplitReader::kUnknown, "only where a compressed file ends is not known before");
  }
  ended_ = true;
  return std::string_view();
}
}  // namespace rs
