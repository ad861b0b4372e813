#include "connectors/tail/unseen_logs.h"

#include <algorithm>
#include <optional>
#include <set>

#include "connectors/tail/rotation.h"
#include "io/path.h"

namespace rs {
namespace {
// Returns app.log for app.log.1 and app.log-20261218.gz.
std::optional<std::string> log_of_rotated_name(const std::string& name) {
  for (size_t end = name.find_first_of(".-_", 1); end != name.npos; end = name.find_first_of(".-_", end + 1)) {
    const std::optional<RotatedName> rotated = rotated_name(name, name.substr(0, end));
    if (rotated && rotated->typical && !rotated->inside) return name.substr(0, end);
  }
  return std::nullopt;
}

// A read-only view whose listings also have the log of each recently rotated file.
class DirectoryWithLogs final : public io::Directory {
 public:
  DirectoryWithLogs(io::Directory* disk, int64_t since_ns) : disk_(*disk), since_ns_(since_ns) {}

  StatusOr<std::vector<std::string>> list(const std::string& path) override {
    RS_ASSIGN_OR_RETURN(names, disk_.list(path));
    std::set<std::string> all(names.begin(), names.end());
    for (const std::string& name : names) {
      const std::optional<std::string> log = log_of_rotated_name(name);
      if (!log || all.contains(*log)) continue;
      const StatusOr<io::FileStat> file = disk_.stat(path + "/" + name);
      if (file.ok() && file->type == io::FileStat::Type::kRegular && file->mtime_ns > since_ns_) all.insert(*log);
    }
    return std::vector(all.begin(), all.end());
  }
  StatusOr<io::FileStat> stat(const std::string& path) override { return disk_.stat(path); }

  StatusOr<std::unique_ptr<io::File>> open_like(const std::string&, io::OpenMode, const std::string&) override {
    return only_lists();
  }
  Status make(const std::string&) override { return only_lists(); }
  Status rename(const std::string&, const std::string&) override { return only_lists(); }
  Status remove(const std::string&) override { return only_lists(); }
  Status sync(const std::string&) override { return only_lists(); }

 private:
  static Status only_lists() { return absl::UnimplementedError("this view only lists files"); }

  io::Directory& disk_;
  const int64_t since_ns_;
};
}  // namespace

std::vector<std::string> find_unseen_logs(const LogFinder& find_logs, int64_t since_ns, io::Directory* directory) {
  std::set<std::string> with_matching_files;
  for (const std::string& path : find_logs(*directory)) {
    const std::string name = base_name(path);
    if (const std::optional<std::string> log = log_of_rotated_name(name))
      with_matching_files.insert(path.substr(0, path.size() - name.size()) + *log);
  }
  DirectoryWithLogs view(directory, since_ns);
  std::vector<std::string> logs = find_logs(view);
  std::erase_if(logs, [&](const std::string& path) {
    if (with_matching_files.contains(path) || directory->stat(path).ok()) return true;
    // A pattern such as */app.log yields a name for each directory, whatever is in it.
    return !std::ranges::contains(view.list(io::folder_of(path)).value_or(std::vector<std::string>()), base_name(path));
  });
  return logs;
}
}  // namespace rs
