// Creates a file that people own, unlike those of a state or a node.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::io {
// Fails if the path exists, also as a link. The umask applies to its mode.
Status create_file(const std::string& path, std::string_view bytes, bool executable);
}  // namespace rs::io
