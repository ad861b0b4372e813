#include "operators/over/partition.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/whole_lists.h"

namespace rs::over {
namespace {
// The first rows % tiles tiles have one more row than the others.
uint64_t tile_of(uint64_t row, uint64_t rows, uint64_t tiles) {
  const uint64_t small = rows / tiles, in_large_tiles = rows % tiles * (small + 1);
  return 1 + (row < in_large_tiles ? row / (small + 1) : rows % tiles + (row - in_large_tiles) / small);
}
}  // namespace

Partition::Partition(const OverSpec& spec, Scratch* scratch, EarlierRows* earlier)
    : spec_(spec), rows_(scratch, 1 + 3 * spec.calls.size(), earlier), lines_(scratch, 1) {
  frames_.reserve(spec.calls.size());
  for (const WindowCall& call : spec.calls) frames_.emplace_back(spec, call, scratch);
}

void Partition::push(const Record& record, int64_t time, Workspace* work) {
  rows_.push(record, time, &work->text);
  lines_.push(record.line);
}

StatusOr<bool> Partition::next(int64_t horizon, Workspace* work) {
  RS_CHECK(lines_.end() == rows_.size(), "each row has a line");
  const uint64_t row = lines_.first();
  due_.reset();
  if (row == rows_.size()) return false;
  int64_t due = kNoWatermark;
  for (SlidingFrame& frame : frames_) due = std::max(due, frame.move_to(row, &rows_, &work->arena));
  if (due > horizon) {
    due_ = due;
    return false;
  }
  RS_RETURN_IF_ERROR(write_row(work));
  uint64_t needed = row + 1;
  for (const SlidingFrame& frame : frames_) needed = std::min(needed, frame.first_needed_row());
  rows_.drop_before(needed);
  lines_.drop_before(row + 1);
  return true;
}

std::optional<int64_t> Partition::first_waiting_time(Workspace* work) {
  RS_CHECK(spec_.held_time.has_value(), "the rows have their times");
  if (lines_.first() == rows_.size()) return std::nullopt;
  return rows_.value(lines_.first(), spec_.held_time, &work->arena).integer;
}

std::string Partition::last_result(size_t call, Workspace* work) {
  std::string typed;
  const bool has_result = frames_[call].put_result(rows_.size() - 1, &rows_, &work->arena, &typed);
  RS_CHECK(has_result, "picking a value needs no arithmetic");
  return typed;
}

Status Partition::write_row(Workspace* work) {
  const uint64_t row = lines_.first();
  if (const auto group = static_cast<uint64_t>(rows_.group(row)); group != group_) {
    group_ = group;
    first_peer_ = row;
  }
  const std::string_view line = lines_.at(row);
  RS_RETURN_IF_ERROR(lines_.status());
  size_t end = line.size();
  for (uint32_t i = 0; i < spec_.trailing_cells && end != line.npos; ++i) end = line.substr(0, end).rfind('\t');
  if (end == line.npos || end < frames_.size()) return aggregate::malformed_payload();
  work->text.assign(line.substr(0, end - frames_.size()));
  work->arena.clear();
  for (size_t i = 0; i < frames_.size(); ++i) {
    work->text += '\t';
    if (!spec_.calls[i].has_aggregate()) {
      rows::put_typed(ranking(spec_.calls[i], frames_[i]), &work->text);
    } else if (!work->fixed_results.empty() && work->fixed_results[i]) {
      work->text += work->fixed_results[i].value_or("");
    } else if (!frames_[i].put_result(row, &rows_, &work->arena, &work->text)) {
      if (spec_.calls[i].aggregate()->gives(AggregateMethod::Result::kAllValues))
        return stats::cut_list(spec_.calls[i].number, " in the frame of a window function");
      return make_error(ErrorId::kValueType, "the frame of a window function has both durations and plain numbers",
                        {{"next", "convert them to one kind first, for example with epoch(x)"}});
    }
  }
  work->text.append(line.substr(end));
  return status();
}

Status Partition::status() const {
  for (const SlidingFrame& frame : frames_)
    if (frame.aggregate() != nullptr) RS_RETURN_IF_ERROR(frame.aggregate()->status());
  RS_RETURN_IF_ERROR(lines_.status());
  return rows_.status();
}

rows::Value Partition::ranking(const WindowCall& call, const SlidingFrame& frame) const {
  using enum WindowCall::Kind;
  const auto integer = [](uint64_t number) { return rows::Value::of_integer(static_cast<int64_t>(number)); };
  const auto ratio = [](uint64_t part, uint64_t whole) {
    return rows::Value::of_float(whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole));
  };
  if (call.kind == kRowNumber) return integer(lines_.first() + 1);
  if (call.kind == kRank) return integer(first_peer_ + 1);
  if (call.kind == kDenseRank) return integer(group_ + 1);
  if (call.kind == kPercentRank) return ratio(first_peer_, rows_.size() - 1);
  if (call.kind == kCumeDist) return ratio(frame.end(), rows_.size());
  RS_CHECK(call.kind == kNtile, "the other functions aggregate a frame");
  return integer(tile_of(lines_.first(), rows_.size(), static_cast<uint64_t>(call.number)));
}

size_t Partition::bytes() const {
  size_t bytes = sizeof *this + rows_.bytes() + lines_.bytes();
  for (const SlidingFrame& frame : frames_) bytes += frame.bytes();
  return bytes;
}

uint64_t Partition::disk_bytes() const {
  uint64_t bytes = rows_.buffer().disk_bytes() + lines_.disk_bytes();
  for (const SlidingFrame& frame : frames_) bytes += frame.aggregate() != nullptr ? frame.aggregate()->disk_bytes() : 0;
  return bytes;
}

Status Partition::spill() {
  rows_.buffer().spill();
  lines_.spill();
  for (const SlidingFrame& frame : frames_)
    if (frame.aggregate() != nullptr) frame.aggregate()->spill();
  return status();
}

Partition::WrittenRows Partition::written_rows() {
  constexpr uint64_t kFewRows = 8;  // They are cheaper to write than to find again.
  if (!rows_.can_omit_rows()) return {rows_.buffer().first(), {}};
  WrittenRows written{lines_.first(), {}};
  for (const SlidingFrame& frame : frames_) {
    const std::optional<std::array<uint64_t, 2>> places = frame.places(rows_);
    if (!places) {
      written.first = std::min(written.first, frame.first_needed_row());
      continue;
    }
    for (const uint64_t row : *places) {
      if (row + kFewRows < lines_.first() && !rows_.order_of(row).empty())
        written.places.push_back(row);
      else
        written.first = std::min(written.first, row);
    }
  }
  std::erase_if(written.places, [&written](uint64_t row) { return row >= written.first; });
  std::ranges::sort(written.places);
  written.places.erase(std::ranges::unique(written.places).begin(), written.places.end());
  return written;
}

Status Partition::write(PieceWriter* out) {
  const WrittenRows written = written_rows();
  put_varint(out->next(), group_);
  put_varint(out->next(), first_peer_);
  rows_.write(written.first, written.places, out);
  lines_.write(out);
  for (const SlidingFrame& frame : frames_) frame.write(rows_, out);
  return status();
}

Status Partition::read(PieceReader& in) {
  group_ = in.next().varint();
  first_peer_ = in.next().varint();
  const bool is_whole = rows_.read(in) && lines_.read(in) && lines_.end() == rows_.size() &&
                        lines_.first() >= rows_.buffer().first() &&
                        std::ranges::all_of(frames_, [&](SlidingFrame& frame) { return frame.read(in, &rows_); }) &&
                        in.next().done() && in.ok();
  RS_RETURN_IF_ERROR(in.status());
  return is_whole ? status() : aggregate::malformed_payload();
}

bool Partition::follows_from_rows() const {
  return std::ranges::all_of(frames_, [](const SlidingFrame& frame) {
    return frame.aggregate() == nullptr || frame.aggregate()->follows_from_rows();
  });
}

uint64_t Partition::written_bytes() {
  const WrittenRows written = written_rows();
  const uint64_t row_bytes = rows_.buffer().row_bytes() / std::max<uint64_t>(rows_.buffer().size(), 1);
  uint64_t bytes = (rows_.size() - written.first + written.places.size()) * row_bytes + lines_.row_bytes();
  for (const SlidingFrame& frame : frames_)
    if (frame.writes_aggregate(rows_)) bytes += frame.aggregate()->bytes() + frame.aggregate()->disk_bytes();
  return bytes;
}

uint64_t Partition::signature_bytes() const {
  uint64_t bytes = rows_.buffer().row_bytes() + lines_.row_bytes();
  for (size_t i = 0; i < frames_.size(); ++i)
    if (const FrameAggregate* const aggregate = frames_[i].aggregate(); aggregate && !spec_.calls[i].start.is_bounded())
      bytes += aggregate->bytes() + aggregate->disk_bytes();
  return bytes;
}

Status Partition::write_signature(PieceWriter* out) {
  using enum WindowCall::Kind;
  RS_CHECK(spec_.sorts(), "the times of the rows do not matter");
  rows_.write_signature(out);
  put_varint(out->next(), lines_.size());
  for (uint64_t row = lines_.first(); row < lines_.end(); ++row) put_string(out->next(), lines_.at(row));
  const auto last_group = static_cast<uint64_t>(rows_.last_group());
  for (size_t i = 0; i < frames_.size(); ++i) {
    const WindowCall& call = spec_.calls[i];
    frames_[i].write_signature(rows_.size(), out);
    if (call.has_aggregate()) continue;
    put_varint(out->next(), call.kind == kDenseRank ? last_group : rows_.size());
    if (call.kind != kRank && call.kind != kPercentRank) continue;
    put_varint(out->next(), first_peer_);
    put_varint(out->next(), last_group - group_);
  }
  return status();
}
}  // namespace rs::over
