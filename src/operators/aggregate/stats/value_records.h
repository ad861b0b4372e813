// The spilled form of a state whose aggregates keep values. A group has one record with most of its parts. If an
// aggregate has many values in it, a record with their count follows, and then one for each value. Merging the runs
// thereby sorts the values, and the result is found as they pass.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "engine/spill/run_set.h"
#include "operators/aggregate/stats/accumulator.h"

namespace rs::stats {
// Appends bytes that have the order of the keys, and of which none are a prefix of others.
void put_ended_key(std::string_view key, std::string* out);

class ValueRecords {
 public:
  explicit ValueRecords(Accumulators* accumulators) : accumulators_(*accumulators) {}

  void write(uint64_t rank, std::string_view key, GroupId group, spill::SortedRun& run);

  struct Name {
    std::string key;                 // Of the group.
    std::optional<uint32_t> keeper;  // The index of the accumulator, unless this is the first record of the group.
    std::optional<std::string_view> order;  // Of a value.
  };
  static Name name_of(std::string_view record_key);
  // Appends the entry of a record that has a keeper. That of a count has none.
  static void put_entry(const Name& name, std::string_view value, std::string* payload);

  // Reads until the merger pauses, and calls `print` for each group that is complete.
  using Merge = std::function<void(GroupId group, std::string_view entries)>;
  using Print = std::function<void(std::string_view key, GroupId group)>;
  void read(spill::Merger& records, const Merge& merge, const Print& print);

 private:
  Accumulators& accumulators_;
  PartWriter writer_;
  std::string record_key_, value_;
  std::optional<std::string> open_key_;  // Of the group that is being read.
  GroupId open_group_ = 0;
};
}  // namespace rs::stats
