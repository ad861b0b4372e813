// The fast path of as_time(), for loops over many rows.
#pragma once
#include "rows/value/times.h"
#include "rows/value/value.h"

namespace rs::rows {
// If `from` is a Unix time in whole seconds or milliseconds, sets *to as as_time() would, and returns true. The two may
// be the same object. The result is built in place, because copying a value that was just changed stalls the processor.
inline bool convert_whole_unix_time(const Value& from, Value* to) {
  constexpr int64_t kMostSeconds = 100'000'000'000;
  if (from.type != Type::kInteger || from.integer < 0 || from.integer >= 1000 * kMostSeconds) return false;
  const int64_t micros = from.integer * (from.integer < kMostSeconds ? kSecondMicros : 1000);
  *to = from;
  to->type = Type::kTime;
  to->mark = DecimalMark::kPlain;
  to->integer = micros;
  return true;
}
}  // namespace rs::rows
