// The aggregation table: open addressing, linear probing, keys inline (key.h). A slot of counts is 32 bytes, so a
// cache line holds two and most probes touch one line.
//
// A key's home is given by the top bits of its rank, so the table is nearly sorted by rank, whatever its size.
// Keys that are read from one table in order therefore crowd into one part of a table of the same ranks. Combiners rank
// keys by place, and folders scatter them once more. A table that is crowded all the same, as by the result of an
// earlier aggregate, mixes the bits of its ranks, and has to be sorted when it is read in order.
#pragma once
#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/check.h"
#include "io/pages.h"
#include "operators/aggregate/arena.h"
#include "operators/aggregate/key.h"

namespace rs::aggregate {
enum class Ranks { kByPlace, kScattered };

// The slots of one cluster, brought into the order of (rank, key). Mostly there are two or three.
template <class Slot>
class ClusterSorter {
 public:
  void add(uint64_t rank, const Slot* slot) {
    if (size_ == placed_.size()) placed_.resize(2 * size_ + 16);
    placed_[size_++] = {rank, slot};
  }
  template <class Visit>
  void emit(Visit visit) {
    Placed* const begin = placed_.data();
    if (size_ > kFew) {
      std::sort(begin, begin + size_);
    } else {
      for (size_t i = 1; i < size_; ++i) {
        const Placed moved = begin[i];
        size_t to = i;
        for (; to > 0 && moved < begin[to - 1]; --to) begin[to] = begin[to - 1];
        begin[to] = moved;
      }
    }
    for (size_t i = 0; i < size_; ++i) visit(*begin[i].slot);
    size_ = 0;
  }

 private:
  static constexpr size_t kFew = 32;
  struct Placed {
    uint64_t rank = 0;
    const Slot* slot = nullptr;
    bool operator<(const Placed& other) const {
      return rank != other.rank ? rank < other.rank : slot->key.bytes() < other.slot->key.bytes();
    }
  };
  std::vector<Placed> placed_;
  size_t size_ = 0;
};

template <class Value, Ranks kRanks = Ranks::kByPlace>
class Table {  // Value: plain data; all zero bytes are a value
 public:
  struct Slot {
    Key key;
    Value value;
  };

  explicit Table(size_t slots = kFewest) { allocate(slots); }
  ~Table() { io::release_pages(slots_, capacity_ * sizeof(Slot)); }
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // Room for so many more keys; slots move.
  void make_room(size_t more) {
    size_t slots = capacity_;
    while (size_ + more > room(slots)) slots *= 2;
    if (__builtin_expect(slots != capacity_ || is_crowded_, 0)) rebuild(slots);
  }

  // Good until a key comes in.
  struct Prefetcher {
    const Slot* slots;
    uint64_t factor;
    int shift;
    void operator()(uint64_t place) const { __builtin_prefetch(&slots[place * factor >> shift], 1); }
  };
  Prefetcher prefetcher() const { return {slots_, factor_, shift_}; }

  // visit(i, Slot&, bool is_new) for each of `count` keys, in turn; a new value is zero.
  template <class Visit>
  void upsert(const StagedKey* staged, size_t count, Visit visit) {
    make_room(count);
    // The usual factor is a constant, which saves a register in the hottest loop of a word count.
    if (__builtin_expect(factor_ == kRankFactor, 1))
      upsert_with<kRankFactor>(staged, count, visit);
    else
      upsert_with<kMixingFactor>(staged, count, visit);
  }

  static uint64_t rank(uint64_t place) { return place * kRankFactor; }

  // visit(const Slot&) for each key, in no special order.
  template <class Visit>
  void for_each(Visit visit) const {
    for (size_t i = 0; i < capacity_; ++i) {
      if (!slots_[i].key.none()) visit(slots_[i]);
    }
  }
  // visit(const Slot&) for each key in the order of (rank, key): the same for the same keys, whatever the table's size
  // and the order they came in.
  template <class Visit>
  void for_each_sorted(Visit visit) const;

  const Value* find(const Key& key) const {  // nullptr: it is not there
    for (size_t i = key.place() * factor_ >> shift_;; i = (i + 1) & (capacity_ - 1)) {
      const Slot& slot = slots_[i];
      if (slot.key.none()) return nullptr;
      if (slot.key.same_words(key) || (key.is_long() && slot.key.same_long(key))) return &slot.value;
    }
  }
  const Slot& slot(size_t index) const { return slots_[index]; }
  size_t index_of(const Slot& slot) const { return static_cast<size_t>(&slot - slots_); }
  void clear();
  size_t size() const { return size_; }
  size_t capacity() const { return capacity_; }
  size_t bytes() const { return capacity_ * sizeof(Slot) + arena_.bytes(); }
  // What bytes() grows by if a few more keys make the table double.
  size_t next_growth_bytes() const {
    return size_ + std::min(capacity_ / 4, kPayloadKeys) > room(capacity_) ? capacity_ * sizeof(Slot) : 0;
  }
  void release();  // Like clear(), but the table returns to its smallest size.

 private:
  static constexpr uint64_t kRankFactor = kRanks == Ranks::kByPlace ? 1 : 0xd6e8feb86659fd93;
  static constexpr uint64_t kMixingFactor = 0xa24baed4963ee407;
  static constexpr size_t kLongestProbe = 768;              // Random keys do not reach this.
  static constexpr size_t kPayloadKeys = size_t{64} << 10;  // A chunk rarely has more.
  static constexpr size_t kFewest = 1024;
  static constexpr size_t kSweptBytes = size_t{1} << 20;     // a table to this size is emptied in place
  static constexpr size_t kReleasedSlots = size_t{1} << 16;  // whole pages, whatever a slot's size
  static size_t room(size_t slots) { return slots / 4 * 3; }

  void allocate(size_t slots) {
    RS_CHECK(std::has_single_bit(slots) && slots >= 64, "a power of two");
    slots_ = static_cast<Slot*>(io::allocate_pages(slots * sizeof(Slot)));
    capacity_ = slots;
    shift_ = 64 - std::countr_zero(slots);
  }

  template <uint64_t kFactor, class Visit>
  [[gnu::always_inline]] void upsert_with(const StagedKey* staged, size_t count, Visit& visit) {
    Slot* const slots = slots_;
    const size_t last = capacity_ - 1;
    const int shift = shift_;
    for (size_t i = 0; i < count; ++i) {
      const Key& key = staged[i].key;
      size_t at = staged[i].place * kFactor >> shift;
      bool is_new = false;
      while (__builtin_expect(!slots[at].key.same_words(key), 0)) {
        if (slots[at].key.none()) {
          insert(staged[i], &slots[at]);
          is_new = true;
          break;
        }
        if (key.is_long() && slots[at].key.same_long(key)) break;
        at = (at + 1) & last;
      }
      visit(i, slots[at], is_new);
    }
  }

  [[gnu::noinline]] void insert(const StagedKey& staged, Slot* slot) {
    const Key& key = staged.key;
    const size_t probe = (index_of(*slot) - (staged.place * factor_ >> shift_)) & (capacity_ - 1);
    RS_CHECK(size_ + 1 < capacity_, "make_room comes first: a full table has no end of a probe");
    ++size_;
    is_crowded_ |= probe > kLongestProbe && factor_ == kRankFactor;
    slot->key = key;
    if (key.is_long()) slot->key.head = reinterpret_cast<uint64_t>(arena_.keep(key.bytes()));
  }

  // The new table fills from its front as the old one is read, whose pages go at once: never are both there whole.
  [[gnu::noinline]] void rebuild(size_t slots) {
    Slot* old = slots_;
    const size_t old_capacity = capacity_, piece = std::min(old_capacity, kReleasedSlots);
    allocate(slots);
    if (std::exchange(is_crowded_, false)) factor_ = kMixingFactor;
    for (size_t i = 0; i < old_capacity; ++i) {
      if (!old[i].key.none()) {
        size_t to = old[i].key.place() * factor_ >> shift_;
        while (!slots_[to].key.none()) to = (to + 1) & (capacity_ - 1);
        slots_[to] = old[i];
      }
      if ((i + 1) % piece == 0) io::release_pages(&old[i + 1 - piece], piece * sizeof(Slot));
    }
  }

  Slot* slots_ = nullptr;
  size_t capacity_ = 0;  // a power of two
  int shift_ = 0;
  uint64_t factor_ = kRankFactor;  // The top bits of its product with a key's place are the key's home.
  bool is_crowded_ = false;
  size_t size_ = 0;
  Arena arena_;
};

template <class Value, Ranks kRanks>
template <class Visit>
void Table<Value, kRanks>::for_each_sorted(Visit visit) const {
  // Between two empty slots stands a cluster whose homes are all in it, so sorting each cluster sorts everything. Only
  // the cluster that runs over the end has its last keys at the front of the table: they are put off.
  ClusterSorter<Slot> sorter, wrapped;
  if (factor_ != kRankFactor) {
    for_each([&](const Slot& slot) { sorter.add(rank(slot.key.place()), &slot); });
    return sorter.emit(visit);
  }
  size_t at = 0;
  for (; !slots_[at].key.none(); ++at) {
    const uint64_t at_rank = rank(slots_[at].key.place());
    ((at_rank >> shift_) > at ? wrapped : sorter).add(at_rank, &slots_[at]);
  }
  sorter.emit(visit);
  for (; at < capacity_; ++at) {
    if (slots_[at].key.none()) continue;
    if (at + 1 < capacity_ && slots_[at + 1].key.none()) {
      visit(slots_[at]);  // alone, and the next one need not be looked at
      ++at;
      continue;
    }
    for (; at < capacity_ && !slots_[at].key.none(); ++at) sorter.add(rank(slots_[at].key.place()), &slots_[at]);
    if (at < capacity_) sorter.emit(visit);
  }
  wrapped.emit([&](const Slot& slot) { sorter.add(rank(slot.key.place()), &slot); });
  sorter.emit(visit);
}

// Great tables get new pages, which take memory only when a key comes. One that a single epoch has blown up shrinks, or
// every small epoch after it would sweep it.
template <class Value, Ranks kRanks>
void Table<Value, kRanks>::clear() {
  const size_t bytes = capacity_ * sizeof(Slot);
  const size_t slots = size_ < capacity_ / 16 ? std::max(kFewest, std::bit_ceil(size_ * 2)) : capacity_;
  if (slots != capacity_ || bytes > kSweptBytes) {
    io::release_pages(slots_, bytes);
    allocate(slots);
  } else if (size_ > 0) {
    std::memset(static_cast<void*>(slots_), 0, bytes);
  }
  size_ = 0;
  factor_ = kRankFactor;
  arena_.clear();
}

template <class Value, Ranks kRanks>
void Table<Value, kRanks>::release() {
  io::release_pages(slots_, capacity_ * sizeof(Slot));
  allocate(kFewest);
  size_ = 0;
  factor_ = kRankFactor;
  arena_.clear();
}
}  // namespace rs::aggregate
