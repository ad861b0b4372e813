// The source `tail:hydfs:`: follows files of the cluster as they grow, and files that appear below a name. The pacer
// reads them in turn, whole lines only.
#pragma once
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/range_cache.h"
#include "connectors/watch_timer.h"
#include "engine/source/source.h"

namespace rs {
// How far each file has been read (docs/internals/formats/task-log.md).
struct FollowedOffset {
  uint32_t number = 0;  // Split::file.
  Uuid id;
  std::string name;
  uint64_t offset = 0;
};
struct HydfsTailPosition {
  bool complete = false;     // If false, `files` has only those that have changed since the position before.
  uint32_t next_number = 0;  // Numbers are never used again, also after their files are forgotten.
  std::vector<FollowedOffset> files = {};
  std::vector<uint64_t> unread = {};  // The known bytes after the offset of each of `files`. Empty if all are zero.
};
std::string encode_position(const HydfsTailPosition& position);
std::optional<HydfsTailPosition> decode_hydfs_tail_position(std::string_view bytes);

class HydfsTail final : public Source {
 public:
  HydfsTail(const SourceContext& context, StorageClient* client);

  SourceTraits traits() const override { return {.sequential = true, .remote = true}; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override { return heard_ns_ && turns_.empty(); }
  bool has_moved() const override { return positions_due_ > 0; }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  std::string position() override;
  void require_complete_position() override { marks_until_complete_ = 0; }
  bool is_complete(std::string_view position) const override;
  void acknowledge(const Split& split) override;

  bool fetch(const Split& split) override;
  void release(const Split& split) override;
  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  uint64_t partition_of(const Split& split) override;
  const std::string& name(uint32_t file) override;

 private:
  struct File {
    FollowedOffset mark;
    RangeCache cache;
    uint64_t size = 0;          // The greatest that a watch has reported.
    uint64_t unfinished = 0;    // The bytes up to here hold no further line end.
    uint64_t acknowledged = 0;  // Of its bytes.
    bool queued = false;        // It is in turns_.
    bool removed = false;       // It is kept until its splits are acknowledged.
    bool quiet = false;         // It has not grown for so long that its last record is complete.
    bool has_lines() const { return !removed && size > std::max(mark.offset, unfinished); }
    uint64_t unread() const { return has_lines() ? size - mark.offset : 0; }
  };
  File& file_of(const FollowedOffset& mark);
  Status restore_position(std::string_view bytes);
  void take_changes(const storage::FileChanges& changes);
  void forget_removed();
  void lose(File* file);
  void set_unfinished(File* file);
  void add_to_position(const File& file, HydfsTailPosition* position) const;
  void begin_turn(const Demand& demand);
  void end_turn();
  void release_quiet();

  const SourceContext context_;
  StorageClient& client_;
  const bool guards_data_;  // Positions name the unread bytes, and the job stops if any of those are removed.
  const std::unique_ptr<const Multiline> multiline_;
  std::map<uint32_t, int64_t> holding_;  // The files whose last record may go on, with the time at which it ends.
  std::map<uint32_t, File> files_;
  std::map<Uuid, uint32_t> numbers_;
  uint32_t next_number_ = 0;
  std::deque<uint32_t> turns_;  // The files that have unread lines. The first one is being read.
  uint64_t turn_bytes_ = 0;
  std::set<uint32_t> changed_;  // Since the last position.
  size_t marks_until_complete_ = 0;
  std::deque<Split> unacknowledged_;  // In the order in which they were offered.
  uint64_t lag_ = 0;                  // The known bytes of all files that are not acknowledged.
  std::string buffer_;
  Status loss_;            // It stops the job once no position is due.
  int positions_due_ = 0;  // So many are recorded even if the job is idle.

  storage::WatchFiles watch_;
  std::unique_ptr<PendingReply> watching_;
  WatchTimer timer_;
  std::optional<int64_t> heard_ns_;  // When a watch was last answered.

  // The search for files that were removed: one listing for each name, and the known files that none has had so far.
  size_t files_at_next_search_;
  size_t listed_names_ = 0;
  std::set<uint32_t> unlisted_;
  std::unique_ptr<PendingReply> listing_;
};
}  // namespace rs
