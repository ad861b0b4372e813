#include "connectors/tail/search.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "codecs/packed_file.h"
#include "connectors/tail/content.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr size_t kMostEntries = 4000;  // A larger folder is not searched for sub-folders.
constexpr size_t kMostFolders = 200;
constexpr size_t kTellingBytes = 256;      // A shorter head may be a header that all files of the log have.
constexpr int64_t kCopyNs = 60 * kSecond;  // Between the end of a copy and the truncation of its original, at most.

std::string in_folder(const std::string& folder, const std::string& name) {
  return folder.ends_with('/') ? folder + name : folder + "/" + name;
}

bool is_unreadable(const Status& status) {
  return error_id(status) == ErrorId::kInputDamaged || error_id(status) == ErrorId::kInputKind;
}

// A copy is older than the file's last write if lines came between copy and truncation; then it is shorter too. But
// logrotate gives a compressed file the time that its original had before any late lines.
StatusOr<bool> is_marked_file(const FoundFile& file, const TailMark& mark) {
  RS_CHECK(file.text != nullptr, "the file was opened");
  const StatusOr<Likeness> likeness = compare_with_mark(*file.text, mark);
  if (is_unreadable(likeness.status())) return false;
  RS_RETURN_IF_ERROR(likeness.status());
  const bool may_be_shorter = file.name && file.stat.mtime_ns <= mark.mtime_ns + kSecond;
  if (*likeness != Likeness::kSame && (*likeness != Likeness::kShorter || !may_be_shorter)) return false;
  if (is_not_older(file.stat.mtime_ns, mark.mtime_ns) || file.stat.inode == mark.inode) return true;
  if (file.packed && mark.head_bytes >= kTellingBytes) return true;
  const StatusOr<std::string> beyond = read_range(*file.text, mark.size, 1);
  return mark.head_bytes >= kStartBytes && beyond.ok() && beyond->empty();
}
}  // namespace

Status files_moved() { return absl::UnavailableError("log files were renamed during the search"); }

LogSearch::LogSearch(const LogMark& log, io::Directory* directory, const IsOpen& is_open)
    : directory_(*directory), is_open_(is_open) {
  RS_CHECK(!log.name.empty(), "a log has a name");
  for (const std::string& path : {log.name, log.target}) {
    if (path.empty()) continue;
    bases_.insert(base_name(path));
    folders_.insert(io::folder_of(path));
  }
  if (!log.old_folder.empty()) folders_.insert(log.old_folder);
}

std::optional<RotatedName> LogSearch::name_of(const std::string& path) const {
  for (const std::string& base : bases_)
    if (const auto name = rotated_name(base_name(path), base)) return name;
  return std::nullopt;
}

LogSearch::Folders LogSearch::folders_below(const Folders& folders) {
  Folders below;
  for (const std::string& folder : folders) {
    const StatusOr<std::vector<std::string>> names = directory_.list(folder);
    if (!names.ok() || names->size() > kMostEntries) continue;
    for (const std::string& name : *names) {
      if (below.size() == kMostFolders || name.ends_with(".log")) continue;
      const StatusOr<io::FileStat> stat = directory_.stat(in_folder(folder, name));
      if (stat.ok() && stat->type == io::FileStat::Type::kDirectory) below.insert(in_folder(folder, name));
    }
  }
  return below;
}

// `all` adds files without a rotated name: all in the log's own folders, and elsewhere those named like the log.
StatusOr<std::vector<FoundFile>> LogSearch::list_once(const Folders& folders, bool all) {
  std::vector<FoundFile> files;
  for (const std::string& folder : folders) {
    const bool own = folders_.contains(folder);
    const StatusOr<std::vector<std::string>> names = directory_.list(folder);
    if (!names.ok() && (!own || absl::IsNotFound(names.status()) || absl::IsPermissionDenied(names.status()))) continue;
    RS_RETURN_IF_ERROR(names.status());
    const auto has = [&](std::string_view name) { return std::binary_search(names->begin(), names->end(), name); };
    const bool foreign = !own && std::ranges::any_of(bases_, has);  // Its rotated files belong to its own log.
    for (const std::string& name : *names) {
      const std::optional<RotatedName> rotated = foreign ? std::nullopt : name_of(name);
      const bool alike = std::ranges::any_of(bases_, [&](const std::string& base) { return name.starts_with(base); });
      if (!rotated && !(all && (own || alike))) continue;
      if (without_compression(name) != name && has(without_compression(name))) continue;  // It is being compressed.
      const StatusOr<io::FileStat> stat = directory_.stat(in_folder(folder, name));
      if (absl::IsInternal(stat.status()) || absl::IsAborted(stat.status())) return stat.status();
      files.push_back({in_folder(folder, name), stat.value_or(io::FileStat{}), rotated});
    }
  }
  return files;
}

// Rotation renames one file after the other. Only what two listings agree on stood there at one moment.
StatusOr<std::vector<FoundFile>> LogSearch::list(const Folders& folders, bool all) {
  RS_ASSIGN_OR_RETURN(first, list_once(folders, all));
  RS_ASSIGN_OR_RETURN(second, list_once(folders, false));
  auto again = second.begin();
  std::set<std::pair<uint64_t, uint64_t>> inodes;
  std::vector<FoundFile> files;
  for (FoundFile& file : first) {
    if (file.name) {
      if (again == second.end() || again->path != file.path || again->stat.inode != file.stat.inode)
        return files_moved();
      ++again;
    }
    if (file.stat.type != io::FileStat::Type::kRegular) continue;
    if (file.name && !inodes.emplace(file.stat.device, file.stat.inode).second) continue;
    auto place = files.end();  // Sorted by insertion, because is_written_after() is not a strict order.
    while (file.name && place != files.begin() && (!place[-1].name || is_written_after(place[-1].age(), file.age())))
      --place;
    files.insert(place, std::move(file));
  }
  if (again != second.end()) return files_moved();
  return files;
}

StatusOr<std::vector<FoundFile>> LogSearch::rotated(bool below) {
  Folders folders = folders_;
  if (below) folders.merge(folders_below(folders_));
  return list(folders, false);
}

StatusOr<bool> LogSearch::open(FoundFile* file) {
  StatusOr<std::unique_ptr<io::File>> opened = directory_.open(file->path, io::OpenMode::kRead);
  if (absl::IsNotFound(opened.status())) return files_moved();
  if (absl::IsPermissionDenied(opened.status())) return false;
  RS_RETURN_IF_ERROR(opened.status());
  RS_ASSIGN_OR_RETURN(stat, (*opened)->stat());
  if (stat.inode != file->stat.inode) return files_moved();
  file->stat = stat;
  RS_ASSIGN_OR_RETURN(packing, packing_of(**opened));
  file->packed = packing == Packing::kGzip || packing == Packing::kZstd;
  if (!file->packed && packing != Packing::kNone) return false;
  file->text = unpacked(*std::move(opened), packing, file->path);
  const Status read = file->packed ? read_range(*file->text, 0, kHeadBytes).status() : Ok();
  if (is_unreadable(read)) return false;
  RS_RETURN_IF_ERROR(read);
  return true;
}

// Logs may begin alike, so the order matters: the same inode, the oldest copy since the last write, an earlier copy.
StatusOr<std::optional<FoundFile>> LogSearch::pick(std::vector<FoundFile> files, const TailMark& mark, bool copies) {
  std::vector<FoundFile*> order, earlier;
  for (FoundFile& file : files) {
    const bool rotated =
        copies && file.name && (!file.name->inside || file.name->typical || mark.head_bytes == kHeadBytes);
    const bool stayed = file.path == mark.path && !bases_.contains(base_name(file.path));
    if (file.stat.inode == mark.inode && without_compression(file.path) == file.path) {
      order.insert(order.begin(), &file);
    } else if ((rotated || stayed) && file.stat.mtime_ns >= mark.mtime_ns - kCopyNs) {
      (is_not_older(file.stat.mtime_ns, mark.mtime_ns) ? order : earlier).push_back(&file);
    }
  }
  order.insert(order.end(), earlier.rbegin(), earlier.rend());
  for (FoundFile* file : order) {
    if (is_open_(file->stat)) continue;
    RS_ASSIGN_OR_RETURN(readable, open(file));
    if (!readable) continue;
    RS_ASSIGN_OR_RETURN(same, is_marked_file(*file, mark));
    if (same) return std::move(*file);
    file->text.reset();
  }
  return std::nullopt;
}

StatusOr<std::optional<FoundFile>> LogSearch::find_copy(const TailMark& mark) {
  RS_ASSIGN_OR_RETURN(files, rotated());
  return pick(std::move(files), mark, true);
}

StatusOr<std::optional<FoundFile>> LogSearch::find(const TailMark& mark) {
  enum class Ring { kOwn, kBelow, kBeside };
  Folders parents;
  for (const std::string& folder : folders_) parents.insert(io::folder_of(folder));
  for (const Ring ring : {Ring::kOwn, Ring::kBelow, Ring::kBeside}) {
    Folders folders = ring == Ring::kOwn ? folders_ : folders_below(ring == Ring::kBelow ? folders_ : parents);
    if (ring == Ring::kBeside) folders.insert(parents.begin(), parents.end());
    if (ring != Ring::kOwn)
      std::erase_if(folders, [&](const std::string& folder) { return folders_.contains(folder); });
    RS_ASSIGN_OR_RETURN(files, list(folders, true));
    if (ring == Ring::kOwn && !mark.path.empty() && !folders_.contains(io::folder_of(mark.path))) {
      const StatusOr<io::FileStat> stat = directory_.stat(mark.path);
      if (stat.ok() && stat->type == io::FileStat::Type::kRegular) files.push_back({mark.path, *stat});
    }
    RS_ASSIGN_OR_RETURN(found, pick(std::move(files), mark, ring != Ring::kBeside || mark.head_bytes >= kStartBytes));
    if (found) return std::move(found);
  }
  return std::nullopt;
}
}  // namespace rs
