#include "plan/table/input_files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/file/inputs.h"
#include "connectors/partitioned/partitioning.h"

namespace rs {
namespace {
// Hadoop and Spark keep markers and unfinished files under names that start with an underscore. Such a name is data
// only if the job spells it, or if a sink can have written it: a file NAME.parquet, a directory NAME=VALUE, or a
// partition of release 0.3.0.
bool is_leftover(const std::string& path, const SourceSpec& source) {
  const auto is_spelled = [&](const std::string& name) {
    return std::ranges::any_of(source.paths, [&](const PathPattern& pattern) {
      const std::vector<std::string> parts = absl::StrSplit(pattern.text, '/');
      return std::ranges::any_of(parts, [&](const std::string& part) {
        return part == name || (pattern.glob && part.starts_with('_') && matches(part, name));
      });
    });
  };
  const std::vector<std::string> names = absl::StrSplit(path, '/');
  return std::ranges::any_of(names, [&](const std::string& name) {
    if (!name.starts_with('_') || is_spelled(name)) return false;
    if (&name == &names.back()) return !name.ends_with(".parquet");
    return name.find('=') == std::string::npos && !is_parquet_part(names.back());
  });
}
}  // namespace

StatusOr<std::vector<InputPath>> list_inputs(const SourceSpec& source, io::Directory& files) {
  RS_ASSIGN_OR_RETURN(inputs, expand_inputs(source, files));
  if (!source.is_container() || inputs.empty()) return std::move(inputs);
  std::erase_if(inputs, [&](const InputPath& input) { return is_leftover(input.path, source); });
  if (!inputs.empty()) return std::move(inputs);
  const std::string& path = source.paths[0].text;
  return make_error(ErrorId::kNoInput, path + " has only files whose paths have a name that starts with an underscore",
                    {{"next", "spell such a name in the pattern, or read subdirectories with DIRECTORY/**/*.parquet"}});
}
}  // namespace rs
