// Finds the rows of a large bucket by their time, so that a frequent key does not cost a pass over the bucket for each
// row of the other input. It holds sorted copies, which are valid only while the store does not change.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "operators/join/join_state.h"

namespace rs::joins {
class BucketIndex {
 public:
  // The rows with times from `from` to `to`. They are valid until the next call, or until the store makes room.
  std::span<const JoinRecord> find(StateStore* store, const StateStore::Key& bucket, int64_t from, int64_t to);
  void clear();

 private:
  struct Copy {
    uint32_t passes = 0;  // Sorting pays only for a bucket that is searched often.
    std::string records;
    std::vector<JoinRecord> sorted;
  };
  bool sort_if_frequent(const StateStore::Entry& bucket);

  absl::node_hash_map<std::string, Copy> copies_;
  size_t bytes_ = 0;
  std::vector<JoinRecord> found_;
};
}  // namespace rs::joins
