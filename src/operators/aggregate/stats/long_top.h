// The accumulator of a `top` with so many rows that one group may be larger than memory. Its parts are those of
// TopRows.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operators/aggregate/lines.h"
#include "operators/aggregate/stats/top_rows.h"
#include "operators/aggregate/stats/value_keeper.h"

namespace rs::stats {
class LongTop final : public ValueKeeper {
 public:
  explicit LongTop(const TopSpec& spec) : spec_(spec), rows_(spec) {}

  void grow(size_t groups) override { rows_.grow(groups); }
  void clear() override { rows_.clear(); }
  void prefetch(std::span<const GroupId> groups) const override { rows_.prefetch(groups); }
  size_t bytes() const override { return rows_.bytes(); }
  void add(const GroupedRows& in) override { rows_.add(in); }
  void write(GroupId group, PartWriter& out) const override { rows_.write(group, out); }
  bool merge(GroupId group, ByteReader& in) override { return rows_.merge(group, in); }
  std::optional<rows::Value> result(GroupId /*group*/, rows::Arena* /*arena*/) const override { return rows::Value(); }

  size_t count_values(GroupId group) const override { return rows_.size(group); }
  void visit_sorted(GroupId group, const Visit& visit) const override;
  void begin_spilled(GroupId group, uint64_t count) override;
  void take_spilled(std::string_view order, std::string_view part) override;

  void print_passed(aggregate::LineWriter& out);  // Prints the rows that take_spilled() has chosen so far.
  void print(GroupId group, aggregate::LineWriter& out);

 private:
  void pass(const RankedRow& row);

  const TopSpec& spec_;
  TopRows rows_;
  mutable uint64_t visited_ = 0;  // It makes the orders of equal rows differ.

  // These belong to the group whose spilled rows are passing.
  bool is_passing_ = false;
  std::vector<RankedRow> held_;  // Its rows in memory that have yet to pass, in descending order.
  uint64_t chosen_ = 0;
  std::string last_rank_;
  std::vector<std::string> lines_;
};
}  // namespace rs::stats
