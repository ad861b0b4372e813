#include "connectors/file/output.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "io/path.h"

namespace rs {
namespace {
bool same_file(const io::FileStat& a, const io::FileStat& b) { return a.device == b.device && a.inode == b.inode; }

// By component, as a pattern is expanded. Both are absolute.
bool pattern_takes(const std::string& left, const std::string& right) {
  size_t a = 1, b = 1;
  while (a <= left.size() && b <= right.size()) {
    const size_t left_end = std::min(left.find('/', a), left.size());
    const size_t right_end = std::min(right.find('/', b), right.size());
    if (!matches(left.substr(a, left_end - a), right.substr(b, right_end - b))) return false;
    a = left_end + 1;
    b = right_end + 1;
  }
  return a > left.size() && b > right.size();
}

Status refused(const std::string& path, const std::string& why, const char* next) {
  return make_error(ErrorId::kOutputIsInput, "the output " + quote_word(path) + " " + why, {{"next", next}});
}
}  // namespace

Status check_output(const std::string& path, const SourceAddress& source, const std::vector<InputPath>& inputs,
                    const std::string& working_directory, io::Directory& files) {
  RS_CHECK(!path.empty(), "an output has a name");
  constexpr const char* kOther = "write to another file, and rename it afterwards";
  if (const auto output = files.stat(path); output.ok()) {
    for (const InputPath& input : inputs)
      if (same_file(*output, input.stat)) return refused(path, "is also the input " + quote_word(input.path), kOther);
    // The files that a filter skips are not among `inputs`.
    if (source.scheme == "file")
      for (const std::string& input : list_paths(source, files).value_or(std::vector<std::string>()))
        if (const auto stat = files.stat(input); stat.ok() && same_file(*output, *stat))
          return refused(path, "is also the input " + quote_word(input), kOther);
  }
  if (source.connector().list == list_folder) {
    const auto read = files.stat(source.paths.front().text), written = files.stat(io::folder_of(path));
    if (read.ok() && written.ok() && same_file(*read, *written))
      return refused(path, "is in the source directory", "write to another directory");
  }
  const std::string whole = io::absolute_path(path, working_directory);
  for (const PathPattern& pattern : source.paths)
    if (pattern.glob && pattern_takes(io::absolute_path(pattern.text, working_directory), whole))
      return refused(path, "matches the source pattern " + pattern.text, "choose an output name that does not match");
  return Ok();
}
}  // namespace rs
