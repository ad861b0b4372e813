#include "io/forked_call.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string_view>

#include "base/check.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
[[noreturn]] void reply_from_copy(const std::function<std::string()>& function, pid_t parent, int descriptor) {
  ::signal(SIGINT, SIG_DFL);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  const std::string reply = ::getppid() == parent ? function() : "";
  for (std::string_view rest = reply; !rest.empty();) {
    const ssize_t written = ::write(descriptor, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) break;
    if (written > 0) rest.remove_prefix(static_cast<size_t>(written));
  }
  ::_exit(0);
}

std::string read_reply_of_copy(int descriptor) {
  std::string reply;
  std::array<char, 4096> piece = {};
  for (;;) {
    const ssize_t size = ::read(descriptor, piece.data(), piece.size());
    if (size == 0 || (size < 0 && errno != EINTR)) return reply;
    if (size > 0) reply.append(piece.data(), static_cast<size_t>(size));
  }
}
}  // namespace

StatusOr<ForkedResult> call_forked(const std::function<std::string()>& function) {
  std::array<int, 2> ends = {};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return os_error(errno, "create", "a pipe");
  const pid_t parent = ::getpid(), copy = ::fork();
  const int fork_error = errno;
  if (copy == 0) {
    ::close(ends[0]);
    reply_from_copy(function, parent, ends[1]);
  }
  ::close(ends[1]);
  ForkedResult result{.reply = read_reply_of_copy(ends[0])};
  ::close(ends[0]);
  if (copy < 0) return os_error(fork_error, "fork", "this process");
  int status = 0;
  while (::waitpid(copy, &status, 0) < 0) RS_CHECK(errno == EINTR, "nobody else waits for the copy");
  if (WIFSIGNALED(status)) return ForkedResult{.signal = WTERMSIG(status)};
  return result;
}
}  // namespace rs::io
