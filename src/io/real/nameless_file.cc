#include "io/real/nameless_file.h"

#include <cstdlib>

#include "io/real/real.h"

namespace rs::io {
StatusOr<std::unique_ptr<File>> open_nameless_file() {
  const char* const variable = std::getenv("TMPDIR");
  return real_directory()->open_temporary(variable != nullptr && *variable != '\0' ? variable : "/tmp");
}
}  // namespace rs::io
