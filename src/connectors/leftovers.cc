#include "connectors/leftovers.h"

#include <algorithm>

namespace rs {
bool has_leftover(std::string_view path) {
  static constexpr std::string_view kNames[] = {"_temporary",
                                                "_SUCCESS",
                                                "_metadata",
                                                "_common_metadata",
                                                "_spark_metadata",
                                                "_delta_log",
                                                "_impala_insert_staging",
                                                "__magic"};
  static constexpr std::string_view kPrefixes[] = {"_committed_",       "_started_",       "_tmp.",
                                                   "_rainstorm-probe-", ".spark-staging-", ".hive-staging"};
  while (!path.empty()) {
    const std::string_view name = path.substr(0, path.find('/'));
    const auto begins_name = [name](std::string_view prefix) { return name.starts_with(prefix); };
    if (std::ranges::count(kNames, name) > 0 || std::ranges::any_of(kPrefixes, begins_name) ||
        name.ends_with("_$folder$") || name.ends_with("._COPYING_") ||
        (name.starts_with('.') && name.ends_with(".crc")))
      return true;
    path.remove_prefix(std::min(path.size(), name.size() + 1));
  }
  return false;
}
}  // namespace rs
