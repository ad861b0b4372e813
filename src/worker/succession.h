// What the process that has filled an update in place takes along to the next layout (design.md V11).
#pragma once
#include <cstdint>
#include <memory>

#include "base/uuid.h"
#include "engine/task/kept_layout.h"

namespace rs {
struct Succession {
  Uuid spec;   // Of that layout.
  Epoch last;  // Of the one before.
  KeptLayout kept;
  uint64_t log_bytes = 0;              // Of the logs that the circuit continues.
  std::shared_ptr<KeptLayout> unused;  // It may take seconds to free.
};
}  // namespace rs
