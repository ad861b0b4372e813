// Copies of the evaluator of window functions after some rows of each partition, from which an evaluation can resume.
//
// They follow from the rows, so they are not logged: after a start, the first change of a partition makes them again.
// They count against the task's memory, and spill. A bookmark is placed only after rows that are about as large as it.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/spill/state_store.h"
#include "operators/over/partition.h"
#include "operators/weighted/ordered_store.h"

namespace rs::weighted {
// The methods that return a Status may make any holder of the Scratch spill.
class Bookmarks {
 public:
  using Group = OrderedStore::Group;
  using Totals = std::vector<std::optional<std::string>>;  // See Workspace::fixed_results.

  explicit Bookmarks(Scratch* scratch);

  // Reads the last bookmark before *row, if there is one, into new evaluators. Replaces *row with a lower bound of the
  // rows that they lack. The bytes of the group must last until the next call.
  Status resume(const Group& group, std::string* row, std::initializer_list<over::Partition*> evaluators);
  // Renews, places or removes the bookmark of a row. It is called for each row from that bound on, with the evaluator
  // that has just taken it, or with null if the row has been deleted.
  Status pass(std::string_view row, over::Partition* evaluator);
  // True if a bookmark lies between the last row that has been passed and this one.
  bool has_one_before(std::string_view row) const { return next_.is_valid() && next_.row() < row; }
  uint64_t most_bytes() const { return most_bytes_; }  // A larger evaluator gets no bookmark.

  // The results after the last row of a partition. They are empty unless they have been put. See make_room().
  Totals totals(const Group& group);
  void put_totals(const Group& group, const Totals& totals);
  Status make_room();  // It reports a failed read, after which totals may seem to be absent.

 private:
  const uint64_t most_bytes_;
  OrderedStore places_;             // The count of a row is the number of its bookmark.
  StateStore evaluators_, totals_;  // By that number, and by the group.
  OrderedStore::Cursor next_;
  Group group_;
  int64_t last_number_ = 0;
  uint64_t passed_rows_ = 0, passed_bytes_ = 0;  // Since the last bookmark.
  std::string bytes_;
};
}  // namespace rs::weighted
