// The order of values that have a Collation.
#pragma once
#include <string>

#include "rows/value/value.h"

namespace rs::rows {
inline bool share_collation(const Value& a, const Value& b) {
  return a.collation() != Collation::kByValue && a.collation() == b.collation();
}

// Returns -1, 0 or 1. REQUIRES: share_collation(a, b).
int compare_collated(const Value& a, const Value& b);
}  // namespace rs::rows
