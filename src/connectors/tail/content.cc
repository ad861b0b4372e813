#include "connectors/tail/content.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "connectors/tail/edits.h"

namespace rs {
namespace {
constexpr size_t kScanBytes = 64 << 10;

StatusOr<std::optional<uint64_t>> scan_nuls(io::File& file, uint64_t offset) {
  while (true) {
    offset = file.skip_hole(offset);
    RS_ASSIGN_OR_RETURN(bytes, read_range(file, offset, kScanBytes));
    const size_t text = bytes.find_first_not_of('\0');
    if (text != bytes.npos) return offset + text;
    if (bytes.size() < kScanBytes) return std::nullopt;
    offset += bytes.size();
  }
}

// Returns the offset after the last byte between `floor` and `end` that `find_last` finds in a block, or else `floor`.
template <class Find>
StatusOr<uint64_t> scan_backwards(io::File& file, uint64_t floor, uint64_t end, Find find_last) {
  while (end > floor) {
    const uint64_t begin = end - std::min<uint64_t>(end - floor, kScanBytes);
    RS_ASSIGN_OR_RETURN(bytes, read_range(file, begin, end - begin));
    if (const size_t found = find_last(bytes); found != std::string::npos) return begin + found + 1;
    end = begin;
  }
  return floor;
}
}  // namespace

StatusOr<uint64_t> start_of_line(io::File& file, uint64_t floor, uint64_t offset) {
  return scan_backwards(file, floor, offset, [](const std::string& bytes) { return bytes.rfind('\n'); });
}

StatusOr<uint64_t> size_of_text(io::File& file, uint64_t size) {
  return scan_backwards(file, 0, size, [](const std::string& bytes) { return bytes.find_last_not_of('\0'); });
}

// A writer that fills the NULs can overtake the scan, which then finds the middle of its text. A second scan finds the
// beginning.
StatusOr<std::optional<uint64_t>> skip_nuls(io::File& file, uint64_t offset) {
  RS_ASSIGN_OR_RETURN(first, scan_nuls(file, offset));
  if (!first || *first == offset) return first;
  return scan_nuls(file, offset);
}

void extend_head(std::string_view bytes, TailMark* mark) {
  RS_CHECK(bytes.size() <= kHeadBytes, "a head is bounded");
  const std::string_view head = bytes.substr(0, bytes.find('\0'));
  if (head.size() < mark->head_bytes) return;
  mark->head_bytes = static_cast<uint32_t>(head.size());
  mark->head_crc = crc32c(head);
  mark->start_crc = head.size() < kStartBytes ? 0 : crc32c(head.substr(0, kStartBytes));
}

void advance(std::string_view lines, TailMark* mark) {
  RS_CHECK(!lines.empty(), "a position moves forward");
  remember_lines(lines, mark->read - mark->start, &mark->last_lines);
  mark->read += lines.size();
  mark->size = std::max(mark->size, mark->read);
  mark->anchor_bytes = static_cast<uint32_t>(std::min(lines.size(), kAnchorBytes));
  mark->anchor_crc = crc32c(lines.substr(lines.size() - mark->anchor_bytes));
}

StatusOr<Likeness> compare_with_mark(io::File& file, const TailMark& mark, std::string* head) {
  RS_CHECK(mark.head_bytes > 0, "a file without text can't be recognized");
  RS_ASSIGN_OR_RETURN(bytes, read_range(file, mark.start, kHeadBytes));
  if (head != nullptr) *head = bytes;
  const std::string_view known = std::string_view(bytes).substr(0, mark.head_bytes);
  if (known.size() < mark.head_bytes) {
    const bool alike = known.size() >= kStartBytes && crc32c(known.substr(0, kStartBytes)) == mark.start_crc;
    return alike ? Likeness::kShorter : Likeness::kOther;
  }
  if (crc32c(known) != mark.head_crc) return Likeness::kOther;
  if (mark.read <= mark.start + mark.head_bytes) return Likeness::kSame;
  const size_t wanted = std::max<size_t>(mark.anchor_bytes, 1);
  RS_ASSIGN_OR_RETURN(anchor, read_range(file, mark.read - wanted, wanted));
  if (anchor.size() < wanted) return Likeness::kShorter;
  return mark.anchor_bytes == 0 || crc32c(anchor) == mark.anchor_crc ? Likeness::kSame : Likeness::kDiverged;
}

StatusOr<bool> contains_copy(io::File& file, io::File& copy, uint64_t offset) {
  RS_ASSIGN_OR_RETURN(in_copy, read_range(copy, offset, kScanBytes));
  RS_ASSIGN_OR_RETURN(in_file, read_range(file, offset, kScanBytes));
  in_copy.resize(in_copy.find_last_not_of('\0') + 1);  // The file may have filled its NULs since.
  return in_file.starts_with(in_copy) && copy.size().value_or(0) <= file.size().value_or(UINT64_MAX);
}
}  // namespace rs
