// The partitions of all keys of a task, for rows that come in order but with their keys mixed. Those in use are objects
// in memory. When they exceed half of the task's budget, they are written to a StateStore, which can spill. A
// large one stays an object, and moves its own rows to disk.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "engine/aggregate.h"
#include "engine/log/group_payloads.h"
#include "engine/spill/scratch.h"
#include "engine/spill/state_store.h"
#include "operators/join/epoch_output.h"
#include "operators/over/partition.h"

namespace rs::over {
// Finished rows go to `out`. Recovery passes a null pointer.
class KeyedPartitions final : private Scratch::Holder {
 public:
  KeyedPartitions(const OverSpec& spec, Scratch* scratch);

  // `time` is kNoWatermark without event time. Otherwise all rows with earlier times must have been pushed.
  Status push(std::string_view key, const Record& record, int64_t time, joins::EpochOutput* out);
  // Finishes the rows of one key that have waited for this horizon. Returns false if there is no such key.
  StatusOr<bool> wake_one(int64_t horizon, joins::EpochOutput* out);
  // The time of the oldest row that waits in a partition, or kEndOfTime. The first call builds an index.
  StatusOr<int64_t> oldest_waiting_time();

  StatusOr<bool> snapshot_step(const AggregateState::Groups& sink);
  Status restore(std::string_view key, std::string_view body);  // Takes an entry that ends with kKeyStateMark.
  size_t keys() const { return open_.size() + stored_.keys() + restored_.size(); }
  size_t bytes() const { return open_bytes_ + stored_.bytes() + timers_.bytes() + waiting_.bytes(); }

 private:
  struct Open {
    Open(const OverSpec& spec, Scratch* scratch) : partition(spec, scratch) {}
    Partition partition;
    int64_t due = StateStore::kNeverDue;  // That of its timer.
    size_t bytes = 0;                     // Its part of open_bytes_.
  };

  Status spill() override { return Ok(); }  // A partition may be in use, so only settle() closes any.
  StatusOr<Open*> open(std::string_view key);
  Status settle(Open* open, int64_t horizon, joins::EpochOutput* out);
  Status note_size(Open* open);
  Status close_all_but(const Open* kept);
  Status close_all();
  StatusOr<bool> snapshot_large_step(GroupPayloads* groups);
  void put_piece(std::string_view key, std::string_view piece, int64_t due, GroupPayloads* groups);
  void note_waiting(const StateStore::Key& key, Partition* partition);

  const OverSpec& spec_;
  const std::optional<int64_t> reach_micros_;
  std::unordered_map<std::string, Open> open_;
  size_t open_bytes_ = 0;
  size_t unclosed_bytes_ = 0;                              // What close_all_but() has left of that.
  std::unordered_map<std::string, ScratchFile> restored_;  // The values of a snapshot that have several pieces.
  StateStore stored_;   // The other keys. A value is the due time, followed by the partition.
  StateStore timers_;   // The keys that wait for a horizon, to finish a row or to be forgotten.
  StateStore waiting_;  // The keys with waiting rows. Each is due at the time of its first one.
  bool tracks_waiting_ = false;
  std::string key_;  // The one that was opened last.
  Workspace work_;

  // A snapshot visits stored_, and then writes each large partition to a file, from which it takes the pieces.
  struct LargeScan {
    std::unordered_map<std::string, Open>::iterator entry;
    std::unique_ptr<ScratchFile> file = nullptr;
    uint64_t offset = 0;
  };
  bool is_scanning_ = false;
  std::optional<LargeScan> large_scan_;
};
}  // namespace rs::over
