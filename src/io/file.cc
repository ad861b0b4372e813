#include "io/file.h"

#include "base/check.h"

namespace rs::io {
// A crash between the two calls leaves an empty file, which the next call removes.
StatusOr<std::unique_ptr<File>> Directory::open_temporary(const std::string& path) {
  const std::string name = path + "/.temporary";
  remove(name).IgnoreError();
  StatusOr<std::unique_ptr<File>> file = open(name, OpenMode::kCreateNew);
  if (file.ok()) RS_RETURN_IF_ERROR(remove(name));
  return file;
}

StatusOr<std::string> read_whole(const std::string& path, size_t most, Directory* directory) {
  StatusOr<std::unique_ptr<File>> file = directory->open(path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  RS_CHECK(most > 0, "a bound that lets something in");
  const StatusOr<uint64_t> size = (*file)->size();
  if (!size.ok()) return size.status();
  if (*size > most) return absl::DataLossError(path + " is too long");
  std::string bytes(*size, '\0');
  for (size_t at = 0; at < bytes.size();) {
    const StatusOr<ReadResult> got = (*file)->read(at, {bytes.data() + at, bytes.size() - at});
    if (!got.ok()) return got.status();
    if (got->size == 0) return absl::DataLossError(path + " is shorter than its reported size");
    at += got->size;
  }
  return bytes;
}
}  // namespace rs::io
