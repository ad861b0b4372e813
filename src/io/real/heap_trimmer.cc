#include "io/real/heap_trimmer.h"

#include <malloc.h>

#include "base/check.h"
#include "base/time.h"

namespace rs::io {
void HeapTrimmer::step(int64_t now_ns) {
  RS_CHECK(now_ns >= last_ns_, "the clock is monotonic");
  if (now_ns - last_ns_ < 10 * kSecond) return;
  last_ns_ = now_ns;
  ::malloc_trim(0);
}
}  // namespace rs::io
