#include "operators/order/sort/sorted_rows.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <numeric>
#include <optional>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/spill/block_pool.h"
#include "engine/spill/run_set.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/lines.h"

namespace rs {
namespace sorting {
namespace {
constexpr size_t kStepBytes = size_t{1} << 20;
constexpr size_t kRowsAhead = 12;  // Rows are prefetched so many places ahead.

// The key of the entry follows this header in memory.
struct Row {
  uint32_t bytes = 0, order_bytes = 0;
  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), bytes}; }
};

struct Item {
  uint64_t word = 0;  // Eight bytes of the key, so that most comparisons do not touch the row.
  const Row* row = nullptr;
};

// Returns eight bytes as a big-endian number, with zeros after the end of the key.
uint64_t word_at(std::string_view key, size_t offset) {
  uint64_t word = 0;
  if (offset + sizeof word <= key.size())
    std::memcpy(&word, key.data() + offset, sizeof word);
  else if (offset < key.size())
    std::memcpy(&word, key.data() + offset, key.size() - offset);
  return __builtin_bswap64(word);
}

// A radix sort that starts at the highest bit in which the words differ.
void sort_by_word(std::span<Item> items, std::span<Item> buffer) {
  constexpr size_t kFewItems = 48;
  RS_CHECK(buffer.size() >= items.size(), "the buffer can hold all items");
  if (items.size() <= kFewItems)
    return std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.word < b.word; });
  uint64_t differences = 0;
  for (const Item& item : items) differences |= item.word ^ items[0].word;
  if (differences == 0) return;
  const int shift = std::max(0, 56 - std::countl_zero(differences));
  std::array<size_t, 257> next = {};
  for (const Item& item : items) ++next[(item.word >> shift & 0xff) + 1];
  std::partial_sum(next.begin(), next.end(), next.begin());
  for (const Item& item : items) buffer[next[item.word >> shift & 0xff]++] = item;
  std::copy_n(buffer.begin(), items.size(), items.begin());
  for (size_t begin = 0; const size_t end : next) {
    if (end - begin > 1) sort_by_word(items.subspan(begin, end - begin), buffer);
    begin = end;
  }
}

// REQUIRES: the keys are equal before `offset`, and the words are those at `offset`. They are so afterwards too.
void sort_by_key(std::span<Item> items, size_t offset, std::span<Item> buffer) {
  constexpr size_t kFewTies = 8, kDeepestOffset = 96;
  sort_by_word(items, buffer);
  for (size_t begin = 0, end = 0; begin < items.size(); begin = end) {
    const uint64_t word = items[begin].word;
    while (end < items.size() && items[end].word == word) ++end;
    const std::span<Item> ties = items.subspan(begin, end - begin);
    if (ties.size() == 1) continue;
    if (ties.size() <= kFewTies || offset >= kDeepestOffset) {
      std::sort(ties.begin(), ties.end(), [](const Item& a, const Item& b) { return a.row->key() < b.row->key(); });
      continue;
    }
    for (Item& item : ties) item.word = word_at(item.row->key(), offset + sizeof word);
    sort_by_key(ties, offset + sizeof word, buffer);
    for (Item& item : ties) item.word = word;
  }
}

// A run has one record for equal rows. Its value is pairs of varints: the size of the order key, and a number of rows.
class SortedRows final : public SortedState, private Scratch::Holder {
 public:
  explicit SortedRows(Scratch* scratch) : Holder(scratch), runs_(scratch, spill::RunSet::Use::kScans) {}

  Status fold(std::string_view payload) override {
    RS_CHECK(!is_visiting_, "no row arrives between the steps of a visit");
    for (ByteReader in(payload); !in.done(); ++rows_) {
      const std::string_view key = in.string();
      const uint64_t order_bytes = in.varint();
      if (!in.ok() || order_bytes > key.size() || key.size() > UINT32_MAX) return aggregate::malformed_payload();
      Row* const row = new (pool_.allocate(sizeof(Row) + key.size()))
          Row{static_cast<uint32_t>(key.size()), static_cast<uint32_t>(order_bytes)};
      key.copy(reinterpret_cast<char*>(row + 1), key.size());
      items_.push_back({word_at(key, 0), row});
    }
    if (scratch() == nullptr) return Ok();
    hold(bytes() + items_.size() * sizeof(Item));  // Sorting needs a second array.
    return scratch()->make_room();
  }

  StatusOr<bool> finals_step(const Lines& sink) override {
    if (!is_visiting_ && runs_.empty()) sort();
    aggregate::LineWriter out(sink);
    return visit_step([&](std::string_view key, size_t order_bytes) { out.add(key.substr(order_bytes)); });
  }

  StatusOr<bool> sorted_step(const std::function<void(std::string_view)>& visit) override {
    if (!is_visiting_ && runs_.empty()) sort();
    return visit_step([&](std::string_view key, size_t) { visit(key); });
  }

  StatusOr<bool> snapshot_step(const Groups& sink) override {
    std::string payload;
    const StatusOr<bool> done =
        visit_step([&](std::string_view key, size_t order_bytes) { put_entry(key, order_bytes, &payload); });
    if (!payload.empty()) sink(KeyGroup(0), payload);
    return done;
  }

  void finals(const Lines& sink) override {
    RS_CHECK(runs_.empty(), "only a state in memory is visited in one step");
    for (bool done = false; !done;) done = finals_step(sink).value();
  }
  void snapshot(const Groups& sink) const override {
    RS_CHECK(runs_.empty(), "only a state in memory is visited in one step");
    std::string payload;
    for (const Item& item : items_) put_entry(item.row->key(), item.row->order_bytes, &payload);
    if (!payload.empty()) sink(KeyGroup(0), payload);
  }
  void track_changes(bool on) override { RS_CHECK(!on, "the order is known only at the end"); }
  void take_changed(const Lines&) override {}
  size_t keys() const override { return rows_; }
  size_t bytes() const override { return pool_.bytes() + items_.capacity() * sizeof(Item); }

 private:
  static void put_entry(std::string_view key, size_t order_bytes, std::string* payload) {
    put_string(payload, key);
    put_varint(payload, order_bytes);
  }

  void sort() {
    std::vector<Item> buffer(items_.size());
    sort_by_key(items_, 0, buffer);
  }

  const Row& row_at(size_t index) const {
    const auto later = reinterpret_cast<uintptr_t>(items_[std::min(index + kRowsAhead, items_.size() - 1)].row);
    for (const uintptr_t offset : {0, 64, 128, 192}) __builtin_prefetch(reinterpret_cast<const void*>(later + offset));
    return *items_[index].row;
  }

  Status spill() override {
    if (is_visiting_) return Ok();
    sort();
    return runs_.add(items_.size(), [this](spill::SortedRun& run) {
      std::string value;
      for (size_t begin = 0, end = 0; begin < items_.size(); begin = end) {
        const Row& row = row_at(end++);
        while (end < items_.size() && items_[end].word == items_[begin].word && row_at(end).key() == row.key()) ++end;
        value.clear();
        put_varint(&value, row.order_bytes);
        put_varint(&value, end - begin);
        run.add({items_[begin].word, row.key(), value});
      }
      // A merge may follow, which needs memory.
      items_ = std::vector<Item>();
      pool_.release_all();
      hold(0);
    });
  }

  // Calls visit(key, size of the order key) for the next rows. Returns true after the last one.
  template <class Visit>
  StatusOr<bool> visit_step(Visit visit) {
    if (!is_visiting_ && !runs_.empty()) {
      RS_RETURN_IF_ERROR(spill());
      merger_.emplace(runs_.runs());
    }
    is_visiting_ = true;
    for (size_t bytes = 0; bytes < kStepBytes; bytes += key_.size() + 1, ++visited_) {
      if (!(merger_ ? next_spilled_row() : next_row())) return end_visit();
      visit(key_, order_bytes_);
    }
    return false;
  }

  bool next_row() {
    if (visited_ == items_.size()) return false;
    const Row& row = row_at(visited_);
    key_ = row.key();
    order_bytes_ = row.order_bytes;
    return true;
  }

  bool next_spilled_row() {
    if (repeats_ == 0) {
      const spill::Record* const record = merger_->next();
      if (record == nullptr) return false;
      key_ = record->key;
      for (ByteReader in(record->value); in.ok() && !in.done(); repeats_ += in.varint()) order_bytes_ = in.varint();
      RS_CHECK(repeats_ > 0 && order_bytes_ <= key_.size(), "a record holds what spill() has written");
    }
    --repeats_;
    return true;
  }

  StatusOr<bool> end_visit() {
    if (merger_) RS_RETURN_IF_ERROR(merger_->status());
    RS_CHECK(visited_ == rows_, "each row is visited once");
    merger_.reset();
    visited_ = 0;
    is_visiting_ = false;
    return true;
  }

  spill::BlockPool pool_;
  std::vector<Item> items_;
  spill::RunSet runs_;
  size_t rows_ = 0;  // In memory and in the runs.

  // The position of a visit, and its present row.
  bool is_visiting_ = false;
  std::optional<spill::Merger> merger_;
  size_t visited_ = 0;
  std::string_view key_;
  size_t order_bytes_ = 0, repeats_ = 0;
};
}  // namespace
}  // namespace sorting

std::unique_ptr<SortedState> make_sorted_rows(Scratch* scratch) {
  return std::make_unique<sorting::SortedRows>(scratch);
}
}  // namespace rs
