#include "node/jobs/job_log_files.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs {
void rotate_if_full(const LogTarget& log, io::Directory* directory) {
  RS_CHECK(!log.path.empty() && log.kept_files >= 0, "a file, and a number of older ones");
  if (log.rotate_bytes == 0 || directory->stat(log.path).value_or(io::FileStat()).size < log.rotate_bytes) return;
  const auto numbered = [&](int number) { return number == 0 ? log.path : absl::StrCat(log.path, ".", number); };
  if (log.kept_files == 0) directory->remove(log.path).IgnoreError();
  for (int number = log.kept_files; number > 0; --number)
    directory->rename(numbered(number - 1), numbered(number)).IgnoreError();
}

void remove_old_job_logs(const std::string& log_root, const std::function<bool(const std::string& job)>& known,
                         int64_t before_wall_ns, io::Directory* directory) {
  const std::string jobs = log_root + "/jobs";
  for (const std::string& job : directory->list(jobs).value_or(std::vector<std::string>())) {
    if (known(job)) continue;
    const std::string folder = absl::StrCat(jobs, "/", job);
    std::vector<std::string> files = directory->list(folder).value_or(std::vector<std::string>());
    for (std::string& file : files) file = absl::StrCat(folder, "/", file);
    const auto is_old_log = [&](const std::string& path) {
      const StatusOr<io::FileStat> stat = directory->stat(path);
      return path.find(".log", folder.size()) != std::string::npos && stat.ok() && stat->mtime_ns < before_wall_ns;
    };
    if (files.empty() || !std::ranges::all_of(files, is_old_log)) continue;
    for (const std::string& path : files) directory->remove(path).IgnoreError();
    directory->remove(folder).IgnoreError();
  }
}
}  // namespace rs
