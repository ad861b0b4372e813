#include "plan/sample/input_files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/file/inputs.h"
#include "connectors/partitioned/partitioning.h"
#include "plan/sample/select_files.h"
#include "plan/sample/workbooks.h"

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
    if (&name == &names.back()) return !name.ends_with("." + std::string(source.codec->name));
    return name.find('=') == std::string::npos && !is_parquet_part(names.back());
  });
}

// list_inputs() reports whatever is wrong with the paths.
StatusOr<std::vector<InputPath>> list_selected_inputs(const JobSpec& job, size_t input, io::Directory& files) {
  const SourceSpec& source = job.source_of(input);
  if (source.format == TableFormat::kNone || source.scheme != "file" || leading_filters(job, input).empty())
    return list_inputs(source, files);
  std::vector<std::string> paths = list_paths(source, files).value_or(std::vector<std::string>());
  if (source.is_container()) std::erase_if(paths, [&](const std::string& path) { return is_leftover(path, source); });
  const std::vector<size_t> kept = select_files(job, input, paths, [&](size_t file) -> StatusOr<TableSample> {
    RS_ASSIGN_OR_RETURN(found, list_files({source.scheme, {{paths[file]}}}, files));
    return sample_file(paths[file], found.at(0).stat.size, files, source.codec == nullptr);
  });
  if (kept.size() == paths.size()) return list_inputs(source, files);
  RS_CHECK(!kept.empty(), "one file remains to name the columns");
  SourceAddress needed{source.scheme};
  for (const size_t file : kept) needed.paths.push_back({paths[file]});
  return list_files(needed, files);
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

StatusOr<std::vector<InputPath>> list_needed_inputs(const JobSpec& job, size_t input, io::Directory& files) {
  RS_ASSIGN_OR_RETURN(inputs, list_selected_inputs(job, input, files));
  RS_RETURN_IF_ERROR(check_no_workbooks(job.source_of(input), inputs, files));
  return std::move(inputs);
}
}  // namespace rs
