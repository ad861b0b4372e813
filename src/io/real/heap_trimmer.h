// Returns free pages of the heap to the kernel now and then. By itself malloc returns only the top of a heap, so a
// process that runs for long would keep the memory of its highest peak.
#pragma once
#include <cstdint>

namespace rs::io {
class HeapTrimmer {
 public:
  void step(int64_t now_ns);  // Does nothing until ten seconds after the last time.

 private:
  int64_t last_ns_ = 0;
};
}  // namespace rs::io
