// Finds the rows of a large bucket that may meet one or two inequalities with a row of the other input
// (docs/internals/design/joins.md#ranges). The filter after the join decides. The index leaves out only rows for which
// a comparison is certainly false or null.
#pragma once
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "engine/spill/state_store.h"
#include "operators/join/range_bound.h"
#include "operators/join/specs.h"
#include "rows/value/arena.h"

namespace rs::joins {
// The records of one bucket, sorted by the first inequality, and a tree with the best bound of the second.
class SortedBucket {
 public:
  SortedBucket(std::span<const JoinInequality> inequalities, size_t side, std::string_view records);
  SortedBucket(const SortedBucket&) = delete;
  // Appends the values of the stored rows that may be paired with the row that has these.
  void find(std::string_view values, std::vector<std::string_view>* found);
  size_t bytes() const;

 private:
  using Bounds = std::array<RangeBound, kMostJoinInequalities>;
  struct Row {
    Bounds bounds;
    std::string_view values;
  };
  Bounds bounds_of(std::string_view values, size_t side, rows::Arena* arena) const;
  bool has_null(const Bounds& bounds) const;
  bool has_kinds_of_sorted(const Bounds& bounds) const;
  bool is_before(size_t inequality, const RangeBound& a, const RangeBound& b) const;
  void collect(size_t node, size_t end, const RangeBound& bound, std::vector<std::string_view>* found) const;

  const std::span<const JoinInequality> inequalities_;
  const size_t side_;
  const std::string records_;
  rows::Arena texts_, scratch_;
  std::vector<Row> sorted_;
  std::vector<std::string_view> unsorted_;  // Their bounds are of other kinds.
  std::vector<const RangeBound*> best_;     // A heap of nodes from 1. Each leaf stands for one of sorted_, or none.
};

// The sorted copies of the buckets of one side. They are valid only while its stores do not change.
class RangeIndex {
 public:
  RangeIndex(const JoinSpec& spec, size_t side, size_t most_bytes)
      : inequalities_(spec.inequalities), side_(side), most_bytes_(most_bytes) {}
  // Returns the sorted copy of a page of a bucket, or null if its records should be read one by one.
  SortedBucket* sorted(const StateStore::Entry& bucket, uint32_t page);
  void clear();

 private:
  struct Copy {
    uint32_t passes = 0;  // Sorting pays only for a bucket that is searched several times.
    std::unique_ptr<SortedBucket> sorted;
  };
  const std::span<const JoinInequality> inequalities_;
  const size_t side_, most_bytes_;
  absl::node_hash_map<std::pair<std::string, uint32_t>, Copy> copies_;
  std::pair<std::string, uint32_t> name_;
  size_t bytes_ = 0;
};
}  // namespace rs::joins
