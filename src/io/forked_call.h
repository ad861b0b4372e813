// Calls a function in a copy of this process. A prompt runs each job in that way, because a job takes over the signals
// of its process for good, and can fork its guardian only before the first thread.
#pragma once
#include <functional>
#include <string>

#include "base/status.h"

namespace rs::io {
struct ForkedResult {
  std::string reply;  // What the function returned. It is empty if a signal ended the copy.
  int signal = 0;     // That signal, or zero.
};

// Waits until the copy has ended. There, an interrupt has its default effect, and the end of this process sends TERM.
// REQUIRES: this process has one thread, and no buffered output.
StatusOr<ForkedResult> call_forked(const std::function<std::string()>& function);
}  // namespace rs::io
