#include "streams/journal.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs::streams {
namespace {
constexpr size_t kBlockBytes = hydfs::kMaxPayloadBytes;
constexpr uint64_t kMaxOffset = uint64_t{1} << 62;
}  // namespace

Journal::Journal(uint64_t number, uint64_t first, uint64_t first_line)
    : number_(number), bounds_{first, first, first_line, first_line} {
  RS_CHECK(number > 0, "journals are numbered from 1");
}

uint32_t Journal::intern(const std::string& name) {
  const auto [entry, is_new] = positions_.try_emplace(name, static_cast<uint32_t>(index_.names.size()));
  if (is_new) index_.names.push_back(name);
  return entry->second;
}

void Journal::add_index_rows(const Lines& lines) {
  if (lines.bytes == 0 && !lines.watermark_ns) return;
  RS_CHECK(index_.rows.empty() || index_.rows.back().time_ns <= lines.time_ns, "append times never go backward");
  const uint32_t label = intern(lines.label);
  uint64_t offset = bounds_.end;
  if (lines.runs.empty()) index_.rows.push_back({offset, lines.time_ns, label, intern("")});
  for (const LogRun& run : lines.runs) {
    index_.rows.push_back({offset, lines.time_ns, label, intern(run.log)});
    offset += run.bytes;
  }
  index_.rows.back().watermark_ns = lines.watermark_ns;  // It holds only after all lines of the append.
  if (lines.bytes == 0) return;
  if (bounds_.bytes() == 0) bounds_.oldest_ns = lines.time_ns;
  bounds_.newest_ns = lines.time_ns;
  bounds_.end_line += lines.lines;
}

void Journal::add_text(std::string_view text) {
  bounds_.end += text.size();
  while (!text.empty()) {
    if (blocks_.empty() || blocks_.back()->size() == kBlockBytes) {
      blocks_.push_back(std::make_shared<std::string>());
      if (blocks_.size() > 1) blocks_.back()->reserve(kBlockBytes);  // A quiet stream stays small.
    }
    const std::string_view part = text.substr(0, kBlockBytes - blocks_.back()->size());
    blocks_.back()->append(part);
    text.remove_prefix(part.size());
  }
}

void Journal::read(uint64_t offset, size_t length, std::string* to) const {
  RS_CHECK(offset >= bounds_.first, "older lines are in another journal or a segment");
  const uint64_t end = std::min(bounds_.end, offset + length) - bounds_.first;
  for (uint64_t at = offset - bounds_.first; at < end;) {
    const std::string_view part = std::string_view(*blocks_[at / kBlockBytes]).substr(at % kBlockBytes, end - at);
    to->append(part);
    at += part.size();
  }
}

Pieces Journal::segment() const {
  RS_CHECK(bounds_.bytes() > 0, "a journal without lines gets no segment");
  Pieces pieces(blocks_.begin(), blocks_.end());
  pieces.push_back(std::make_shared<const std::string>(encode_index(index_)));
  return pieces;
}

std::optional<Replayed> replay(uint64_t number, std::string_view bytes) {
  const size_t size = bytes.size();
  std::string_view text;
  std::optional<Record> record = take_record(&bytes, &text);
  Checkpoint* checkpoint = record ? std::get_if<Checkpoint>(&*record) : nullptr;
  if (checkpoint == nullptr || checkpoint->end > kMaxOffset || checkpoint->end_line > checkpoint->end)
    return std::nullopt;
  Replayed out{Journal(number, checkpoint->end, checkpoint->end_line), Ledger(std::move(*checkpoint)),
               size - bytes.size()};
  while (!bytes.empty()) {
    record = take_record(&bytes, &text);
    if (!record || out.sealed || std::holds_alternative<Checkpoint>(*record)) return std::nullopt;
    if (const auto* lines = std::get_if<Lines>(&*record)) {
      const bool whole = (text.empty() || text.ends_with('\n')) && count_lines(text) == lines->lines;
      if (!whole || out.ledger.advance(lines->time_ns) != lines->time_ns) return std::nullopt;
      out.journal.add_index_rows(*lines);
      out.journal.add_text(text);
    }
    out.sealed = std::holds_alternative<Seal>(*record);
    out.ledger.apply(*record);
  }
  RS_CHECK(out.ledger.end() == out.journal.bounds().end, "the ledger and the journal count the same bytes");
  return out;
}

uint64_t count_lines(std::string_view text) {
  uint64_t lines = 0;
  for (size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1)) ++lines;
  return lines;
}
}  // namespace rs::streams
