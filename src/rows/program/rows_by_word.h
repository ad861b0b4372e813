// A hash table with linear probing, from words to the rows of a lookup's table. It never grows, and is at most half
// full.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>

#include "io/pages.h"

namespace rs::rows {
class RowsByWord {
 public:
  struct Entry {
    uint64_t word = 0;
    uint32_t row = 0;         // It is 0 in an empty entry.
    uint32_t key_offset = 0;  // For a caller whose words are hashes.
  };

  explicit RowsByWord(size_t capacity = 0)
      : size_(2 * (capacity + kSpareCapacity)),
        entries_(static_cast<Entry*>(io::allocate_pages(size_ * sizeof(Entry))), {size_ * sizeof(Entry)}) {}

  // The cache misses of many words overlap if all are prefetched before the first is searched. GCC takes a function
  // that only prefetches for one without effect, and drops its calls unless it is inlined early.
  [[gnu::always_inline]] void prefetch(uint64_t word) const { __builtin_prefetch(entries_.get() + home_of(word)); }

  // Returns the first entry with this word for which has_key(entry) holds, or else an empty one.
  template <class HasKey>
  const Entry& find(uint64_t word, HasKey has_key) const {
    const Entry* const all = entries_.get();
    size_t place = home_of(word);
    while (all[place].row != 0 && (all[place].word != word || !has_key(all[place])))
      place = place + 1 < size_ ? place + 1 : 0;
    return all[place];
  }
  const Entry& find(uint64_t word) const {
    return find(word, [](const Entry&) { return true; });
  }

  // It changes nothing if find() has an entry already. REQUIRES: fewer than `capacity` entries have been added.
  template <class HasKey>
  void add(const Entry& entry, HasKey has_key) {
    const Entry& found = find(entry.word, has_key);
    if (found.row == 0) entries_.get()[&found - entries_.get()] = entry;
  }

 private:
  static constexpr size_t kSpareCapacity = 512;  // It spares a small table most collisions.
  static constexpr uint64_t kOddFactor = 0x9e3779b97f4a7c15;
  struct Release {
    size_t bytes;
    void operator()(Entry* entries) const { io::release_pages(entries, bytes); }
  };

  // One multiplication would leave the multiples of some numbers in a few long runs.
  size_t home_of(uint64_t word) const {
    const uint64_t product = word * kOddFactor, mixed = (product ^ product >> 32) * kOddFactor;
    return (mixed >> 32) * size_ >> 32;
  }

  size_t size_;
  std::unique_ptr<Entry, Release> entries_;
};
}  // namespace rs::rows
