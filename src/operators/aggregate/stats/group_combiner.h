// The extension of the combiner of stats, top and dedup by which windows give one key several groups.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "operators/aggregate/stats/groups.h"
#include "rows/program/runner.h"

namespace rs::stats {
class GroupDivider {
 public:
  virtual ~GroupDivider() = default;
  // `groups` has the number of each selected row's key, and new keys are numbered in order from 0. Replaces these with
  // the numbers of groups, and returns how many groups there are.
  virtual size_t divide(const rows::RowBatch& batch, rows::Selected selected, std::span<GroupId> groups) = 0;
  // Appends the entries of all groups of the key with that number.
  virtual void write(std::string_view key, GroupId number, const Accumulators& accumulators, std::string* out) = 0;
  virtual void clear() = 0;
  virtual size_t bytes() const = 0;
};

std::unique_ptr<Combiner> make_group_combiner(const Grouping& grouping, Accumulators accumulators,
                                              std::unique_ptr<GroupDivider> divider);
}  // namespace rs::stats
