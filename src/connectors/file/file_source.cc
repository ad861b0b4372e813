#include "connectors/file/file_source.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr std::string_view kPositionMark = "FSP1";

SplitReader reader_of(const Graph& graph, io::Directory* directory) {
  const auto kind = graph.source.packed ? SplitReader::Kind::kPacked : SplitReader::Kind::kWhole;
  return {&graph.files, directory, kind, graph.read_line_bytes, graph.source.multiline};
}
}  // namespace

FileSource::FileSource(const Graph& graph, io::Directory* directory)
    : graph_(graph),
      dealer_(&graph.files),
      reader_(reader_of(graph, directory)),
      ordered_(reader_of(graph, directory)) {}

Status FileSource::restore(std::span<const LoggedSource> records) {
  std::optional<Split> last;
  for (const LoggedSource& logged : records)
    for (const SourceShare& share : logged.record.shares)
      for (const Split& split : share.splits)
        if (!last || split.number > last->number) last = split;
  if (!last && !records.empty() && records.back().record.position.starts_with(kPositionMark)) {
    ByteReader in(std::string_view(records.back().record.position).substr(kPositionMark.size()));
    last = decode_split(&in);
  }
  if (!last) return Ok();
  last_ = *last;
  dealer_.seek_behind(*last);
  file_ = last->file;
  offset_ = last->end;
  // An earlier start without a rate dealt nominal ranges, and the line that holds the last byte of one belongs to it.
  may_be_inside_line_ = !graph_.source.packed;
  return Ok();
}

StatusOr<Offer> FileSource::poll(const Demand& demand) {
  if (traits().sequential) return read_in_order(demand.lines);
  const std::optional<Split> split = dealer_.next(demand.bytes);
  if (!split) return Offer{.kind = Offer::Kind::kEnd};
  last_ = *split;
  return Offer{Offer::Kind::kSplit, split->file, split->begin, split->end, {}, dealer_.done()};
}

// With ticks the log may hold only empty epochs, so each record repeats the last split.
std::string FileSource::position() {
  if (graph_.policy.tick_ns == 0 || last_.end == 0) return "";
  std::string bytes(kPositionMark);
  encode_split(last_, &bytes);
  return bytes;
}

StatusOr<Offer> FileSource::read_in_order(uint64_t lines) {
  for (; file_ < graph_.files.size(); ++file_, offset_ = 0, may_be_inside_line_ = false) {
    RS_ASSIGN_OR_RETURN(size, ordered_.size(file_));
    if (offset_ >= size) continue;
    if (!fetch_ahead(file_, offset_)) return Offer{.kind = Offer::Kind::kRetry};
    if (std::exchange(may_be_inside_line_, false)) {
      RS_ASSIGN_OR_RETURN(rest, ordered_.block(file_, offset_ - 1, size, true));
      offset_ += line_end(rest, 0) - 1;
      return read_in_order(lines);
    }
    RS_ASSIGN_OR_RETURN(block, ordered_.block(file_, offset_, size, true));
    RS_CHECK(!block.empty() || size == SplitReader::kUnknown, "only the end of a compressed file is found by reading");
    if (block.empty()) continue;
    const std::string_view text = first_lines(block, lines);
    const uint64_t begin = offset_;
    offset_ += std::min<uint64_t>(text.size(), size - offset_);  // A newline that was added is not in the file.
    last_ = {0, file_, begin, offset_};
    return Offer{Offer::Kind::kSplit, file_, begin, offset_, text};
  }
  return Offer{.kind = Offer::Kind::kEnd};
}

size_t FileSource::splits_left(size_t most) const {
  SplitDealer ahead = dealer_;
  size_t left = 0;
  while (left < most && ahead.next(graph_.policy.split_bytes)) ++left;
  return left;
}

Status FileSource::read(const Split& split, Purpose, const Lines& lines) {
  return reader_.read(split, [&](std::string_view block) { return lines(reader_.block_offset(), block); });
}

Status FileSource::verify(std::span<const Split> splits) {
  std::set<uint32_t> files;
  for (const Split& split : splits) files.insert(split.file);
  for (const uint32_t file : files) RS_RETURN_IF_ERROR(reader_.unchanged(file));
  return Ok();
}

// Finding the number of a line means reading the file up to it, which is cheap only on a local disk.
std::string FileSource::place(const Split& split, const Fault& fault) {
  return fault.offset && !traits().remote ? reader_.place(split.file, *fault.offset) : Source::place(split, fault);
}
}  // namespace rs
