// Lets the senders of a join drop the rows that can have no match (docs/internals/design/0072-key-filters.md).
//
// Which rows are dropped depends on timing, so a replay would not repeat its chunks. Only a job that runs in one
// process and is never replayed may therefore have filters. The results of the join do not depend on them.
#pragma once
#include <array>
#include <atomic>  // tidy-allow(sharing): the tasks of one process read each other's filters.
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/hash.h"
#include "engine/graph.h"

namespace rs {
// A Bloom filter of the hashes of keys, with four bits of one word for each.
class KeySet {
 public:
  explicit KeySet(size_t keys);
  void add(uint64_t hash) { words_[hash & mask_] |= bits_of(hash); }
  bool may_contain(uint64_t hash) const { return (words_[hash & mask_] & bits_of(hash)) == bits_of(hash); }

 private:
  // The lowest bits of a hash choose the word, and the highest ten are its key group.
  static uint64_t bits_of(uint64_t hash) {
    const auto bit = [hash](int shift) { return uint64_t{1} << (hash >> shift & 63); };
    return bit(30) | bit(36) | bit(42) | bit(48);
  }
  std::vector<uint64_t> words_;
  uint64_t mask_;
};

// The keys with which a row of one input of a join can still find a match. Any thread may call the methods.
class KeyFilter {
 public:
  explicit KeyFilter(size_t tasks) : sets_(tasks) {}
  // Each task of the join calls this at most once, after the other input has ended. Until then its keys all pass.
  void publish(uint32_t task, KeySet keys);
  bool passes(uint64_t hash) const {
    const KeySet* const keys = of_group_[key_group(hash).value].load(std::memory_order_acquire);
    return keys == nullptr || keys->may_contain(hash);
  }

 private:
  std::vector<std::unique_ptr<const KeySet>> sets_;  // By the number of the task.
  // tidy-allow(sharing): each pointer is set once, to keys that never change, and no result depends on when.
  std::array<std::atomic<const KeySet*>, kKeyGroups> of_group_ = {};
};

// The filters of all joins of a graph.
class KeyFilters {
 public:
  explicit KeyFilters(const Graph& graph);
  KeyFilter* of(ChannelId channel) const;  // Null unless the channel leads to a join.

 private:
  std::map<ChannelId, std::shared_ptr<KeyFilter>> filters_;
};
}  // namespace rs
