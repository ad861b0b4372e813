// The limit on the lines that a task passes on, for code that must produce the same rows again without a ChunkRouter.
#pragma once
#include <cstddef>

#include "engine/operator_spec.h"

namespace rs {
// Returns an operator that refuses the lines which a ChunkRouter with this limit refuses.
OperatorSpecPtr line_limit(size_t max_line_bytes);
}  // namespace rs
