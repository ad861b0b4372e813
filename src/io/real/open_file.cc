#include "io/real/open_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <climits>

#include "base/check.h"
#include "io/pages.h"
#include "io/real/os_error.h"
#include "io/real/real.h"

namespace rs::io {
namespace {
constexpr std::string_view kPidMark = "pid ";
constexpr int64_t kUnknownHolder = -1;
constexpr uint64_t kWriteBackBytes = 4u << 20;
constexpr size_t kBlockBytes = 4096;  // O_DIRECT wants memory, offset and length in multiples of this.
constexpr size_t kLeastDirectBytes = size_t{192} << 10;  // A shorter write is not worth a wait for the disk.
constexpr size_t kDirectBufferBytes = size_t{2} << 20;   // One huge page.

struct DirectBuffer {
  char* const bytes = static_cast<char*>(allocate_pages(kDirectBufferBytes));
  ~DirectBuffer() { release_pages(bytes, kDirectBufferBytes); }
};

ReadResult read_result(ssize_t n) {
  RS_CHECK(n >= 0, "errors were answered before");
  if (n == 0) return {ReadResult::Kind::kEof, 0};
  return {ReadResult::Kind::kData, static_cast<size_t>(n)};
}
}  // namespace

FileStat::Type file_type(mode_t mode) {
  if (S_ISREG(mode)) return FileStat::Type::kRegular;
  return S_ISDIR(mode) ? FileStat::Type::kDirectory : FileStat::Type::kOther;
}

FileStat file_stat(const struct stat& info) {
  return {file_type(info.st_mode),
          info.st_dev,
          info.st_ino,
          static_cast<uint64_t>(info.st_size),
          int64_t{info.st_mtim.tv_sec} * 1'000'000'000 + info.st_mtim.tv_nsec,
          (info.st_mode & 0111) != 0,
          int64_t{info.st_ctim.tv_sec} * 1'000'000'000 + info.st_ctim.tv_nsec};
}

OpenFile::OpenFile(Descriptor fd, std::string path, Access access, uint64_t end)
    : fd_(std::move(fd)), path_(std::move(path)), access_(access), end_(end) {
  RS_CHECK(fd_.valid(), "a file is open while it exists");
}

Status OpenFile::append(std::string_view bytes) {
  if (access_ == Access::kByOffset) return pwrite(end_, bytes);
  const int error = write_all(fd_.get(), bytes);
  return error == 0 ? Ok() : os_error(error, "write", path_);
}

Status OpenFile::pwrite(uint64_t offset, std::string_view bytes) {
  if (access_ != Access::kByOffset) return os_error(ESPIPE, "write", path_);
  const uint64_t end = offset + bytes.size();
  while (!bytes.empty()) {
    const ssize_t n = uninterrupted(
        [&] { return ::pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(end - bytes.size())); });
    if (n < 0) return os_error(errno, "write", path_);
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  end_ = std::max(end_, end);
  start_write_back(end);
  return Ok();
}

// What is written in a stream goes to the disk while more is made, so that a later fdatasync has little left to wait
// for. It promises nothing: an error of the disk is that fdatasync's to tell.
void OpenFile::start_write_back(uint64_t end) {
  if (end < written_back_ + kWriteBackBytes) return;
  ::sync_file_range(fd_.get(), static_cast<off_t>(written_back_), static_cast<off_t>(end - written_back_),
                    SYNC_FILE_RANGE_WRITE);
  written_back_ = end;
}

StatusOr<ReadResult> OpenFile::read(uint64_t offset, std::span<char> to) {
  RS_CHECK(!to.empty(), "no room looks like the end of the file");
  if (access_ == Access::kInOrder) return read_in_order(to);
  const ssize_t n = uninterrupted([&] { return ::pread(fd_.get(), to.data(), to.size(), static_cast<off_t>(offset)); });
  if (n < 0) return os_error(errno, "read", path_);
  return read_result(n);
}

// The descriptor may be shared with other processes, so it keeps its blocking mode and is asked first.
StatusOr<ReadResult> OpenFile::read_in_order(std::span<char> to) {
  pollfd ready{fd_.get(), POLLIN, 0};
  const int answers = uninterrupted([&] { return ::poll(&ready, 1, 0); });
  if (answers < 0) return os_error(errno, "poll", path_);
  if (answers == 0) return ReadResult{ReadResult::Kind::kWait, 0};
  const ssize_t n = uninterrupted([&] { return ::read(fd_.get(), to.data(), to.size()); });
  if (n < 0 && errno == EAGAIN) return ReadResult{ReadResult::Kind::kWait, 0};
  if (n < 0) return os_error(errno, "read", path_);
  return read_result(n);
}

void OpenFile::await_data(int64_t ms) {
  pollfd ready{fd_.get(), POLLIN, 0};
  ::poll(&ready, 1, static_cast<int>(ms));  // whatever it says, read() finds out
}

Status OpenFile::fdatasync() {
  if (uninterrupted([&] { return ::fdatasync(fd_.get()); }) == 0) return Ok();
  // A pipe or terminal has nothing to make durable.
  if (access_ == Access::kInOrder && (errno == EINVAL || errno == EROFS)) return Ok();
  return os_error(errno, "fdatasync", path_);
}

// Whole blocks go straight to the disk, and both ends through the cache, so no page is written both ways.
Status OpenFile::pwrite_uncached(uint64_t offset, std::string_view bytes) {
  if (access_ != Access::kByOffset || bytes.size() < kLeastDirectBytes) return pwrite(offset, bytes);
  const size_t head = (kBlockBytes - offset % kBlockBytes) % kBlockBytes;
  RS_RETURN_IF_ERROR(pwrite(offset, bytes.substr(0, head)));
  const size_t blocks = std::min((bytes.size() - head) / kBlockBytes * kBlockBytes, kDirectBufferBytes);
  const StatusOr<size_t> written = write_direct(offset + head, bytes.substr(head, blocks));
  if (!written.ok()) return written.status();
  return pwrite(offset + head + *written, bytes.substr(head + *written));
}

// Returns how many bytes were written; none if the file system takes no such writes.
StatusOr<size_t> OpenFile::write_direct(uint64_t offset, std::string_view blocks) {
  RS_CHECK(offset % kBlockBytes == 0 && blocks.size() % kBlockBytes == 0, "whole blocks");
  RS_CHECK(blocks.size() <= kDirectBufferBytes, "they fit into the buffer");
  const int flags = ::fcntl(fd_.get(), F_GETFL);
  if (flags < 0 || ::fcntl(fd_.get(), F_SETFL, flags | O_DIRECT) != 0) return 0;
  thread_local const DirectBuffer buffer;
  blocks.copy(buffer.bytes, blocks.size());
  const ssize_t n =
      uninterrupted([&] { return ::pwrite(fd_.get(), buffer.bytes, blocks.size(), static_cast<off_t>(offset)); });
  const int error = errno;
  if (::fcntl(fd_.get(), F_SETFL, flags) != 0) return os_error(errno, "fcntl", path_);
  if (n < 0 && error != EINVAL) return os_error(error, "write", path_);
  return static_cast<size_t>(std::max<ssize_t>(n, 0));
}

Status OpenFile::preallocate(uint64_t size) {
  if (access_ != Access::kByOffset || size == 0) return Ok();
  const auto length = static_cast<off_t>(size);
  if (uninterrupted([&] { return ::fallocate(fd_.get(), FALLOC_FL_KEEP_SIZE, 0, length); }) == 0) return Ok();
  if (errno == EOPNOTSUPP || errno == ENOSYS || errno == ENODEV) return Ok();
  return os_error(errno, "fallocate", path_);
}

StatusOr<uint64_t> OpenFile::size() {
  if (access_ == Access::kInOrder) return 0;  // A size would promise that the file can be read at any offset.
  struct stat info {};
  if (::fstat(fd_.get(), &info) != 0) return os_error(errno, "stat", path_);
  return static_cast<uint64_t>(info.st_size);
}

StatusOr<FileStat> OpenFile::stat() {
  struct stat info {};
  if (::fstat(fd_.get(), &info) != 0) return os_error(errno, "stat", path_);
  return file_stat(info);
}

StatusOr<std::string> OpenFile::path() {
  char target[PATH_MAX];
  const ssize_t size = ::readlink(("/proc/self/fd/" + std::to_string(fd_.get())).c_str(), target, sizeof target);
  struct stat info {};
  if (::fstat(fd_.get(), &info) != 0) return os_error(errno, "stat", path_);
  if (info.st_nlink == 0) return os_error(ENOENT, "find", path_);
  if (size <= 0) return absl::UnimplementedError("/proc is not mounted");
  return std::string(target, static_cast<size_t>(size));
}

uint64_t OpenFile::skip_hole(uint64_t offset) {
  const uint64_t end = size().value_or(0);  // Taken first: what is appended after the seek is no hole.
  const off_t data = ::lseek(fd_.get(), static_cast<off_t>(offset), SEEK_DATA);
  if (data >= 0) return static_cast<uint64_t>(data);
  return errno == ENXIO ? std::max(offset, end) : offset;
}

StatusOr<int64_t> OpenFile::lock(std::string_view note) {
  if (uninterrupted([&] { return ::flock(fd_.get(), LOCK_EX | LOCK_NB); }) != 0) {
    if (errno == EWOULDBLOCK) return noted_holder();
    return os_error(errno, "lock", path_);
  }
  if (note.empty()) return 0;
  // The old note is overwritten in place, since a full disk might not give its block back.
  const std::string content = std::string(kPidMark) + std::to_string(::getpid()) + "\n" + std::string(note);
  RS_RETURN_IF_ERROR(pwrite(0, content));
  if (::ftruncate(fd_.get(), static_cast<off_t>(content.size())) != 0) return os_error(errno, "truncate", path_);
  end_ = content.size();
  return 0;
}

// Between the holder's lock and its note there is a moment without a pid.
int64_t OpenFile::noted_holder() {
  char content[64];
  const ssize_t n = uninterrupted([&] { return ::pread(fd_.get(), content, sizeof content, 0); });
  if (n <= 0) return kUnknownHolder;
  std::string_view line(content, static_cast<size_t>(n));
  if (!line.starts_with(kPidMark)) return kUnknownHolder;
  line.remove_prefix(kPidMark.size());
  int64_t pid = 0;
  const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), pid);
  const bool whole = error == std::errc() && end != line.data() + line.size() && *end == '\n';
  return whole && pid > 0 ? pid : kUnknownHolder;
}

std::unique_ptr<File> std_in() {
  constexpr int kPipeBytes = 1 << 20;  // so that who writes goes on while we work; the system allows it to everybody
  const int fd = ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  ::fcntl(fd, F_SETPIPE_SZ, kPipeBytes);  // no pipe, or too many of these: it stays as it is
  return std::make_unique<OpenFile>(Descriptor(fd), "stdin", OpenFile::Access::kInOrder, 0);
}

std::unique_ptr<File> std_out() {
  return std::make_unique<OpenFile>(Descriptor(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)), "stdout",
                                    OpenFile::Access::kInOrder, 0);
}
}  // namespace rs::io
