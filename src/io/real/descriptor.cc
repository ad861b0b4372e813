#include "io/real/descriptor.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <cstring>

#include "base/check.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
void close_descriptor(int fd, Closing when) {
  if (when == Closing::kNow) {
    ::close(fd);
  } else {
    ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
}

// Returns false if /proc cannot list the open descriptors.
bool close_listed_descriptors(int first, Closing when) {
  const Descriptor list(::open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!list.valid()) return false;
  alignas(dirent64) char entries[4096];
  for (;;) {
    const ssize_t bytes = ::getdents64(list.get(), entries, sizeof entries);
    if (bytes <= 0) return bytes == 0;
    for (ssize_t at = 0; at < bytes;) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries + at);
      const char* name = entries + at + offsetof(dirent64, d_name);
      int fd = -1;  // It stays so for "." and "..".
      std::from_chars(name, name + std::strlen(name), fd);
      if (fd >= first && fd != list.get()) close_descriptor(fd, when);
      at += entry->d_reclen;
    }
  }
}
}  // namespace

void close_descriptors_from(int first, Closing when) {
  RS_CHECK(first > STDERR_FILENO, "0, 1 and 2 stay open");
  if (::close_range(static_cast<unsigned>(first), ~0U, when == Closing::kNow ? 0 : CLOSE_RANGE_CLOEXEC) == 0) return;
  if (close_listed_descriptors(first, when)) return;
  constexpr rlim_t kMostTried = 1 << 20;  // Some containers allow a billion descriptors.
  rlimit limit{};
  RS_CHECK(::getrlimit(RLIMIT_NOFILE, &limit) == 0, "getrlimit of a known resource");
  const int end = static_cast<int>(std::min(limit.rlim_max, kMostTried));
  for (int fd = first; fd < end; ++fd) close_descriptor(fd, when);
}

int write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd, bytes.data(), bytes.size());
    if (n >= 0) {
      bytes.remove_prefix(static_cast<size_t>(n));
    } else if (errno == EAGAIN) {
      pollfd room{fd, POLLOUT, 0};
      if (::poll(&room, 1, -1) < 0 && errno != EINTR) return errno;
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

StatusOr<Pipe> make_pipe(PipeSize size) {
  constexpr int kLargePipe = 1 << 20;
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "pipe", "");
  RS_CHECK(ends[0] > STDERR_FILENO && ends[1] > STDERR_FILENO, "0, 1 and 2 are open in every process of ours");
  // The system may refuse: the user's pipe memory is limited. A small pipe is slower, not wrong.
  if (size == PipeSize::kLarge) ::fcntl(ends[0], F_SETPIPE_SZ, kLargePipe);
  return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

int set_nonblocking(int fd) {
  const int flags = ::fcntl(fd, F_GETFL);
  if (flags < 0 || ::fcntl(fd, F_SETFL, flags | O_NONBLOCK) != 0) return errno;
  return 0;
}

std::vector<char*> exec_words(const std::vector<std::string>& words) {
  std::vector<char*> list;
  for (const std::string& word : words) list.push_back(const_cast<char*>(word.c_str()));
  list.push_back(nullptr);
  return list;
}

void allow_more_files(int newest_fd) {
  constexpr int kMany = 200;
  rlimit limit{};
  if (newest_fd < kMany || ::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}
}  // namespace rs::io
