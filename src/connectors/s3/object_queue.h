// The objects that a source reads in order, and how far it has come. For a followed prefix it also remembers every key
// that it has met, because a new key may sort anywhere. This class does no I/O. Its formats:
// docs/internals/formats/s3.md.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "connectors/partitions.h"
#include "connectors/s3/listing.h"
#include "engine/source/source.h"

namespace rs::s3 {
constexpr size_t kMaxObjects = 100'000;          // That a finite job reads, or that one listing adds.
constexpr size_t kMaxFollowedObjects = 500'000;  // That exist under a followed prefix.

// What a source has found when its job first started.
struct SourceConfig {
  enum class Mode : uint8_t {
    kRanges,   // Plain objects, of which every source task reads byte ranges.
    kInOrder,  // The pacer reads one object after the other.
    kFollow,   // The same, and it lists the prefix again and again.
  };
  Mode mode = Mode::kInOrder;
  int64_t from_ns = 0;               // kFollow: objects that were modified earlier are ignored.
  std::vector<Object> objects = {};  // The input. With kFollow: further objects to ignore.
  // S3 dates an upload in parts by its start, so its object may appear later with a time before from_ns. The objects
  // of so long before that time are therefore ignored only if they existed when the job first started.
  int64_t overlap_ns = 0;
  std::vector<uint64_t> existing = {};  // Their upload_hash(), in ascending order.
};
uint64_t upload_hash(const Object& object);
std::string encode_config(SourceConfig config);
std::optional<SourceConfig> decode_config(std::string_view bytes);

class ObjectQueue {
 public:
  explicit ObjectQueue(SourceConfig config);
  bool restore(std::span<const LoggedSource> records);  // Returns false if a position is damaged.

  // Objects are numbered in the order in which they are read. Split::file holds the low bits of that number.
  static uint32_t file_of(uint64_t number) { return file_in_input(static_cast<uint32_t>(number)); }
  uint64_t current() const { return current_; }
  uint64_t end() const { return first_ + objects_.size(); }
  uint64_t offset() const { return offset_; }  // In the text of the current object.
  const Object& at(uint64_t number) const;
  const Object* find(uint32_t file) const;  // Null if the object has been acknowledged.
  uint64_t unread_bytes() const { return unread_bytes_; }

  void advance(uint64_t offset);
  void finish_current();
  void acknowledge(const Split& split);  // The objects before this split's are no longer needed.

  // The steps of one listing. It must begin after all known objects have been read.
  enum class Listed { kNew, kKnown, kReplaced };
  Listed add_listed(Object object);  // REQUIRES: the key matches the source's pattern.
  size_t listed() const { return listed_.size(); }
  // Queues the new objects in the order of their keys, and forgets the keys that have been missing for an hour. Returns
  // true if some new objects were left for the next listing.
  bool end_listing(int64_t now_ns);

  std::string position();
  static bool is_complete(std::string_view position);
  void require_complete_position() { cycle_.require_complete(); }

 private:
  struct Position;
  bool apply(Position position, bool is_first);
  void remember(const Object& object);
  void keep_lowest_found();
  bool precedes_start(const Object& object) const;

  const bool follows_;
  const int64_t from_ns_, overlap_ns_;
  const std::vector<uint64_t> existing_;
  std::deque<Object> objects_;  // From the oldest one that may have to be read again.
  uint64_t first_ = 0, current_ = 0, offset_ = 0;
  uint64_t unread_bytes_ = 0;

  std::map<uint64_t, uint32_t> known_;   // The hash of each key, and that of its version.
  std::map<uint64_t, int64_t> missing_;  // Since when the listings have lacked a known key.
  uint64_t recorded_end_ = 0;            // Earlier objects are in a position already.
  std::vector<uint64_t> forgotten_;      // Since the last position.
  PositionCycle cycle_;

  std::unordered_set<uint64_t> listed_;  // By the listing that is under way.
  std::vector<Object> found_;
  bool has_more_ = false;
};
}  // namespace rs::s3
