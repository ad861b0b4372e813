// The heads of a group's log, ordered by index. A replica keeps one for each entry of a living file, so all but the
// newest are packed into blocks, where a head takes about 25 bytes: only the fields that differ from the head before.
//
// Belongs to one thread; even reading changes its cache of one unpacked block.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "hydfs/entry.h"

namespace rs::hydfs {
class Heads {
 public:
  LogIndex end() const { return newest_.empty() ? LogIndex() : newest_.back().at.index; }
  // The first head whose index is at least `index`. The reference is valid until the next call of any method.
  const EntryHead& covering(LogIndex index) const;
  LogIndex first(LogIndex index) const;  // One more than the index of the head before that one.
  std::vector<EntryHead> all() const;
  size_t memory_bytes() const;

  void push_back(EntryHead head);
  EntryHead& back();
  // Removes the heads with indices from `first` to `last`, and puts `head` in their place unless it is null.
  void replace(LogIndex first, LogIndex last, const EntryHead* head);
  // Removes the heads from `from` on, and perhaps some before it, and passes them to `each` in order. `each` may call
  // push_back() and back().
  void take_from(LogIndex from, const std::function<void(EntryHead)>& each);

 private:
  struct Block {
    LogIndex last;
    std::string bytes;
  };
  static constexpr size_t kNone = SIZE_MAX;
  size_t block_of(LogIndex index) const;  // blocks_.size() stands for newest_.
  const std::vector<EntryHead>& heads_of(size_t block) const;

  std::vector<Block> blocks_;
  std::vector<EntryHead> newest_;  // Empty only if the log is, and during take_from().
  mutable size_t cached_block_ = kNone;
  mutable std::vector<EntryHead> cached_;
};
}  // namespace rs::hydfs
