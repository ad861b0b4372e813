// Files and directories. "Written" and "durable" are different acts: nothing that append or pwrite wrote
// survives a power loss until fdatasync returned OK; a new, renamed or removed name until Directory::sync.
// An error of fdatasync is final for that file (design.md H16): its unsynced bytes may be gone though reads
// still show them. Errors are absl codes: kNotFound, kAlreadyExists, kPermissionDenied, kResourceExhausted
// (no space), kAborted (locked by another, or: this process is dead in the simulator), kDataLoss, kInternal (EIO).
// Threads: a File belongs to one thread at a time; a Directory may be used by all.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs::io {
// The key of a payload that marks an error as caused by the limit on open files (EMFILE).
constexpr char kOpenFileLimitPayload[] = "rainstorm.open_file_limit";

struct ReadResult {
  enum class Kind { kData, kEof, kWait };  // kWait: a pipe or terminal that has nothing now; ask again later
  Kind kind = Kind::kEof;
  size_t size = 0;  // bytes read; > 0 only with kData
};

struct FileStat {
  enum class Type { kRegular, kDirectory, kOther };
  Type type = Type::kOther;
  uint64_t device = 0, inode = 0, size = 0;
  int64_t mtime_ns = 0;
  bool executable = false;  // By anybody.
  int64_t ctime_ns = 0;     // The last change of the inode. No copy of the file can preserve it.
};

class File {
 public:
  virtual ~File() = default;
  virtual Status append(std::string_view bytes) = 0;                           // all of them, at the end
  virtual Status pwrite(uint64_t offset, std::string_view bytes) = 0;          // all of them
  virtual StatusOr<ReadResult> read(uint64_t offset, std::span<char> to) = 0;  // streams ignore the offset
  virtual void await_data(int64_t) {}  // after kWait: until read() may have something, at most so many ms
  virtual Status fdatasync() = 0;
  // Like pwrite(), for bytes that are not read soon: a long write bypasses the page cache and waits for the disk. It is
  // still not durable before fdatasync().
  virtual Status pwrite_uncached(uint64_t offset, std::string_view bytes) { return pwrite(offset, bytes); }
  virtual Status preallocate(uint64_t size) = 0;  // reserves space, keeps size(); a hint: "not supported" is OK
  virtual StatusOr<uint64_t> size() = 0;
  virtual StatusOr<int64_t> lock(
      std::string_view
          note) = 0;  // exclusive, until closed or the process dies. 0 = held by
                      // us now (then our pid and `note` replace the content, unless `note` is empty); else the pid of
                      // the holder, -1 if the content does not say. The descriptor never reaches children.

  // These two describe the open file itself, also after it was renamed or deleted. Only files on a disk have them.
  virtual StatusOr<FileStat> stat() { return absl::UnimplementedError("not a file on a disk"); }
  // Its present path, with links resolved. kNotFound: it was deleted. Other errors: the system does not tell.
  virtual StatusOr<std::string> path() { return absl::UnimplementedError("not a file on a disk"); }
  // Skips a hole of a sparse file: all bytes from `offset` up to the result are NULs. A hint.
  virtual uint64_t skip_hole(uint64_t offset) { return offset; }
};

enum class OpenMode {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // created if missing, read and write; an existing one is kept; kInvalidArgument: the name is a link
  kCreateNew,  // kAlreadyExists if it exists; read and write
};

// One file system. Paths are as the user gave them (absolute or relative to the working directory).
class Directory {
 public:
  virtual ~Directory() = default;
  StatusOr<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) { return open_like(path, mode, ""); }
  // What is created gets the mode and, where the system allows it, the owner of the file `like`, if there is one.
  virtual StatusOr<std::unique_ptr<File>> open_like(const std::string& path, OpenMode mode,
                                                    const std::string& like) = 0;
  virtual StatusOr<std::vector<std::string>> list(const std::string& path) = 0;  // names, byte order, no "." and ".."
  virtual StatusOr<FileStat> stat(const std::string& path) = 0;                  // follows links
  virtual Status make(const std::string& path) = 0;  // with parents, mode 0700; existing is OK
  // Like make(), but with the mode that the umask leaves, for results that other users may read.
  virtual Status make_shared(const std::string& path) { return make(path); }
  virtual Status rename(const std::string& from, const std::string& to) = 0;  // replaces `to`
  virtual Status remove(const std::string& path) = 0;                         // a file or an empty directory
  virtual Status sync(const std::string& path) = 0;                           // fsync of the directory `path`

  // The path with all symbolic links resolved. A file system without links returns `path` itself.
  virtual StatusOr<std::string> real_path(const std::string& path) { return path; }
  // Creates a file without a name in the directory `path`. It vanishes when it is closed or the process dies.
  virtual StatusOr<std::unique_ptr<File>> open_temporary(const std::string& path);
};

// kNotFound; kDataLoss: it has more than `most` bytes, or ends before its size.
StatusOr<std::string> read_whole(const std::string& path, size_t most, Directory* directory);
}  // namespace rs::io
