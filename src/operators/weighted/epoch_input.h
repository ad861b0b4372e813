// Collects the changes of one epoch from all its channels and parts, and returns them group by group (R1). An epoch
// that comes in several parts is sorted on disk.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/spill/sorter.h"
#include "engine/spill/state_store.h"
#include "engine/task/chunk.h"

namespace rs::weighted {
// The bits of an entry with the weight zero, which a source of messages sends to all tasks (connectors/changes.h).
// A fill sends kHold and kAwaitInput to a gate. After kClearPart, the entry has the beginning of the keys to delete.
// After kClear, it may have the time of that deletion.
enum Control : uint8_t { kDiscard = 1, kClear = 2, kHold = 4, kRelease = 8, kAwaitInput = 16, kClearPart = 32 };

constexpr char kLeftRow = 'L', kRightRow = 'R';  // The first byte of a row of a join.

struct Change {
  StateStore::Key group;
  std::string_view row;
  int64_t weight = 0;
};

class EpochInput {
 public:
  // The order within a group. In the first two, the weights of equal rows are summed, and rows with zero are omitted.
  // kRightFirst is that of arrival too, but it forms no groups, and the right rows of a join precede all left ones.
  enum class Order : uint8_t { kAny, kRows, kArrival, kRightFirst };

  // A step reads or sorts about `step_items` changes, so that a large epoch does not hold its thread for long.
  EpochInput(Order order, Scratch* scratch, size_t step_items = size_t{1} << 19)
      : order_(order), scratch_(scratch), step_items_(step_items) {}

  void clear();
  Status add(std::vector<Chunk> chunks, bool is_last_part);
  bool needs_step() const { return needs_step_; }  // The last part is complete only once this is false.
  Status step();
  uint8_t controls() const { return controls_; }
  std::string_view clear_time() const { return clear_time_; }  // Of the first kClear that has one.
  bool is_cleared(std::string_view key) const;                 // True if a kClearPart of this epoch concerns the key.

  // These may be used after the last part. A change is valid until pop(). An error ends the changes early.
  bool empty() const { return front_.weight == 0; }
  bool is_in(const StateStore::Key& group) const {
    return !empty() && front_.group.hash == group.hash && front_.group.bytes == group.bytes;
  }
  const Change& front() const { return front_; }
  void pop();
  // For prefetching: the hashes of the groups that come soon, unless an earlier call has returned them.
  std::span<const StateStore::Key> take_upcoming_groups();
  const Status& status() const { return status_; }

 private:
  struct Item {
    uint64_t hash = 0;
    uint64_t rank = 0;  // It orders the items of a group, unless it is equal.
    const char* entry = nullptr;
  };

  Status add_entries(std::string_view payload);
  uint64_t next_arrival(std::string_view row);
  bool sort_step();
  static void sort_range(std::span<Item> items);
  void read_next();

  const Order order_;
  Scratch* const scratch_;
  const size_t step_items_;
  uint8_t controls_ = 0;
  std::set<std::string, std::less<>> cleared_parts_;  // None begins with another.
  std::string clear_time_;
  uint64_t arrivals_ = 0;
  Status status_;
  Change front_, next_;  // The weight of next_ is zero at the end.

  std::vector<Chunk> chunks_;
  size_t read_chunks_ = 0;
  std::vector<Item> items_;
  // The items before sorted_items_ are in order. The rest form ranges that are in order among each other, and whose
  // ends are stacked here with the nearest last.
  size_t sorted_items_ = 0;
  std::vector<size_t> range_ends_;
  bool needs_step_ = false, has_collision_ = false;
  size_t next_item_ = 0, announced_items_ = 0;
  std::vector<StateStore::Key> upcoming_;

  std::optional<spill::Sorter> sorter_;
  bool is_sorter_empty_ = false;
  std::string sorted_, key_, row_;  // The latter two hold front_ while it comes from the sorter.
  size_t next_sorted_ = 0;
};
}  // namespace rs::weighted
