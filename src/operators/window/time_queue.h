// A priority queue of entries that may be larger than memory. They come out in the order of (interval.first, key), so
// the rows of a window are read together, however many windows or keys there are.
//
// New entries are collected in a buffer, which is sorted into a run when it is full or when one of them is due. Runs
// are merged as in a log-structured merge tree, and move to disk when the task exceeds its budget. Sorting and merging
// combine the entries that have the same key and interval.
#pragma once
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/spill/sorted_run.h"
#include "operators/window/group_merger.h"
#include "operators/window/timed_entry.h"

namespace rs::window {
class TimeQueue final : private Scratch::Holder {
 public:
  // A position in a run. A copy can read on from there, but its `entry` is valid only after the next advance().
  struct Cursor {
    TimedEntry entry = {};
    std::string_view rest = {};  // Of a run in memory.
    std::optional<spill::RunReader> reader = {};
    bool advance();  // Returns false at the end, and after an error of the reader.
  };
  struct Scan {
    size_t next_run = 0;
    std::optional<Cursor> cursor = {};
  };

  TimeQueue(const TimedSpec& spec, Scratch* scratch);  // With a null pointer everything stays in memory.

  void push(const TimedEntry& entry);  // It may be a view of front().
  // Returns the first entry if its interval begins before `limit`, and otherwise null. It stays valid until a method
  // other than push() is called, or until any other state of the task makes room.
  const TimedEntry* front(int64_t limit);
  void pop();  // Removes the entry that front() has just returned.
  // Must be called after every few thousand entries, and before results are committed: it also reports earlier errors.
  Status make_room();
  bool is_full() const { return buffer_.size() >= buffer_bytes_; }  // make_room() is due.

  // Visits the next few MiB of entries, in no particular order. Returns true after the last one. Until then the queue
  // must not change.
  StatusOr<bool> scan_step(Scan* scan, const std::function<void(const TimedEntry&)>& visit) const;
  void share_with(TimeQueue* empty);  // See AggregateState. The other queue may only be scanned.
  size_t entries() const;
  size_t bytes() const;

 private:
  struct Run {
    std::string memory;
    std::shared_ptr<spill::SortedRun> disk;
    Cursor cursor;
    size_t entries = 0;  // That are left.
    uint32_t level = 0;  // How often its entries have been merged.
  };
  using Runs = std::vector<std::unique_ptr<Run>>;
  struct Buffered {
    int64_t first = 0;
    uint64_t key_prefix = 0;
    size_t offset = 0;
  };
  class Writer;

  static bool comes_later(const std::unique_ptr<Run>& a, const std::unique_ptr<Run>& b);
  Status spill() override;
  void sort_buffer();
  void merge_if(const std::function<bool(const Run&)>& is_merged, bool to_disk);
  void add_run(std::unique_ptr<Run> run);
  void advance_first(Runs* heap);

  const size_t buffer_bytes_;
  GroupMerger merger_;
  std::string buffer_;
  std::vector<Buffered> buffered_;
  int64_t first_buffered_ = std::numeric_limits<int64_t>::max();
  Runs runs_;  // A heap, by the entries at their cursors.
  mutable bool is_scanned_ = false;
  Status status_;
};
}  // namespace rs::window
