// Keeps the values of large distinct counts apart from their groups, in a state that has to look its groups up
// (docs/internals/design/memory.md#large-groups). Each value is a key of a store, and the set of the group stays empty.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/aggregate.h"
#include "engine/spill/state_store.h"
#include "operators/aggregate/stats/value_keeper.h"

namespace rs::stats {
class LargeSets {
 public:
  // The accumulators and the Scratch must outlive this object.
  LargeSets(const Accumulators& accumulators, Scratch* scratch);
  static bool has_sets(const Accumulators& accumulators);

  bool empty() const { return counts_.empty(); }
  bool may_take_any() const { return !empty() || accumulators_.bytes() > most_set_bytes_; }

  // Takes the values of the group out of each set that is large, or has been. REQUIRES: no run has others of them.
  void take(std::string_view key, GroupId group);
  Status store_taken();  // It may make any holder of the Scratch spill.

  void prepare_result(std::string_view key, GroupId group);  // Tells the accumulators the counts.

  // Each value becomes an entry of its group. See AggregateState for these two.
  StatusOr<bool> snapshot_step(const AggregateState::Groups& sink);
  void share_with(LargeSets* empty) { values_.share_with(&empty->values_); }

 private:
  struct Set {
    uint32_t index = 0;  // Of the accumulator.
    DistinctCount* accumulator = nullptr;
  };
  struct Taken {
    std::string name, values;
  };
  const std::string& name_of(std::string_view key, const Set& set);

  const Accumulators& accumulators_;
  const uint64_t most_set_bytes_;
  std::vector<Set> sets_;
  StateStore values_;                                  // A key is the name of a set, followed by a value.
  absl::flat_hash_map<std::string, uint64_t> counts_;  // By the name of the set.
  std::vector<Taken> taken_;
  std::string name_;
};
}  // namespace rs::stats
