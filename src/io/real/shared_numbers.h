// A few numbers in memory that one process writes and another one reads, without a system call for each. The memory is
// freed when both have released it or ended.
#pragma once
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "base/status.h"

namespace rs::io {
struct SharedNumbers {
  int64_t id = 0;  // Other processes of the same user find them by it.
  std::array<std::atomic<int64_t>, 2> values = {};
};

StatusOr<std::shared_ptr<SharedNumbers>> create_shared_numbers();
std::shared_ptr<const SharedNumbers> find_shared_numbers(int64_t id);  // Null if their process has ended.
}  // namespace rs::io
