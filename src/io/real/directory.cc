#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>

#include "base/check.h"
#include "io/real/open_file.h"
#include "io/real/os_error.h"
#include "io/real/real.h"

namespace rs::io {
namespace {
int open_flags(OpenMode mode, bool is_fifo) {
  constexpr int kAlways = O_CLOEXEC | O_NOCTTY;
  switch (mode) {
    case OpenMode::kRead:
      return kAlways | O_RDONLY;
    case OpenMode::kReadWrite:
    case OpenMode::kCreate:
      // Read and write would make us our own reader, and the loss of the real one would never be seen.
      if (is_fifo) return kAlways | O_WRONLY;
      return kAlways | O_RDWR | (mode == OpenMode::kCreate ? O_CREAT | O_NOFOLLOW : 0);
    case OpenMode::kCreateNew:
      return kAlways | O_RDWR | O_CREAT | O_EXCL;
  }
  RS_CHECK(false, "unknown open mode");
}

bool is_directory(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

// Another owner or group can mostly be given by root alone; who may do what is kept in any case.
Status make_like(int fd, const struct stat& model, const std::string& path) {
  if (::fchown(fd, model.st_uid, model.st_gid) != 0 && ::fchown(fd, -1, model.st_gid) != 0) errno = 0;
  return ::fchmod(fd, model.st_mode & 0777) == 0 ? Ok() : os_error(errno, "set the mode of", path);
}

class SystemDirectory final : public Directory {
 public:
  StatusOr<std::unique_ptr<File>> open_like(const std::string& path, OpenMode mode, const std::string& like) override {
    struct stat info {
    }, model{};
    const bool is_fifo = ::stat(path.c_str(), &info) == 0 && S_ISFIFO(info.st_mode);
    const bool has_model = !like.empty() && ::stat(like.c_str(), &model) == 0;
    const mode_t bits = has_model ? 0600 : 0666;  // until it is like the model it is nobody else's
    Descriptor fd(uninterrupted([&] { return ::open(path.c_str(), open_flags(mode, is_fifo), bits); }));
    if (!fd.valid()) return os_error(errno, "open", path);
    allow_more_files(fd.get());
    if (has_model) RS_RETURN_IF_ERROR(make_like(fd.get(), model, path));
    if (::fstat(fd.get(), &info) != 0) return os_error(errno, "stat", path);
    if (S_ISDIR(info.st_mode)) return os_error(EISDIR, "open", path);
    const bool by_offset = S_ISREG(info.st_mode) || S_ISBLK(info.st_mode);
    if (by_offset && mode == OpenMode::kRead) ::posix_fadvise(fd.get(), 0, 0, POSIX_FADV_SEQUENTIAL);
    return std::make_unique<OpenFile>(std::move(fd), path,
                                      by_offset ? OpenFile::Access::kByOffset : OpenFile::Access::kInOrder,
                                      by_offset ? static_cast<uint64_t>(info.st_size) : 0);
  }

  StatusOr<std::unique_ptr<File>> open_temporary(const std::string& path) override {
    Descriptor fd(uninterrupted([&] { return ::open(path.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600); }));
    if (!fd.valid()) {  // Some file systems lack O_TMPFILE.
      std::string name = path + "/.rainstorm-XXXXXX";
      fd = Descriptor(::mkostemp(name.data(), O_CLOEXEC));
      if (!fd.valid()) return os_error(errno, "create a temporary file in", path);
      if (::unlink(name.c_str()) != 0) return os_error(errno, "remove", name);
    }
    return std::make_unique<OpenFile>(std::move(fd), "a temporary file", OpenFile::Access::kByOffset, 0);
  }

  StatusOr<std::vector<std::string>> list(const std::string& path) override {
    std::unique_ptr<DIR, int (*)(DIR*)> dir(::opendir(path.c_str()), ::closedir);
    if (!dir) return os_error(errno, "list", path);
    std::vector<std::string> names;
    for (;;) {
      errno = 0;  // the only way to tell the end from an error
      const dirent* entry = ::readdir(dir.get());
      if (!entry && errno != 0) return os_error(errno, "list", path);
      if (!entry) break;
      const std::string_view name = entry->d_name;
      if (name != "." && name != "..") names.emplace_back(name);
    }
    std::sort(names.begin(), names.end());
    return names;
  }

  StatusOr<FileStat> stat(const std::string& path) override {
    struct stat info {};
    if (::stat(path.c_str(), &info) != 0) return os_error(errno, "stat", path);
    return file_stat(info);
  }

  StatusOr<std::string> real_path(const std::string& path) override {
    char resolved[PATH_MAX];
    if (::realpath(path.c_str(), resolved) == nullptr) return os_error(errno, "resolve", path);
    return std::string(resolved);
  }

  Status make(const std::string& path) override { return make_with_mode(path, 0700); }
  Status make_shared(const std::string& path) override { return make_with_mode(path, 0777); }

  Status make_with_mode(const std::string& path, mode_t mode) {
    for (size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
      const std::string part = path.substr(0, slash);
      if (::mkdir(part.c_str(), mode) != 0) {
        const int error = errno;
        if (!is_directory(part)) return os_error(error, "create directory", part);
      }
      if (slash == std::string::npos) return Ok();
    }
  }

  Status rename(const std::string& from, const std::string& to) override {
    if (::rename(from.c_str(), to.c_str()) != 0) return os_error(errno, "rename " + from + " to", to);
    return Ok();
  }

  Status remove(const std::string& path) override {
    return ::remove(path.c_str()) == 0 ? Ok() : os_error(errno, "remove", path);
  }

  Status sync(const std::string& path) override {
    Descriptor fd(uninterrupted([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
    if (!fd.valid()) return os_error(errno, "open directory", path);
    return uninterrupted([&] { return ::fsync(fd.get()); }) == 0 ? Ok() : os_error(errno, "sync directory", path);
  }
};
}  // namespace

std::unique_ptr<Directory> real_directory() { return std::make_unique<SystemDirectory>(); }
}  // namespace rs::io
