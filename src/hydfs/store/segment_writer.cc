#include "hydfs/store/segment_writer.h"

#include <algorithm>

#include "base/check.h"
#include "base/failpoint.h"
#include "hydfs/store/disk.h"

namespace rs::hydfs::store {
namespace {
constexpr uint64_t kFirstReserve = uint64_t{1} << 20;
constexpr uint64_t kSpareBytes = uint64_t{256}
                                 << 10;  // kept ahead of the end, for what goes on when others fill the disk
constexpr size_t kBufferBytes = size_t{1} << 20;
constexpr size_t kCopiedPayloadBytes = size_t{32} << 10;  // a larger one is worth a write of its own
constexpr uint64_t kSmallSync = uint64_t{64} << 10;
constexpr uint64_t kMostIndexBytes = uint64_t{2} << 20;
constexpr uint64_t kZeros = uint64_t{1} << 20;
}  // namespace

Status SegmentWriter::begin(uint64_t segment, uint64_t next_number) {
  RS_CHECK(segment > segment_ && buffer_.empty() && is_synced(), "one segment is done before the next begins");
  const std::string path = segment_path(options_.folder, segment);
  const Status removed = directory_.remove(path);  // of a birth that a crash ended
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  auto file = directory_.open(path, io::OpenMode::kCreateNew);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  segment_ = segment;
  next_number_ = next_number;
  reserved_ = zeros_end_ = 0;
  index_.emplace();
  buffer_ = encode_segment_header(options_.store, segment);
  end_ = records_end_ = synced_ = mark_ = buffer_.size();
  return Ok();
}

Status SegmentWriter::sync_birth() {
  RS_RETURN_IF_ERROR(sync());
  failpoint("hydfs.before-birth");
  return directory_.sync(options_.folder);
}

// Doubles what is reserved: a store that stays small takes little, and a big one is not asked often. A disk that is
// nearly full gives what is needed and no more.
Status SegmentWriter::reserve(uint64_t end) {
  const uint64_t spare = std::min(kSpareBytes, options_.reserve_bytes / 4);
  if (end + spare <= reserved_) return Ok();
  const uint64_t usual = std::min(options_.reserve_bytes, std::max(kFirstReserve, 2 * end));
  const uint64_t ahead = std::max(usual, end) + spare;
  const bool plenty = ahead - reserved_ <= measure(options_.space).free / 4;
  for (const uint64_t wanted : {plenty ? ahead : end, end}) {
    if (wanted <= reserved_) return Ok();
    const Status status = file_->preallocate(wanted);
    if (status.ok()) reserved_ = wanted;
    if (!absl::IsResourceExhausted(status)) return status;
  }
  return Ok();
}

StatusOr<bool> SegmentWriter::make_room(uint64_t bytes) {
  RS_CHECK(file_ != nullptr, "a segment was begun");
  RS_RETURN_IF_ERROR(reserve(end_ + bytes));
  return end_ + bytes <= reserved_;
}

// To sync bytes that replace others takes half as long as to sync a file that grew: nothing but the bytes changes. For
// small writes that is worth to write all twice. Never beyond what is reserved: this must not be what fills the disk.
Status SegmentWriter::write_zeros() {
  const uint64_t end = std::min(end_ + kZeros, reserved_);
  if (end_ <= zeros_end_ || end <= end_) return Ok();
  zeros_end_ = end;
  return file_->pwrite(end_, std::string(end - end_, '\0'));
}

Status SegmentWriter::flush() {
  if (buffer_.empty()) return Ok();
  RS_CHECK(file_ != nullptr && buffer_.size() <= end_, "the buffer ends where the segment does");
  RS_RETURN_IF_ERROR(reserve(end_));
  RS_RETURN_IF_ERROR(file_->pwrite(end_ - buffer_.size(), buffer_));
  buffer_.clear();
  return Ok();
}

// The index is built in memory, so it is given up for a segment of many small records. A boot then reads the segment.
void SegmentWriter::add_to_index(uint64_t offset, std::string_view header_and_head) {
  if (!index_) return;
  index_->add(offset, header_and_head);
  if (index_->size() > std::min(options_.index_bytes, kMostIndexBytes)) index_.reset();
}

StatusOr<FoundRecord> SegmentWriter::put(Record record, const Payload& payload, bool read_soon) {
  const Place place{options_.store, segment_, end_};
  record.number = next_number_;
  record.synced = mark_ = synced_;
  const size_t begin = buffer_.size();
  put_record(&buffer_, place, &record, payload);
  end_ += buffer_.size() - begin;
  if (record.kind != RecordKind::kMark) {
    next_number_ += record.numbers();
    add_to_index(place.offset, std::string_view(buffer_).substr(begin));
  }
  if (payload->size() <= kCopiedPayloadBytes) {
    buffer_.append(*payload);
    end_ += payload->size();
  } else {
    RS_RETURN_IF_ERROR(flush());
    RS_RETURN_IF_ERROR(reserve(end_ + payload->size()));
    if (failpoints_armed()) {  // a write is not atomic
      RS_RETURN_IF_ERROR(file_->pwrite(end_, payload->substr(0, payload->size() / 2)));
      failpoint("hydfs.mid-write");
    }
    RS_RETURN_IF_ERROR(read_soon ? file_->pwrite(end_, *payload) : file_->pwrite_uncached(end_, *payload));
    end_ += payload->size();
  }
  buffer_.resize(buffer_.size() + (padded(end_) - end_));
  end_ = padded(end_);
  if (record.kind != RecordKind::kMark) records_end_ = end_;
  if (buffer_.size() >= kBufferBytes) RS_RETURN_IF_ERROR(flush());
  RS_CHECK(end_ == place.offset + record_bytes(record), "a record takes what it says");
  return FoundRecord{std::move(record), place.offset, true};
}

Status SegmentWriter::sync() {
  RS_RETURN_IF_ERROR(flush());
  if (end_ - synced_ <= kSmallSync) RS_RETURN_IF_ERROR(write_zeros());
  failpoint("hydfs.before-sync");
  RS_RETURN_IF_ERROR(sync_file(file_.get()));
  failpoint("hydfs.after-sync");
  synced_ = end_;
  return Ok();
}

Status SegmentWriter::put_mark() {
  RS_CHECK(is_synced(), "a mark follows what it speaks of");
  auto put_there = put(Record{}, {});
  return put_there.ok() ? flush() : put_there.status();
}

Status SegmentWriter::write_index() {
  if (!index_) return Ok();
  const std::string path = index_path(options_.folder, segment_);
  const Status removed = directory_.remove(path);
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  auto file = directory_.open(path, io::OpenMode::kCreateNew);
  if (!file.ok()) return file.status();
  RS_RETURN_IF_ERROR((*file)->pwrite(0, index_->encode(options_.store, segment_, synced_)));
  return sync_file(file->get());
}
}  // namespace rs::hydfs::store
