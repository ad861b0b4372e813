// Temporary space for code that has no directory of its own.
#pragma once
#include "io/file.h"

namespace rs::io {
// Creates a file in TMPDIR or /tmp, which vanishes when it is closed. Any thread may call it.
StatusOr<std::unique_ptr<File>> open_nameless_file();
}  // namespace rs::io
