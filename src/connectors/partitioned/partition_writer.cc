#include "connectors/partitioned/partition_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr size_t kPartitionBufferBytes = size_t{4} << 20;
constexpr size_t kOpenPartitionFiles = 64;

// Lists the files of a partitioned output. Hidden directories and symbolic links are not entered.
void find_partitions(const std::string& path, size_t root, io::Directory* directory, std::vector<std::string>* found) {
  for (const std::string& name : directory->list(path).value_or(std::vector<std::string>())) {
    const std::string child = absl::StrCat(path, "/", name);
    if (name.starts_with('.') || directory->real_path(child).value_or("") != child) continue;
    if (directory->stat(child).value_or(io::FileStat()).type == io::FileStat::Type::kDirectory) {
      find_partitions(child, root, directory, found);
    } else if (is_partition_file(child, root)) {
      found->push_back(child);
    }
  }
}

std::vector<std::string> partitions_below(const std::string& root, io::Directory* directory) {
  std::vector<std::string> found;
  const std::string real_root = directory->real_path(root).value_or(root);
  find_partitions(real_root, real_root.size(), directory, &found);
  return found;
}

// Adds the directories on the way from `root` to a file, and the one that holds `root`.
void add_directories(const std::string& root, const std::string& name, std::set<std::string>* directories) {
  directories->insert(io::folder_of(root));
  for (size_t slash = 0; slash != std::string::npos; slash = name.find('/', slash + 1))
    directories->insert(root + name.substr(0, slash));
}

bool has_only_named_directories(std::string_view file) {
  for (size_t slash = file.find('/'); slash != file.npos; file.remove_prefix(slash + 1), slash = file.find('/'))
    if (file.find('=') > slash) return false;
  return true;
}

// Returns the innermost directory that remains.
std::string remove_empty_parents(const std::string& file, const std::string& root, io::Directory* directory) {
  std::string path = io::folder_of(file);
  while (path != root && directory->remove(path).ok()) path = io::folder_of(path);
  return path;
}
}  // namespace

PartitionWriter::PartitionWriter(std::string root, const Partitioning& partitioning, io::Directory* directory)
    : root_(std::move(root)),
      directory_(directory),
      is_packed_(packing_of_name(partitioning.file_name) != Packing::kNone),
      reserving_(partitioning),
      writing_(partitioning) {}

StatusOr<uint64_t> PartitionWriter::size_on_disk(const std::string& name) {
  const StatusOr<io::FileStat> stat = directory_->stat(root_ + name);
  if (stat.ok()) return stat->size;
  if (absl::IsNotFound(stat.status())) return 0;
  return stat.status();
}

// A file that is not in reserved_end_ has no unsynced bytes, so its size on the disk is where it continues.
Status PartitionWriter::reserve(std::string_view bytes) {
  RS_RETURN_IF_ERROR(is_packed_ ? reserving_.add_packed(bytes) : reserving_.add(bytes));
  for (const auto& [name, lines] : reserving_.take()) {
    if (!reserved_end_.contains(name)) {
      RS_ASSIGN_OR_RETURN(size, size_on_disk(name));
      reserved_end_[name] = size;
    }
    uint64_t& end = reserved_end_[name];
    Range& range = placement_.try_emplace(name, Range{end, end}).first->second;
    end += (end == 0 ? reserving_.header().size() : 0) + lines.size();
    range.end = end;
  }
  return Ok();
}

std::string PartitionWriter::take_placement() {
  std::string bytes;
  for (const auto& [name, range] : std::exchange(placement_, {})) {
    put_string(&bytes, name);
    put_varint(&bytes, range.begin);
    put_varint(&bytes, range.end);
  }
  return bytes;
}

StatusOr<PartitionWriter::Placement> PartitionWriter::decode(std::string_view bytes) {
  Placement placement;
  ByteReader in(bytes);
  while (in.ok() && !in.done()) {
    Range& range = placement[std::string(in.string())];
    range.begin = in.varint();
    range.end = in.varint();
  }
  if (!in.ok()) return make_error(ErrorId::kStateDamaged, "a record of the partitioned output is damaged");
  return placement;
}

Status PartitionWriter::restore(std::string_view placement) {
  RS_ASSIGN_OR_RETURN(ranges, decode(placement));
  for (const auto& [name, range] : ranges) {
    RS_ASSIGN_OR_RETURN(size, size_on_disk(name));
    if (!reserved_end_.contains(name) && size < range.begin) {
      return make_error(
          ErrorId::kDataLoss,
          absl::StrCat("the output ", root_, name, " has ", size, " bytes, but ", range.begin, " had been written"),
          {{"next", "restore the file that this state wrote, or start over with --fresh"}});
    }
    reserved_end_[name] = range.end;
  }
  return Ok();
}

Status PartitionWriter::begin(std::string_view placement) {
  RS_CHECK(writing_.bytes() == 0, "the previous epoch was flushed");
  RS_ASSIGN_OR_RETURN(ranges, decode(placement));
  for (const auto& [name, range] : ranges) written_end_[name] = range.begin;
  return Ok();
}

StatusOr<io::File*> PartitionWriter::open(const std::string& name) {
  if (const auto found = open_.find(name); found != open_.end()) return found->second.get();
  if (open_.size() >= kOpenPartitionFiles) open_.erase(open_.begin());
  RS_RETURN_IF_ERROR(directory_->make_shared(io::folder_of(root_ + name)));
  RS_ASSIGN_OR_RETURN(file, directory_->open(root_ + name, io::OpenMode::kCreate));
  return open_.emplace(name, std::move(file)).first->second.get();
}

Status PartitionWriter::write(std::string_view bytes) {
  RS_RETURN_IF_ERROR(is_packed_ ? writing_.add_packed(bytes) : writing_.add(bytes));
  return writing_.bytes() >= kPartitionBufferBytes ? flush() : Ok();
}

Status PartitionWriter::flush() {
  for (auto& [name, lines] : writing_.take()) {
    uint64_t& end = written_end_[name];
    if (end == 0) {
      lines.insert(0, writing_.header());
      add_directories(root_, name, &unsynced_directories_);
    }
    RS_ASSIGN_OR_RETURN(file, open(name));
    RS_RETURN_IF_ERROR(file->pwrite(end, lines));
    end += lines.size();
    failpoint("sink.mid-pwrite");
  }
  return Ok();
}

// Files are closed afterwards, so that users can remove or move old partitions while the job runs.
Status PartitionWriter::sync() {
  RS_RETURN_IF_ERROR(flush());
  for (const auto& [name, end] : written_end_) {
    RS_ASSIGN_OR_RETURN(file, open(name));
    RS_RETURN_IF_ERROR(file->fdatasync());
    open_.erase(name);
  }
  for (const std::string& path : std::exchange(unsynced_directories_, {})) RS_RETURN_IF_ERROR(directory_->sync(path));
  for (const auto& [name, end] : std::exchange(written_end_, {}))
    if (const auto found = reserved_end_.find(name); found != reserved_end_.end() && found->second == end)
      reserved_end_.erase(found);
  return Ok();
}

Status PartitionWriter::move_to(const std::string& root) {
  RS_CHECK(written_end_.empty(), "the files are durable before they get their names");
  const size_t prefix = directory_->real_path(root_).value_or(root_).size();
  std::set<std::string> directories;
  for (const std::string& path : partitions_below(root_, directory_)) {
    const std::string name = path.substr(prefix);
    RS_RETURN_IF_ERROR(directory_->make_shared(io::folder_of(root + name)));
    RS_RETURN_IF_ERROR(directory_->rename(path, root + name));
    add_directories(root, name, &directories);
    remove_empty_parents(path, path.substr(0, prefix), directory_);
  }
  for (const std::string& path : directories) RS_RETURN_IF_ERROR(directory_->sync(path));
  return Ok();
}

bool has_partitions(const std::string& root, io::Directory* directory) {
  return !partitions_below(root, directory).empty();
}

Status remove_partitions(const std::string& root, io::Directory* directory, bool only_named) {
  const std::string real_root = directory->real_path(root).value_or(root);
  std::set<std::string> changed;
  for (const std::string& path : partitions_below(real_root, directory)) {
    if (only_named && !has_only_named_directories(std::string_view(path).substr(real_root.size() + 1))) continue;
    RS_RETURN_IF_ERROR(directory->remove(path));
    changed.insert(remove_empty_parents(path, real_root, directory));
  }
  for (const std::string& path : changed)
    if (directory->stat(path).ok()) RS_RETURN_IF_ERROR(directory->sync(path));
  return Ok();
}
}  // namespace rs
