// Accumulators hold one partial result for each group of rows. They know groups only by number, and nothing of keys or
// of the table that assigns the numbers.
#pragma once
#include <algorithm>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "format/text/short_copy.h"
#include "operators/aggregate/payload.h"
#include "operators/aggregate/stats/page_allocator.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"
#include "rows/vector/columns.h"

namespace rs::stats {
using GroupId = uint32_t;  // Dense, from 0.

// The place of a row in the input of its stage. It is the same in every replay.
struct Position {
  uint64_t epoch = 0, split = 0, task = 0, piece = 0, row = 0;
  auto operator<=>(const Position&) const = default;
};

struct GroupedRows {
  const rows::Columns& slots;
  rows::Selected rows;
  std::span<const GroupId> groups;  // One for each of `rows`.
  rows::Arena* arena = nullptr;
  Position first = {};  // Of rows[0]; the others follow it.
};

// Writes the entries of one group (docs/internals/formats/payload.md). A large state is spread over several entries.
class PartWriter {
 public:
  void begin(std::string_view key, std::string* out) {
    RS_CHECK(body_.empty() && tail_bytes_ == 0, "the previous group has ended");
    key_ = key;
    out_ = out;
  }
  void set_prefix(std::string_view prefix) { prefix_ = prefix; }  // Each later body begins with these bytes.
  void set_accumulator(size_t index) { index_ = index; }
  // Starts a part, which is everything that one call of Accumulator::merge() reads. The caller appends it to the
  // result.
  std::string* part() {
    move_tail();
    if (body_.size() >= kEntryBytes) end();
    if (index_ < 0x80)
      body_.push_back(static_cast<char>(index_));
    else
      put_varint(&body_, index_);
    return &body_;
  }
  // Like part(), but faster. put(char* to) writes at most kShortPartBytes, and returns their end.
  template <class Put>
  void put_short_part(Put put) {
    if (tail_bytes_ > sizeof tail_ - kShortPartBytes - aggregate::kMaxVarint) move_tail();
    if (body_.size() + tail_bytes_ >= kEntryBytes) end();
    tail_bytes_ = static_cast<size_t>(put(aggregate::put_varint(index_, tail_ + tail_bytes_)) - tail_);
  }
  // Appends a part that is one text with its length.
  void put_text_part(std::string_view text) {
    if (text.size() >= kShortPartBytes) return put_string(part(), text);
    put_short_part([text](char* to) { return copy_short(text, aggregate::put_varint(text.size(), to)); });
  }
  void end();
  static constexpr size_t kShortPartBytes = 32;
  static constexpr size_t kEntryBytes = size_t{32} << 10;  // No part is added to a body of this size.

 private:
  void move_tail() {
    if (tail_bytes_ > 0) body_.append(tail_, std::exchange(tail_bytes_, 0));
  }

  std::string_view key_, prefix_;
  std::string body_;
  char tail_[128] = {};  // The end of the body. A string is slow to grow by a few bytes.
  size_t tail_bytes_ = 0;
  std::string* out_ = nullptr;
  size_t index_ = 0;
};

// The state of a group depends only on its rows, not on their order or on how they were divided among merges.
class Accumulator {
 public:
  virtual ~Accumulator() = default;
  virtual void grow(size_t groups) = 0;  // New groups are empty.
  virtual void clear() = 0;
  virtual void prefetch(std::span<const GroupId> groups) const = 0;
  virtual size_t bytes() const = 0;  // An estimate.
  // An upper bound for its parts since clear(), if their size depends on the input.
  size_t longest_part() const { return longest_part_; }

  virtual void add(const GroupedRows& in) = 0;
  virtual void write(GroupId group, PartWriter& out) const = 0;  // Equal states give equal parts; an empty one, none.
  virtual bool merge(GroupId group, ByteReader& in) = 0;         // Reads one part. Returns false if it is malformed.

 protected:
  size_t longest_part_ = 0;
};

// An accumulator whose result is one column.
class Aggregate : public Accumulator {
 public:
  // The value refers to the state or to the arena. nullopt: the group has both durations and plain numbers.
  virtual std::optional<rows::Value> result(GroupId group, rows::Arena* arena) const = 0;
};
class ValueKeeper;

// The base of an accumulator that has one State for each group.
template <class State, class Interface = Aggregate>
class PerGroup : public Interface {
 public:
  void grow(size_t groups) final {
    RS_CHECK(groups >= states_.size(), "groups are not removed one by one");
    states_.resize(groups);
  }
  void clear() final {
    if (states_.size() < states_.capacity() / 16) states_ = States();
    states_.clear();
    heap_bytes_ = this->longest_part_ = 0;
  }
  void prefetch(std::span<const GroupId> groups) const final {
    for (const GroupId group : groups) __builtin_prefetch(&states_[group]);
  }
  size_t bytes() const final { return states_.capacity() * sizeof(State) + heap_bytes_; }

 protected:
  // Calls visit(State&, const rows::Value&) for each row.
  template <class Visit>
  void for_each_value(const GroupedRows& in, rows::Slot slot, Visit visit) {
    const rows::Vector vector = in.slots.vector(slot);
    State* const states = states_.data();
    if (vector.dictionary != nullptr) {
      const rows::Value* const entries = vector.dictionary->values.data();
      for (size_t i = 0; i < in.rows.size(); ++i) visit(states[in.groups[i]], entries[vector.codes[in.rows[i]]]);
      return;
    }
    const rows::Value* const values = in.slots[slot].data();
    for (size_t i = 0; i < in.rows.size(); ++i) visit(states[in.groups[i]], values[in.rows[i]]);
  }
  // Calls visit(State&, int64_t) for each row whose word is not null.
  template <class Visit>
  void for_each_word(const GroupedRows& in, const rows::Vector vector, Visit visit) {
    State* const states = states_.data();
    const GroupId* group = in.groups.data();
    for (const uint32_t row : in.rows) {
      if (!vector.has_null_word(row)) visit(states[*group], vector.words[row]);
      ++group;
    }
  }
  // Records that a text of `after` bytes has replaced one of `before` bytes.
  void count_text(size_t before, size_t after) {
    heap_bytes_ = heap_bytes_ + after - before;
    this->longest_part_ = std::max(this->longest_part_, after);
  }

  using States = std::vector<State, PageAllocator<State>>;
  States states_;
  size_t heap_bytes_ = 0;
};

// The accumulators of one verb, which share their groups.
class Accumulators {
 public:
  // Returns the accumulator, which lives as long as this object. Its index is stored in payloads.
  template <class Kind>
  Kind* append(std::unique_ptr<Kind> accumulator) {
    Kind* const added = accumulator.get();
    adopt(std::move(accumulator));
    return added;
  }
  size_t size() const { return all_.size(); }
  ValueKeeper* keeper(size_t index) const { return keepers_[index]; }  // It is null for other accumulators.
  void grow(size_t groups);
  void clear();
  void prefetch(std::span<const GroupId> groups) const;
  size_t bytes() const;
  size_t longest_part() const;

  void add(const GroupedRows& in);
  void write(std::string_view key, GroupId group, PartWriter& writer, std::string* out) const;  // One or more entries.
  void write_parts(size_t index, GroupId group, PartWriter& writer) const;
  bool merge(GroupId group, std::string_view body);  // Returns false if the body of the entry is malformed.
  bool merge_part(uint64_t index, GroupId group, ByteReader& in) {
    return index < all_.size() && all_[index]->merge(group, in);
  }

 private:
  void adopt(std::unique_ptr<Accumulator> accumulator);

  std::vector<std::unique_ptr<Accumulator>> all_;
  std::vector<ValueKeeper*> keepers_;
};
}  // namespace rs::stats
