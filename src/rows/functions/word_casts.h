// Casts whose results are vectors of words. Each result is valid until its buffers are used again.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "rows/vector/vector.h"

namespace rs::rows {
Vector dates_of_times(const Vector& times, Selected rows, std::vector<int64_t>* buffer);  // REQUIRES: has_times().

class DecimalWords {
 public:
  // It takes short exact numbers, and texts that spell them, as change logs write decimals. Returns nothing if any
  // value is of another kind, needs rounding, or does not fit.
  std::optional<Vector> cast(const Vector& from, Selected rows, int64_t precision, int64_t scale);

 private:
  std::vector<int64_t> words_;
  std::vector<uint8_t> nulls_;
};
}  // namespace rs::rows
