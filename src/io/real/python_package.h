// Makes `import rainstorm` work in an operator, whichever interpreter or virtual environment runs it. The binary
// contains the package (python/rainstorm), and unpacks it into a cache directory that is named after its content.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "io/child.h"

namespace rs::io {
// Unpacks the package below the first usable directory of `caches`, and returns the entry for PYTHONPATH. A cache is
// created if it is missing, and is usable only if no other user can write to it. Files that are missing or differ are
// replaced atomically, so any number of processes may call this at once, and a damaged cache repairs itself.
StatusOr<std::string> unpack_python_package(const std::vector<std::string>& caches);

// Returns the command with the package first in its PYTHONPATH. It tries the user's cache directory and then temporary
// directories. If none is writable, it logs a warning: the operator may not need the package, or may have it installed.
ChildSpec with_python_package(ChildSpec command);
}  // namespace rs::io
