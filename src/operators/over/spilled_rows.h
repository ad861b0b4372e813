// The counted values of a frame that has become too large for memory.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/spill/scratch.h"
#include "operators/weighted/group_aggregate.h"

namespace rs::over {
// Each method may make any holder of the Scratch spill. After an error, rows may seem to be absent.
class SpilledRows final : public weighted::GroupRows {
 public:
  explicit SpilledRows(Scratch* scratch) : store_(scratch), cursor_(&store_) {}
  // True if a frame whose values take so much memory should move them here.
  static bool is_due(const Scratch* scratch, size_t bytes) {
    return scratch != nullptr && bytes > std::max<uint64_t>(scratch->state_bytes() / 16, 64U << 10U);
  }

  int64_t add(std::string_view row, int64_t weight) override {
    const int64_t count = store_.add(group_, row, weight);
    const int64_t more = (count != 0 ? 1 : 0) - (count != weight ? 1 : 0);
    size_ += more;
    row_bytes_ += more * std::ssize(row);
    status_.Update(store_.make_room());
    return count;
  }
  weighted::OrderedStore::Cursor& seek(std::string_view from) override {
    status_.Update(store_.make_room());
    cursor_.seek(group_, from);
    return cursor_;
  }
  int64_t step_back(std::string* row) override { return store_.step_back(group_, row); }

  // Calls visit(row, count) in the order of the rows.
  template <class Visit>
  void for_each(Visit visit) {
    for (seek(""); cursor_.is_valid() && status().ok(); cursor_.next()) visit(cursor_.row(), cursor_.count());
  }
  uint64_t size() const { return static_cast<uint64_t>(size_); }  // The number of different rows.
  uint64_t row_bytes() const { return static_cast<uint64_t>(row_bytes_); }
  const Status& status() {
    status_.Update(store_.make_room());
    return status_;
  }

 private:
  const weighted::OrderedStore::Group group_ = std::string_view("frame");
  weighted::OrderedStore store_;
  weighted::OrderedStore::Cursor cursor_;
  int64_t size_ = 0, row_bytes_ = 0;
  Status status_;
};
}  // namespace rs::over
