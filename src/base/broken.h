// Tests only: breaks one rule for as long as it lives (base/variants.h).
#pragma once
#include "base/variants.h"

namespace rs {
struct ScopedVariant {
  explicit ScopedVariant(Variant variant) { broken_variant = variant; }
  ~ScopedVariant() { broken_variant = Variant::kNone; }
};
}  // namespace rs
