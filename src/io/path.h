// Paths as text; nothing here looks at a disk.
#pragma once
#include <string>
#include <string_view>

namespace rs::io {
// The folder that holds `path`: "/a" for "/a/b", "/" for "/a", "." for a bare name.
inline std::string folder_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

// The path from the root, without "." and doubled slashes; ".." stays, since what it means depends on links.
std::string absolute_path(std::string_view path, std::string_view working_directory);
}  // namespace rs::io
