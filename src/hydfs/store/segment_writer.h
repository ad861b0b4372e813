// Writes the newest segment: records go to a buffer, large payloads straight from where they are. Owned by the loop.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hydfs/store/segment.h"
#include "io/disk_space.h"
#include "io/file.h"

namespace rs::hydfs::store {
struct WriterOptions {
  std::string folder;
  uint64_t store = 0;
  uint64_t reserve_bytes = 0;  // of the disk, ahead of need, while it has plenty
  uint64_t index_bytes = 0;    // a longer index saves too little reading to be written
  io::DiskGauge space = nullptr;
};

class SegmentWriter {
 public:
  SegmentWriter(io::Directory* directory, WriterOptions options)
      : directory_(*directory), options_(std::move(options)) {}

  // A new file, whose name is not durable before sync_birth().
  Status begin(uint64_t segment, uint64_t next_number);
  Status sync_birth();  // file and name
  // Takes the next numbers. The payload is written before put returns or copied.
  // Unless it is `read_soon`, a long one bypasses the page cache.
  StatusOr<FoundRecord> put(Record record, const Payload& payload, bool read_soon = true);
  // Whether the disk has promised room for so many bytes more. Where none can be promised it is taken to be there.
  StatusOr<bool> make_room(uint64_t bytes);
  uint64_t room() const { return reserved_ > end_ ? reserved_ - end_ : 0; }  // that was promised
  void skip_to(uint64_t number) { next_number_ = number; }
  Status flush();        // so that the file can be read
  Status sync();         // and all of it is durable
  Status put_mark();     // not synced
  Status write_index();  // of what was put so far; for a segment that takes no more

  uint64_t segment() const { return segment_; }
  uint64_t end() const { return end_; }
  uint64_t synced() const { return synced_; }
  uint64_t next_number() const { return next_number_; }
  bool is_synced() const { return records_end_ <= synced_; }
  bool needs_mark() const { return mark_ != synced_; }

 private:
  Status reserve(uint64_t end);  // as far as there is room
  Status write_zeros();
  void add_to_index(uint64_t offset, std::string_view header_and_head);

  io::Directory& directory_;
  const WriterOptions options_;
  std::unique_ptr<io::File> file_;
  uint64_t segment_ = 0, next_number_ = 1;
  uint64_t end_ = 0;          // where the next record goes
  uint64_t records_end_ = 0;  // marks behind the last record left aside
  uint64_t synced_ = 0, reserved_ = 0;
  uint64_t zeros_end_ = 0;
  uint64_t mark_ = 0;                  // what the last record or mark said was synced
  std::string buffer_;                 // the bytes before end_ that the file has not got yet
  std::optional<IndexBuilder> index_;  // Empty once the index is not worth writing.
};
}  // namespace rs::hydfs::store
