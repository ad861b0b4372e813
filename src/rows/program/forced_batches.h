// Lets the suites check that no result depends on the form of a vector or on the borders of batches
// (docs/internals/design/rows.md#vectors).
#pragma once
#include <cstdint>

namespace rs::rows {
struct ForcedBatches {
  enum class Kind : uint8_t {
    kNone,
    kValues,  // Each step gets only values.
    kRandom,  // Batches end at random rows, and a random half of the steps gets only values.
  };
  Kind kind = Kind::kNone;
  uint32_t seed = 1;
};
inline ForcedBatches forced_batches;  // It is set before any thread starts.
}  // namespace rs::rows
