// The accumulator of `top`: the first rows of each group in the order of their ranks.
#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/block_pool.h"
#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/postponed_writes.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
// The lesser of two rows comes first in the result.
struct RankedRow {
  std::string_view rank, tie_breaker, line;
  auto operator<=>(const RankedRow&) const = default;
  size_t bytes() const { return rank.size() + tie_breaker.size() + line.size(); }
};

class TopRows final : public Accumulator {
 public:
  explicit TopRows(const TopSpec& spec);
  // What a combiner has to run before add(): the spec's program without the steps that only winning rows need.
  const rows::Program& program() { return writes().program(); }

  void grow(size_t groups) override;
  void clear() override;
  void prefetch(std::span<const GroupId> groups) const override;
  size_t bytes() const override { return leaders_.capacity() * sizeof(Leaders) + pool_.bytes(); }

  void add(const GroupedRows& in) override;
  void write(GroupId group, PartWriter& out) const override;
  bool merge(GroupId group, ByteReader& in) override;
  size_t size(GroupId group) const { return leaders_[group].size; }
  std::span<const RankedRow> sorted(GroupId group) const;  // Valid until the next call of any method.

 private:
  struct Sizes {
    uint32_t rank = 0, tie_breaker = 0, line = 0;
  };
  struct Kept {
    uint64_t prefix = 0;     // The first bytes of the rank, which decide most comparisons.
    Sizes* sizes = nullptr;  // The three texts follow them.
    RankedRow row() const;
    bool operator<(const Kept& other) const {
      return prefix != other.prefix ? prefix < other.prefix : row() < other.row();
    }
  };
  // Up to `limit` rows form a heap with the last one of the result in front. Further rows have the rank of that one.
  struct Leaders {
    Kept* rows = nullptr;
    uint32_t size = 0, capacity = 0;
  };

  PostponedWrites& writes() { return writes_ ? *writes_ : writes_.emplace(spec_); }
  bool loses(const Leaders& leaders, std::string_view first_of_rank) const;
  void offer(Leaders& leaders, const RankedRow& row);
  void append(Leaders& leaders, const RankedRow& row);

  const TopSpec& spec_;
  std::optional<PostponedWrites> writes_;  // Only a combiner needs it.
  std::vector<Leaders> leaders_;
  spill::BlockPool pool_;
  std::string rank_;
  mutable std::vector<Kept> sorting_;
  mutable std::vector<RankedRow> sorted_;
};
}  // namespace rs::stats
