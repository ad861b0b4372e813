// Finds the files of one log on the disk. kUnavailable from any function here means that files were renamed during
// the search, which has to be repeated.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/tail/mark.h"
#include "connectors/tail/rotation.h"
#include "io/file.h"

namespace rs {
Status files_moved();
inline bool is_same_inode(const io::FileStat& a, const io::FileStat& b) {
  return a.device == b.device && a.inode == b.inode;
}

struct FoundFile {
  std::string path;
  io::FileStat stat;
  std::optional<RotatedName> name;
  std::unique_ptr<io::File> text;  // Null until it is opened.
  bool packed = false;
  FileAge age() const { return {stat.mtime_ns, name}; }
};

class LogSearch {
 public:
  using IsOpen = std::function<bool(const io::FileStat&)>;
  // find() and find_copy() pass over the files for which `is_open` holds. The arguments outlive the search.
  LogSearch(const LogMark& log, io::Directory* directory, const IsOpen& is_open);

  std::optional<RotatedName> name_of(const std::string& path) const;
  // The rotated files in the log's folders, oldest first. `below` adds those in their sub-folders.
  StatusOr<std::vector<FoundFile>> rotated(bool below = false);
  // False: it is damaged, forbidden, or in a format that can't be read.
  StatusOr<bool> open(FoundFile* file);
  // The marked file or a rotated copy of it, opened: in the log's folders, below them, or beside them.
  StatusOr<std::optional<FoundFile>> find(const TailMark& mark);
  // A rotated copy in the log's folders, opened.
  StatusOr<std::optional<FoundFile>> find_copy(const TailMark& mark);

 private:
  using Folders = std::set<std::string>;
  Folders folders_below(const Folders& folders);
  StatusOr<std::vector<FoundFile>> list_once(const Folders& folders, bool all);
  StatusOr<std::vector<FoundFile>> list(const Folders& folders, bool all);
  StatusOr<std::optional<FoundFile>> pick(std::vector<FoundFile> files, const TailMark& mark, bool copies);

  io::Directory& directory_;
  const IsOpen& is_open_;
  std::set<std::string> bases_;  // The log's name, and that of the link's target.
  Folders folders_;
};
}  // namespace rs
