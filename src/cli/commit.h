// The commit from which this program was built. cmake/commit.cmake generates the definition.
#pragma once

namespace rs {
// An abbreviated hash, followed by "-dirty" if the checkout had uncommitted changes; "unknown" outside a checkout.
const char* build_commit();
}  // namespace rs
