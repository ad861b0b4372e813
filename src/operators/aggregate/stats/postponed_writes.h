// Most rows lose in `top`, so their texts are never needed. This takes the steps that write those texts out of the
// program, and runs them for one row at a time.
#pragma once
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
class PostponedWrites {
 public:
  explicit PostponedWrites(const TopSpec& spec);  // The spec must outlive this object.

  // The program for the combiner.
  const rows::Program& program() const { return writes_.empty() ? spec_.program : program_; }
  // The text of a row in the slot of the tie breaker or of the line. It lies in the batch or in its arena.
  std::string_view text(rows::Slot slot, const GroupedRows& in, uint32_t row);

 private:
  struct Postponed {
    rows::Slot slot = 0;
    std::vector<rows::Slot> inputs;
    std::unique_ptr<rows::FormatStep> writer;
  };

  const TopSpec& spec_;
  rows::Program program_;
  std::vector<Postponed> writes_;
  std::vector<rows::Column> one_row_;
};
}  // namespace rs::stats
