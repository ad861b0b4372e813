// The place of a scan in a NodeTable that changes between the steps. It divides the hashes into blocks, so it can tell
// from a hash alone whether the scan has passed a key, however the table has grown or shrunk since.
//
// The blocks are visited in a scattered order, because a table that is filled in the order of another's slots takes
// quadratic time.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "engine/spill/node_table.h"

namespace rs::spill {
class CopyCursor {
 public:
  explicit CopyCursor(const NodeTable& table) : last_block_(table.slots().size() / kBlockSlots - 1) {}

  bool is_done() const { return passed_ > last_block_; }
  bool has_passed(uint64_t hash) const { return (hash / kBlockSlots * kInverseStride & last_block_) < passed_; }
  void next() { ++passed_; }

  // Appends the slots of the table whose hashes are in the present block.
  void find_slots(const NodeTable& table, std::vector<NodeTable::Slot>* found) const {
    const std::span<const NodeTable::Slot> slots = table.slots();
    const size_t mask = slots.size() - 1, block = passed_ * kStride & last_block_;
    __builtin_prefetch(&slots[((passed_ + 4) * kStride & last_block_) * kBlockSlots & mask]);
    for (size_t start = block * kBlockSlots & mask; start <= mask; start += (last_block_ + 1) * kBlockSlots) {
      for (size_t at = start; at < start + kBlockSlots || slots[at & mask].node != nullptr; ++at) {
        const NodeTable::Slot& slot = slots[at & mask];
        const bool begins_here = slot.node != nullptr && (slot.hash & mask) - start < kBlockSlots;
        if (begins_here && (slot.hash / kBlockSlots & last_block_) == block) found->push_back(slot);
      }
    }
  }

 private:
  static constexpr size_t kBlockSlots = 8;
  static constexpr uint64_t kStride = 0x9e3779b97f4a7c15, kInverseStride = 0xf1de83e19937733d;
  static_assert(kStride * kInverseStride == 1);

  const size_t last_block_;  // It has only ones, because a table has a power of two of slots.
  size_t passed_ = 0;        // The number of blocks.
};
}  // namespace rs::spill
