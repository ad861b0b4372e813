// Remembers the groups of recent keys by the words or dictionary codes of their columns. The text of a key then has to
// be made only when the key is new to the cache.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "operators/aggregate/stats/accumulator.h"
#include "rows/vector/columns.h"

namespace rs::stats {
class GroupCache {
 public:
  static constexpr GroupId kUnknown = UINT32_MAX;

  // Sets the group of each row, or kUnknown. Returns false, and sets none, unless the keys have words or codes.
  bool find(const rows::Columns& columns, std::span<const rows::Slot> keys, rows::Selected selected,
            std::span<GroupId> groups);
  void remember(size_t index, GroupId group);  // The index is that of a row among those of the last find().
  void clear() { keys_.clear(); }

 private:
  // Equal codes stand for equal values as long as the form and the dictionary are the same.
  struct Key {
    rows::WordForm form;
    rows::Dictionary::Id dictionary_id;
    std::vector<int64_t> of_rows, of_entries;
  };
  bool read_codes(const rows::Vector& vector, rows::Selected selected, Key* key);

  std::vector<Key> keys_;
  std::vector<GroupId> groups_;   // It has one for each entry.
  std::vector<uint64_t> hashes_;  // It has one for each row.
};
}  // namespace rs::stats
