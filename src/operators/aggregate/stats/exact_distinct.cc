// count_distinct. Like keys, values are the same if their text is.
#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/hash.h"
#include "engine/spill/block_pool.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/value_keeper.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
// One set of texts for each group. A set is a table of words with linear probing, in which zero is an empty slot.
//
// A word holds a text of up to seven bytes, with its length plus one in the top byte. For a longer text it holds the
// offset in texts_, and the top byte is 0x80 plus seven bits of the text's hash.
class TextSets {
 public:
  void grow(size_t groups) {
    RS_CHECK(groups >= sets_.size(), "groups are not removed one by one");
    sets_.resize(groups);
  }
  void clear() {
    if (sets_.size() < sets_.capacity() / 16) sets_ = std::vector<Set>();
    sets_.clear();
    waiting_.clear();
    std::string().swap(texts_);
    pool_.clear();
  }
  void prefetch(std::span<const GroupId> groups) const {
    for (const GroupId group : groups) __builtin_prefetch(&sets_[group]);
    for (const GroupId group : groups) {
      const std::span<const uint64_t> slots = slots_of(sets_[group]);
      for (size_t at = 0; at < std::min<size_t>(slots.size(), 32); at += 8) __builtin_prefetch(&slots[at]);
    }
  }
  size_t bytes() const { return sets_.capacity() * sizeof(Set) + pool_.bytes() + texts_.capacity(); }

  // Short texts are inserted in batches, so that their slots can be prefetched.
  void insert(GroupId group, std::string_view text) {
    if (text.size() > kInlineBytes) return insert_long(sets_[group], text);
    Waiting& waiting = waiting_.emplace_back();
    waiting.word = short_word(text);
    waiting.group = group;
    if (waiting_.size() == kBatchWords) insert_waiting();
  }

  size_t size(GroupId group) {
    if (!waiting_.empty()) insert_waiting();
    return sets_[group].size;
  }

  void erase_all(GroupId group) {
    if (size(group) == 0) return;
    pool_.release(sets_[group].slots, slots_of(sets_[group]).size_bytes());
    sets_[group] = {};
  }

  // The texts are valid until the next insertion.
  template <class Visit>
  void for_each(GroupId group, Visit visit) {
    if (size(group) == 0) return;
    // Whether a slot is empty cannot be predicted, so the full ones are first collected without a branch.
    std::array<const uint64_t*, 64> full;
    for (std::span<const uint64_t> slots = slots_of(sets_[group]); !slots.empty();) {
      const size_t step = std::min(slots.size(), full.size());
      size_t count = 0;
      for (const uint64_t& word : slots.first(step)) {
        full[count] = &word;
        count += word != 0 ? 1 : 0;
      }
      for (size_t i = 0; i < count; ++i) visit(text_of(*full[i]));
      slots = slots.subspan(step);
    }
  }

 private:
  static constexpr size_t kInlineBytes = 7, kBatchWords = 96;
  static constexpr uint64_t kLongBit = uint64_t{1} << 63, kLowBytes = (uint64_t{1} << 56) - 1;

  struct Set {
    uint64_t* slots = nullptr;
    uint32_t size = 0, last_slot = 0;  // The number of slots is a power of two.
  };
  struct Waiting {
    uint64_t word = 0;
    GroupId group = 0;
  };

  static std::span<uint64_t> slots_of(const Set& set) {
    return {set.slots, set.slots == nullptr ? 0 : size_t{set.last_slot} + 1};
  }

  static uint64_t short_word(std::string_view text) {
    uint64_t word = uint64_t{text.size() + 1} << 56;
    if (text.size() >= 4) {
      uint32_t head = 0, tail = 0;
      std::memcpy(&head, text.data(), 4);
      std::memcpy(&tail, text.data() + text.size() - 4, 4);
      return word | head | uint64_t{tail} << (8 * (text.size() - 4));
    }
    for (size_t i = 0; i < text.size(); ++i) word |= uint64_t{static_cast<unsigned char>(text[i])} << (8 * i);
    return word;
  }

  static uint64_t short_hash(uint64_t word) {
    const unsigned __int128 product = static_cast<unsigned __int128>(word) * 0x9e3779b97f4a7c15;
    return static_cast<uint64_t>(product >> 64) ^ static_cast<uint64_t>(product) >> 32;
  }

  std::string_view text_of(const uint64_t& word) const {
    if (word < kLongBit) return {reinterpret_cast<const char*>(&word), (word >> 56) - 1};
    uint32_t size = 0;
    const char* const at = texts_.data() + (word & kLowBytes);
    std::memcpy(&size, at, sizeof size);
    return {at + sizeof size, size};
  }

  void make_room(Set& set) {
    if (set.size >= set.last_slot - set.last_slot / 4) enlarge(set);
  }

  [[gnu::noinline]] void enlarge(Set& set) {
    const std::span<uint64_t> old = slots_of(set);
    RS_CHECK(old.size() < size_t{1} << 32, "a set has fewer than three billion values");
    const size_t slots = old.empty() ? 4 : old.size() * (old.size() == 4 ? 4 : 2);
    set.slots = static_cast<uint64_t*>(pool_.allocate(slots * sizeof(uint64_t)));
    set.last_slot = static_cast<uint32_t>(slots - 1);
    std::fill_n(set.slots, slots, 0);
    for (const uint64_t& word : old) {
      if (word == 0) continue;
      uint64_t at = word < kLongBit ? short_hash(word) : hash64(text_of(word));
      while (set.slots[at & set.last_slot] != 0) ++at;
      set.slots[at & set.last_slot] = word;
    }
    if (!old.empty()) pool_.release(old.data(), old.size_bytes());
  }

  void insert_waiting() {
    for (const auto& [word, group] : waiting_)
      if (const Set& set = sets_[group]; set.slots != nullptr)
        __builtin_prefetch(set.slots + (short_hash(word) & set.last_slot), 1);
    for (const auto& [word, group] : waiting_) {
      Set& set = sets_[group];
      make_room(set);
      uint64_t at = short_hash(word) & set.last_slot;
      while (set.slots[at] != word && set.slots[at] != 0) at = (at + 1) & set.last_slot;
      set.size += set.slots[at] == 0 ? 1 : 0;
      set.slots[at] = word;
    }
    waiting_.clear();
  }

  void insert_long(Set& set, std::string_view text) {
    make_room(set);
    const uint64_t hash = hash64(text), tag = (hash | kLongBit) & ~kLowBytes;
    uint64_t at = hash & set.last_slot;
    for (; set.slots[at] != 0; at = (at + 1) & set.last_slot)
      if ((set.slots[at] & ~kLowBytes) == tag && text_of(set.slots[at]) == text) return;
    set.slots[at] = tag | texts_.size();
    ++set.size;
    put_fixed(&texts_, static_cast<uint32_t>(text.size()));
    texts_ += text;
  }

  std::vector<Set> sets_;
  std::vector<Waiting> waiting_;
  spill::BlockPool pool_;
  std::string texts_;
};

// Each value is a part of its own, so no entry grows with the set, and a merge costs what it brings.
class ExactDistinct final : public DistinctCount {
 public:
  explicit ExactDistinct(rows::Slot argument) : argument_(argument) {}

  void grow(size_t groups) override { sets_.grow(groups); }
  void clear() override {
    sets_.clear();
    spilled_.clear();
    longest_part_ = 0;
  }
  void prefetch(std::span<const GroupId> groups) const override { sets_.prefetch(groups); }
  size_t bytes() const override { return sets_.bytes(); }

  void add(const GroupedRows& in) override {
    const rows::Value* const values = in.slots[argument_].data();
    for (size_t i = 0; i < in.rows.size(); ++i) {
      const rows::Value& value = values[in.rows[i]];
      if (rows::is_missing(value)) continue;
      const std::string_view text = value.data != nullptr ? value.text() : rows::to_text(value, in.arena);
      longest_part_ = std::max(longest_part_, text.size());
      sets_.insert(in.groups[i], text);
    }
  }

  void write(GroupId group, PartWriter& out) const override {
    std::vector<Hashed>& hashed = hashed_;
    hashed.resize(sets_.size(group));
    sets_.for_each(group, [to = hashed.data()](std::string_view text) mutable { *to++ = {hash64(text), text}; });
    sort_by_hash(&hashed);
    for (const Hashed& value : hashed) out.put_text_part(value.text);
    if (hashed.size() > kKeptValues) hashed = std::vector<Hashed>();
  }

  bool merge(GroupId group, ByteReader& in) override {
    const std::string_view text = in.string();
    sets_.insert(group, text);
    merged_bytes_ += text.size();
    ++merged_values_;
    return in.ok();
  }

  std::optional<rows::Value> result(GroupId group, rows::Arena*) const override {
    const uint64_t only_spilled = group < spilled_.size() ? spilled_[group] : 0;
    return rows::Value::of_integer(static_cast<int64_t>(sets_.size(group) + only_spilled));
  }

  size_t count_values(GroupId group) const override { return sets_.size(group); }
  void visit_sorted(GroupId group, const Visit& visit) const override {
    for (const std::string_view text : sorted_texts(group)) visit(text, "");
  }
  void begin_spilled(GroupId group, uint64_t) override {
    held_ = sorted_texts(group);
    spilled_.resize(group + size_t{1});
  }
  void take_spilled(std::string_view order, std::string_view) override {
    spilled_.back() += std::ranges::binary_search(held_, order) ? 0 : 1;
  }

  uint64_t value_bytes(GroupId group) const override {
    return sets_.size(group) * (sizeof(uint64_t) + merged_bytes_ / std::max<uint64_t>(merged_values_, 1));
  }
  void take_values(GroupId group, std::string* values) override {
    sets_.for_each(group, [values](std::string_view text) { put_string(values, text); });
    sets_.erase_all(group);
  }
  void set_taken(GroupId group, uint64_t count) override { rows::room_in(&spilled_, group + size_t{1})[group] = count; }

 private:
  static constexpr size_t kKeptValues = 4096;
  struct Hashed {
    uint64_t hash = 0;
    std::string_view text;
    bool operator<(const Hashed& other) const { return hash != other.hash ? hash < other.hash : text < other.text; }
  };

  std::vector<std::string_view> sorted_texts(GroupId group) const {
    std::vector<std::string_view> texts;
    texts.reserve(sets_.size(group));
    sets_.for_each(group, [&texts](std::string_view text) { texts.push_back(text); });
    std::ranges::sort(texts);
    return texts;
  }

  // Hashes are uniform, so one pass of a radix sort leaves only a few values in each bucket.
  static void sort_by_hash(std::vector<Hashed>* values) {
    if (values->size() < 64) return std::sort(values->begin(), values->end());
    const int bits = static_cast<int>(std::bit_width(values->size())) - 2;
    std::vector<uint32_t> ends((size_t{1} << bits) + 1);
    for (const Hashed& value : *values) ++ends[(value.hash >> (64 - bits)) + 1];
    for (size_t i = 1; i < ends.size(); ++i) ends[i] += ends[i - 1];
    std::vector<Hashed> sorted(values->size());
    for (const Hashed& value : *values) sorted[ends[value.hash >> (64 - bits)]++] = value;
    uint32_t begin = 0;
    for (const uint32_t end : ends) {
      if (end - begin > 1) std::sort(sorted.begin() + begin, sorted.begin() + end);
      begin = end;
    }
    values->swap(sorted);
  }

  const rows::Slot argument_;
  mutable TextSets sets_;  // Reading completes the insertions that are waiting.
  mutable std::vector<Hashed> hashed_;
  uint64_t merged_bytes_ = 0, merged_values_ = 0;
  std::vector<uint64_t> spilled_;       // By group: the number of its spilled or taken values that the set lacks.
  std::vector<std::string_view> held_;  // The set of the last of those groups, sorted.
};
}  // namespace

std::unique_ptr<Aggregate> make_exact_distinct(const Aggregation& aggregation) {
  return std::make_unique<ExactDistinct>(aggregation.argument);
}
}  // namespace rs::stats
