#include "connectors/tail/edits.h"

#include <algorithm>
#include <array>
#include <bit>

#include "base/check.h"
#include "base/hash.h"
#include "connectors/tail/content.h"

namespace rs {
namespace {
constexpr size_t kSamples = 16, kFewestSamples = 3, kHashBytes = 64 << 10;
// An unrelated log may hold the last lines by chance, but far apart. In an edited one, half of them lie within so many.
constexpr uint64_t kNearLines = 64;

// Samples are taken at fixed offsets, eight from each power of two to the next. This is the last one before `end`.
uint64_t sample_before(uint64_t end) {
  if (end == 0) return 0;
  const uint64_t stride = std::max<uint64_t>(std::bit_floor(end - 1) / (kSamples / 2), 1);
  return (end - 1) / stride * stride;
}

// The last sample offsets between `begin` and `end`, in rising order.
std::vector<uint64_t> sample_offsets(uint64_t begin, uint64_t end) {
  std::vector<uint64_t> offsets;
  for (uint64_t at = sample_before(end); at > 0 && at >= begin && offsets.size() < kSamples; at = sample_before(at))
    offsets.push_back(at);
  std::ranges::reverse(offsets);
  return offsets;
}

void add_sample(uint32_t crc, std::vector<uint32_t>* crcs) {
  *std::shift_left(crcs->begin(), crcs->begin() + kSamples, 1) = crc;
}

void drop_older_lines(std::vector<uint32_t>* crcs) {
  if (crcs->size() > kSamples + kLastLines) crcs->erase(crcs->begin() + kSamples, crcs->end() - kLastLines);
}

// Calls `visit` with the CRC and the end of each whole line, up to about `limit`.
template <class Visit>
Status hash_lines(io::File& file, uint64_t offset, uint64_t limit, Visit visit) {
  uint32_t crc = 0;
  while (offset < limit) {
    RS_ASSIGN_OR_RETURN(bytes, read_range(file, offset, kHashBytes));
    if (bytes.empty()) break;
    for (std::string_view rest = bytes; !rest.empty();) {
      const std::string_view part = rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1);
      crc = crc32c(part, crc);
      offset += part.size();
      rest.remove_prefix(part.size());
      if (part.back() == '\n') visit(std::exchange(crc, 0), offset);
    }
  }
  return Ok();
}
}  // namespace

void remember_lines(std::string_view lines, uint64_t offset, std::vector<uint32_t>* crcs) {
  if (crcs->size() < kSamples) crcs->assign(kSamples, 0);
  for (const uint64_t at : sample_offsets(offset, offset + lines.size())) {
    const std::string_view rest = lines.substr(lines.substr(0, at - offset).rfind('\n') + 1);
    add_sample(crc32c(rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1)), crcs);
  }
  const size_t older = crcs->size();
  while (!lines.empty() && crcs->size() < older + kLastLines) {
    const size_t begin = lines.substr(0, lines.size() - 1).rfind('\n') + 1;
    crcs->insert(crcs->begin() + static_cast<ptrdiff_t>(older), crc32c(lines.substr(begin)));
    lines = lines.substr(0, begin);
  }
  drop_older_lines(crcs);
}

Status resample(io::File& file, TailMark* mark) {
  const std::vector<uint64_t> offsets = sample_offsets(0, mark->read - mark->start);
  auto next = offsets.begin();
  mark->last_lines.assign(kSamples, 0);
  return hash_lines(file, mark->start, mark->read, [&](uint32_t crc, uint64_t end) {
    if (end > mark->read) return;
    for (; next != offsets.end() && mark->start + *next < end; ++next) add_sample(crc, &mark->last_lines);
    mark->last_lines.push_back(crc);
    drop_older_lines(&mark->last_lines);
  });
}

Status sample_unread_lines(io::File& file, TailMark* mark) {
  mark->last_lines.assign(kSamples, 0);
  for (const uint64_t at : sample_offsets(0, mark->read - mark->start)) {
    RS_ASSIGN_OR_RETURN(begin, start_of_line(file, mark->start, mark->start + at));
    RS_ASSIGN_OR_RETURN(bytes, read_range(file, begin, kHashBytes));
    add_sample(crc32c(std::string_view(bytes).substr(0, bytes.find('\n') + 1)), &mark->last_lines);
  }
  return Ok();
}

// A line that occurs several times proves nothing, and counts for neither side.
StatusOr<bool> has_samples(io::File& file, uint64_t start, uint64_t position, const TailMark& mark) {
  RS_CHECK(mark.last_lines.size() >= kSamples, "the mark's last lines were found");
  std::array<uint64_t, kSamples> counts{};
  RS_RETURN_IF_ERROR(hash_lines(file, start, position, [&](uint32_t crc, uint64_t end) {
    for (size_t i = 0; i < kSamples; ++i) counts[i] += end <= position && crc == mark.last_lines[i];
  }));
  const uint64_t before = mark.read - mark.start, deleted = before - std::min(before, position - start);
  const auto expected = std::span(counts).last(std::max(sample_offsets(deleted, before).size(), kFewestSamples));
  const auto missing = std::ranges::count(expected, 0u);
  return missing == 0 || std::ranges::count(expected, 1u) > missing;
}

StatusOr<std::optional<uint64_t>> find_position(io::File& file, uint64_t start, const TailMark& mark) {
  if (mark.last_lines.size() <= kSamples) return std::nullopt;
  const auto last = std::span(mark.last_lines).subspan(kSamples);
  std::vector<uint64_t> counts(last.size()), ends(last.size()), numbers(last.size());
  uint64_t number = 0;
  std::vector<size_t> expected(last.size());  // Which line would extend the run that began with this one.
  const uint64_t limit = start + 2 * (mark.read - mark.start) + kHashBytes;
  RS_RETURN_IF_ERROR(hash_lines(file, start, limit, [&](uint32_t crc, uint64_t end) {
    ++number;
    for (size_t i = 0; i < last.size(); ++i) {
      const bool begins = crc == last[i];
      const bool extends = counts[i] > 0 && expected[i] < last.size() && crc == last[expected[i]];
      counts[i] += begins;
      if (begins) numbers[i] = number;
      expected[i] = begins ? i + 1 : extends ? expected[i] + 1 : last.size();
      if (begins || extends) ends[i] = end;
    }
  }));
  uint64_t position = 0;
  std::vector<uint64_t> found;
  for (size_t i = 0; i < last.size(); ++i) {
    if (counts[i] != 1 || std::ranges::count(last, last[i]) != 1) continue;
    if (ends[i] < position) return std::nullopt;
    position = ends[i];
    found.push_back(numbers[i]);
  }
  const size_t half = std::max<size_t>((last.size() + 1) / 2, 2);
  for (size_t i = half; i <= found.size(); ++i)
    if (found[i - 1] - found[i - half] < kNearLines) return position;
  return std::nullopt;
}
}  // namespace rs
