// The limit on the lines that a task passes on. Sources bound what they read, but a stage may lengthen a line.
#pragma once
#include <cstddef>
#include <string_view>

#include "engine/operator_spec.h"

namespace rs {
// Returns the error for a line that is longer than a job with this limit allows.
Status check_made_line(std::string_view line, size_t max_line_bytes);
// Returns an operator that refuses such lines, for code that must produce the same rows again without a ChunkRouter.
OperatorSpecPtr line_limit(size_t max_line_bytes);
}  // namespace rs
