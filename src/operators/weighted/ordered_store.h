// Counts byte strings, called rows, in groups, and keeps the rows of each group in order. It may be larger than memory.
//
// Each group is a B+tree whose pages are values of a StateStore, so a small group is one value, and changing a row
// searches a number of pages that is logarithmic in the size of its group. Pages are never merged; an empty one is
// removed. The rules of StateStore about make_room() and errors apply.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/state_store.h"

namespace rs::weighted {
class OrderedStore {
 public:
  using Group = StateStore::Key;
  using Visit = std::function<void(std::string_view group, std::string_view row, int64_t count)>;
  class Cursor;

  explicit OrderedStore(Scratch* scratch) : roots_(scratch), pages_(scratch) {}

  // Returns the new count. A row whose count is zero is not stored.
  int64_t add(const Group& group, std::string_view row, int64_t weight);
  // Replaces *row with the greatest row before it, and returns its count. Returns zero if there is none.
  int64_t step_back(const Group& group, std::string* row);
  bool has(const Group& group) { return roots_.get(group).has_value(); }
  void clear();
  void clear(const Group& only_group);  // REQUIRES: no other group has rows.
  // Visits the next few MiB of rows, in no order. See StateStore::scan_step().
  StatusOr<bool> scan_step(const Visit& visit);

  void share_with(OrderedStore* empty) {  // See AggregateState.
    roots_.share_with(&empty->roots_);
    pages_.share_with(&empty->pages_);
  }
  void copy_to(OrderedStore* empty) {  // See StateStore for these two.
    roots_.copy_to(&empty->roots_);
    pages_.copy_to(&empty->pages_);
  }
  void swap(OrderedStore* other) {
    roots_.swap(&other->roots_);
    pages_.swap(&other->pages_);
    std::swap(last_page_, other->last_page_);
  }
  void prefetch(std::span<const Group> groups) const { roots_.prefetch(groups); }
  Status make_room();
  bool has_spilled() const { return roots_.has_spilled() || pages_.has_spilled(); }
  size_t groups() const { return roots_.keys(); }
  size_t bytes() const { return roots_.bytes() + pages_.bytes(); }

 private:
  static constexpr int64_t kRoot = 0;
  class Page;
  struct Splice;
  // A page on the way from the root to a leaf, and the entry that leads on.
  struct Turn {
    int64_t page = kRoot;
    size_t index = 0;
  };
  // The leaf has the rows from `lower` up to `upper`. All three refer to pages.
  struct Leaf {
    int64_t page = kRoot;
    std::string_view bytes = {};
    std::optional<std::string_view> lower = {}, upper = {};
  };

  Leaf find_leaf(const Group& group, std::string_view row, bool is_before_row);
  std::string_view read(const Group& group, int64_t page);
  void write(const Group& group, int64_t page, std::string_view bytes);
  void erase(const Group& group, int64_t page);
  StateStore::Key page_key(const Group& group, int64_t page);
  void change(const Group& group, int64_t page, Page old, Splice splice);
  Page edit(const Group& group, int64_t page, const Page& old, const Splice& splice);
  void split(const Group& group, int64_t page, const Page& full);
  void lift_only_child(const Group& group, Page root);

  StateStore roots_, pages_;
  int64_t last_page_ = kRoot;
  bool has_scanned_roots_ = false;
  std::vector<Turn> path_;
  std::string entry_, left_, right_, key_;
};

// Reads the rows of a group in order. It has a copy of its leaf, so the store may spill or change meanwhile. It then
// sees the changes of later rows or not.
class OrderedStore::Cursor {
 public:
  explicit Cursor(OrderedStore* store) : store_(*store) {}

  // Moves to the first row that is not less than `from`. The bytes of the group must last until the next call.
  void seek(const Group& group, std::string_view from);
  void next();
  bool is_valid() const { return count_ != 0; }
  std::string_view row() const { return row_; }  // It is valid until the cursor moves.
  int64_t count() const { return count_; }

 private:
  void load(std::string_view from);

  OrderedStore& store_;
  Group group_;
  std::string leaf_, upper_, from_;
  bool has_upper_ = false;
  size_t next_ = 0;
  std::string_view row_;
  int64_t count_ = 0;
};

// A loop over the keys calls this in each round. *prefetched counts the keys that have been prefetched.
template <class Store>
void prefetch_from(size_t next, std::span<const StateStore::Key> keys, const Store& store, size_t* prefetched) {
  constexpr size_t kKeysAtOnce = 32;
  if (next < *prefetched) return;
  *prefetched = std::min(keys.size(), next + kKeysAtOnce);
  store.prefetch(keys.subspan(next, *prefetched - next));
}
}  // namespace rs::weighted
