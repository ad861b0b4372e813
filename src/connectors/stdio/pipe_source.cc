#include "connectors/stdio/pipe_source.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "base/variants.h"
#include "format/packing.h"
#include "format/text/scan.h"

namespace rs {
namespace {
std::string checksum_field(uint32_t crc) {
  std::string bytes;
  put_fixed(&bytes, crc);
  bytes.push_back(0);
  return bytes;
}
}  // namespace

PipeSource::PipeSource(const SourceContext& context)
    : graph_(context.graph),
      multiline_(Multiline::of(graph_.source.multiline)),
      joined_(multiline_ ? joined_pipe(context.stream, multiline_.get(), graph_.source.resent ? nullptr : context.clock)
                         : nullptr),
      pipe_(joined_ ? joined_.get() : context.stream),
      resent_(context.resent),
      clock_(*context.clock) {}

// A pipe does not tell where its backlog ends. That is taken to be where its lines begin to trickle.
bool PipeSource::is_filled() {
  constexpr uint64_t kTrickleBytes = 64u << 10;
  if (offset_ == 0 || (measured_offset_ > 0 && clock_.now_ns() < measured_ns_ + kSecond)) return false;
  measured_ns_ = clock_.now_ns();
  const uint64_t before = std::exchange(measured_offset_, offset_);
  return before > 0 && offset_ - before < kTrickleBytes && last_offer_ == Offer::Kind::kRetry;
}

Status PipeSource::restore(std::span<const LoggedSource> records) {
  for (const LoggedSource& logged : records) {
    const std::vector<Split>& splits = logged.record.shares[0].splits;
    wanted_.insert(wanted_.end(), splits.begin(), splits.end());
    recorded_position_ = logged.record.position;
  }
  if (!wanted_.empty()) recorded_end_ = wanted_.back().end;
  if (recorded_position_.size() > kMinPositionBytes) {
    ByteReader in(std::string_view(recorded_position_).substr(kMinPositionBytes));
    recorded_end_ = in.varint();
    recorded_position_.resize(kMinPositionBytes);
  }
  return Ok();
}

StatusOr<Offer> PipeSource::poll(const Demand& demand) {
  RS_ASSIGN_OR_RETURN(offer, take(demand.lines, UINT64_MAX));
  last_offer_ = offer.kind;
  return offer;
}

void PipeSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (last_offer_ == Offer::Kind::kEnd) return;
  each({.state = last_offer_ == Offer::Kind::kRetry ? PartitionState::kCaughtUp : PartitionState::kBehind,
        .name = graph_.stream});
}

// The checksum, and a zero byte (docs/internals/formats/task-log.md). With ticks the log may hold no split, so the
// offset follows.
std::string PipeSource::position() {
  std::string bytes = checksum_field(crc_);
  if (graph_.policy.tick_ns == 0) return crc_ == 0 ? "" : bytes;
  put_varint(&bytes, offset_);
  return bytes;
}

void PipeSource::acknowledge(const Split& split) {
  while (!wanted_.empty() && wanted_.front().number <= split.number) wanted_.pop_front();
  texts_.erase(texts_.begin(), texts_.upper_bound(split.number));
}

StatusOr<Offer::Kind> PipeSource::skip_recorded() {
  if (offset_ >= recorded_end_) return Offer::Kind::kEnd;
  const bool keeps = !wanted_.empty() && wanted_.front().begin <= offset_;
  const uint64_t up_to = wanted_.empty() ? recorded_end_ : keeps ? wanted_.front().end : wanted_.front().begin;
  RS_ASSIGN_OR_RETURN(offer, take(UINT64_MAX, up_to));
  if (offer.kind == Offer::Kind::kRetry) return offer.kind;
  if (offer.kind == Offer::Kind::kSplit) {
    if (keeps) texts_[wanted_.front().number].append(offer.lines);
    if (keeps && offset_ == up_to) wanted_.pop_front();
    resent_(offer.lines);
    if (offset_ < recorded_end_) return offer.kind;
  }
  const bool same = checksum_field(crc_) == (recorded_position_.empty() ? checksum_field(0) : recorded_position_);
  if (offset_ == recorded_end_ && (same || broken(Variant::kStreamNotCompared))) return Offer::Kind::kSplit;
  return make_error(ErrorId::kInputChanged, "standard input differs from the bytes that are already committed",
                    {{"next", "send the same bytes from the beginning, or start over with --fresh"}});
}

// Takes at most so many lines, and no byte at or after `up_to`.
StatusOr<Offer> PipeSource::take(uint64_t lines, uint64_t up_to) {
  RS_ASSIGN_OR_RETURN(whole, fill());
  if (whole.empty()) return Offer{.kind = ended_ ? Offer::Kind::kEnd : Offer::Kind::kRetry};
  const std::string_view text = first_lines(whole.substr(0, std::min<uint64_t>(whole.size(), up_to - offset_)), lines);
  RS_CHECK(!text.empty(), "a split has bytes");
  handed_out_ = text.size();
  offset_ += text.size();
  crc_ = crc32c(text, crc_);
  return Offer{Offer::Kind::kSplit, 0, offset_ - text.size(), offset_, text};
}

// Returns the whole lines that have arrived and were not handed out.
StatusOr<std::string_view> PipeSource::fill() {
  RS_CHECK(handed_out_ <= whole_ && whole_ <= held_, "only whole lines were handed out");
  held_ -= handed_out_;
  whole_ -= handed_out_;
  if (handed_out_ > 0) std::memmove(buffer_.data(), buffer_.data() + handed_out_, held_);
  handed_out_ = 0;
  while (!ended_ && whole_ < kReadBytes / 2 && held_ - whole_ <= graph_.read_line_bytes) {
    if (buffer_.size() < held_ + kReadBytes + 1) buffer_.resize(held_ + kReadBytes + 1);  // and a '\n' that is missing
    StatusOr<io::ReadResult> got = pipe_->read(offset_ + held_, {buffer_.data() + held_, kReadBytes});
    if (!got.ok()) return got.status();
    if (got->kind == io::ReadResult::Kind::kWait) break;
    const bool first = offset_ == 0 && held_ == 0;
    const std::string_view more(buffer_.data() + held_, got->size);  // nothing is searched twice
    const size_t lines = line_begin(more, more.size());
    if (lines > 0 && held_ + line_end(more, 0) - whole_ <= graph_.read_line_bytes + 1) whole_ = held_ + lines;
    held_ += got->size;
    const Packing packing = first ? packing_of({buffer_.data(), held_}) : Packing::kNone;
    if (packing != Packing::kNone && packing != Packing::kUtf16)
      return make_error(ErrorId::kInputKind,
                        graph_.stream + " is compressed or binary, but a job processes lines of text",
                        {{"next", "run that program after the job, in the shell: rainstorm run '...' | gzip"}});
    if (got->kind == io::ReadResult::Kind::kEof) {
      if (held_ - whole_ > graph_.read_line_bytes) break;
      ended_ = true;
      if (held_ > whole_) buffer_[held_++] = '\n';
      whole_ = held_;
    }
  }
  if (whole_ == 0 && held_ > graph_.read_line_bytes && !ended_)  // else what stands before it comes first
    return (multiline_ ? record_too_long : line_too_long)(absl::StrCat(graph_.stream, ", byte ", offset_),
                                                          graph_.read_line_bytes);
  return std::string_view(buffer_.data(), whole_);
}

Status PipeSource::read(const Split& split, Purpose, const Lines& lines) {
  const auto text = texts_.find(split.number);
  RS_CHECK(text != texts_.end(), "the receivers of a pipe restart only together with its source");
  return lines(split.begin, text->second);
}

std::string PipeSource::place(const Split& split, const Fault& fault) {
  if (!fault.offset) return absl::StrCat("split ", split.number, " of ", graph_.stream);
  return absl::StrCat(multiline_ ? "record " : "line ", fault.line, " of ", graph_.stream);
}
}  // namespace rs
