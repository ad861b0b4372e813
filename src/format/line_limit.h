// How long a line of input may be.
#pragma once
#include <cstddef>

namespace rs {
constexpr size_t kDefaultLineLimitBytes = 1u << 20;   // Applies unless the job sets a limit.
constexpr size_t kLargestLineLimitBytes = 16u << 20;  // The highest limit that a job may set.
}  // namespace rs
