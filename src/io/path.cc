#include "io/path.h"

#include <algorithm>

#include "base/check.h"

namespace rs::io {
std::string absolute_path(std::string_view path, std::string_view working_directory) {
  RS_CHECK(working_directory.starts_with('/'), "a working directory is absolute");
  const std::string whole =
      path.starts_with('/') ? std::string(path) : std::string(working_directory) + "/" + std::string(path);
  std::string clean;
  for (size_t begin = 0; begin < whole.size();) {
    const size_t end = std::min(whole.find('/', begin), whole.size());
    const std::string_view part = std::string_view(whole).substr(begin, end - begin);
    if (!part.empty() && part != ".") clean.append("/").append(part);
    begin = end + 1;
  }
  return clean.empty() ? "/" : clean;
}
}  // namespace rs::io
