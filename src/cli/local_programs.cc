#include "cli/local_programs.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "plan/programs/recognize_operators.h"

namespace rs {
void resolve_local_programs(JobSpec* job, const Console& console, io::Directory* files) {
  const std::string path = console.environment("PATH").value_or("");
  prefer_programs(job, [&](const std::string& name) {
    RS_CHECK(!name.empty() && name.find('/') == name.npos, "the name is that of a verb");
    for (const absl::string_view directory : absl::StrSplit(path, ':', absl::SkipEmpty())) {
      const StatusOr<io::FileStat> found = files->stat(absl::StrCat(directory, "/", name));
      if (found.ok() && found->type == io::FileStat::Type::kRegular && found->executable) return true;
    }
    return false;
  });
  recognize_operators(job, files);
}
}  // namespace rs
