#include "embedded/journal/segment_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"

namespace rs::journal {
namespace {
constexpr size_t kReadBytes = 256u << 10;  // at the least, at once
}  // namespace

StatusOr<size_t> fill(io::File* file, uint64_t offset, std::span<char> to) {
  size_t filled = 0;
  while (filled < to.size()) {
    const auto read = file->read(offset + filled, to.subspan(filled));
    if (!read.ok() && broken(Variant::kReadErrorIsEnd)) break;
    if (!read.ok()) return read.status();
    if (read->kind != io::ReadResult::Kind::kData) break;
    filled += read->size;
  }
  return filled;
}

StatusOr<SegmentReader> SegmentReader::open(io::Directory& directory, const std::string& folder, uint64_t number) {
  std::string path = segment_path(folder, number);
  RS_ASSIGN_OR_RETURN(file, directory.open(path, io::OpenMode::kRead));
  RS_ASSIGN_OR_RETURN(size, file->size());
  SegmentReader reader(std::move(file), size, std::move(path));
  RS_ASSIGN_OR_RETURN(head, reader.view(0, kHeaderBytes));
  RS_ASSIGN_OR_RETURN(header, decode_header(head, reader.path_));
  if (header.number != number) {
    return make_error(ErrorId::kJournalDamaged, "a segment's file name does not match its header",
                      {{"where", reader.path_},
                       {"expected", absl::StrCat("segment ", number)},
                       {"found", absl::StrCat("segment ", header.number)}});
  }
  reader.header_ = header;
  return reader;
}

StatusOr<std::string_view> SegmentReader::view(uint64_t offset, size_t length) {
  RS_CHECK(length <= kMaxGroupBytes, "a group is the most that is seen at once");
  const uint64_t window_end = window_begin_ + window_bytes_;
  if (offset < window_begin_ || offset + length > window_end) {
    const bool overlaps = offset >= window_begin_ && offset < window_end;
    const size_t kept = overlaps ? window_end - offset : 0;
    if (kept > 0) std::memmove(buffer_.data(), buffer_.data() + (offset - window_begin_), kept);
    window_begin_ = offset;
    window_bytes_ = kept;
    const uint64_t wanted = std::min<uint64_t>(std::max(length, kReadBytes), size_ - std::min(size_, offset));
    if (buffer_.size() < wanted) buffer_.resize(wanted);
    if (wanted > kept) {
      RS_ASSIGN_OR_RETURN(filled, fill(file_.get(), offset + kept, std::span(buffer_).subspan(kept, wanted - kept)));
      window_bytes_ += filled;
    }
  }
  const std::string_view window(buffer_.data(), window_bytes_);
  return window.substr(std::min<uint64_t>(offset - window_begin_, window.size()), length);
}

StatusOr<std::optional<Group>> SegmentReader::group(uint64_t offset) {
  RS_ASSIGN_OR_RETURN(head, view(offset, kGroupHeaderBytes));
  const size_t size = group_bytes(head);
  if (size == 0) return std::nullopt;
  RS_ASSIGN_OR_RETURN(bytes, view(offset, size));
  return parse_group(bytes, {header_.state, header_.number, offset});
}

StatusOr<bool> SegmentReader::blank_from(uint64_t offset) {
  while (true) {
    RS_ASSIGN_OR_RETURN(bytes, view(offset, kMaxGroupBytes));
    if (bytes.empty()) return true;
    if (bytes.find_first_not_of('\0') != std::string_view::npos) return false;
    offset += bytes.size();
  }
}

StatusOr<std::optional<uint64_t>> SegmentReader::later_than_durable(uint64_t offset) {
  RS_CHECK(offset % kAlign == 0, "groups begin at multiples of kAlign");
  for (uint64_t from = offset + kAlign;;) {
    RS_ASSIGN_OR_RETURN(bytes, view(from, kMaxGroupBytes));
    if (bytes.empty()) return std::nullopt;
    std::vector<uint64_t> candidates;
    for (size_t i = 0; i < bytes.size(); i += kAlign)
      if (may_begin_group(bytes.substr(i))) candidates.push_back(from + i);
    from += padded(bytes.size());
    for (uint64_t at : candidates) {
      RS_ASSIGN_OR_RETURN(found, group(at));
      if (found.has_value() && found->synced > offset) return at;
    }
  }
}
}  // namespace rs::journal
