// Reads a column of CSV or JSON as a vector of words, for a function that takes its cells as numbers.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "rows/vector/vector.h"

namespace rs::rows {
class CellWords {
 public:
  // Returns nothing unless each of the rows is null or a short exact number, all have the same scale, and the first is
  // a cell or a decimal from the input. The result stands for those numbers without their spelling, and is valid until
  // the next call.
  std::optional<Vector> read(const Value* values, Selected rows);

 private:
  std::vector<int64_t> words_;
  std::vector<uint8_t> nulls_;
  uint32_t skipped_batches_ = 0;  // A column whose batch did not agree is left alone for some time.
};
}  // namespace rs::rows
