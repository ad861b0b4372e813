#include "plan/programs/shipped_path.h"

#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace rs {
namespace {
constexpr size_t kMostShippedPathBytes = 1024;
}  // namespace

std::string normal_path(std::string_view path) {
  const bool absolute = path.starts_with('/');
  const std::string whole(path);
  const std::vector<std::string> parts = absl::StrSplit(whole, '/', absl::SkipEmpty());
  std::vector<std::string> kept;
  for (const std::string& part : parts) {
    if (part == ".." && !kept.empty() && kept.back() != "..")
      kept.pop_back();
    else if (part != "." && (part != ".." || !absolute))
      kept.push_back(part);
  }
  return (absolute ? "/" : "") + absl::StrJoin(kept, "/");
}

bool is_shipped_path(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return !name.empty() && name != ".." && path.size() <= kMostShippedPathBytes &&
         path.find('\0') == std::string_view::npos && normal_path(path) == path;
}
}  // namespace rs
