// What the user allows one run of a program, with all that it forks. 0 stands for the default
// (docs/guides/programs.md).
#pragma once
#include <cstdint>

namespace rs {
struct ProgramLimits {
  uint64_t timeout_ms = 0;  // for one batch
  uint64_t memory_bytes = 0;
  uint64_t processes = 0;
  bool operator==(const ProgramLimits&) const = default;
};
}  // namespace rs
