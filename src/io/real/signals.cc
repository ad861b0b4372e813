#include "io/real/signals.h"

#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>

#include "base/check.h"
#include "base/time.h"
#include "io/path.h"
#include "io/real/cgroup_limits.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
// timeout(1) signals a process and then its group, and a closing terminal sends HUP twice. Signals within this time
// are therefore one request.
constexpr int64_t kSameRequestNs = 500 * kMillisecond;

// Counts requests. Signal handlers on any thread may call it.
class RequestCount {
 public:
  // Returns false if the signal only repeats the last request.
  bool add(int64_t now_ns) {
    int64_t next_ns = next_ns_.load();
    if (now_ns < next_ns || !next_ns_.compare_exchange_strong(next_ns, now_ns + kSameRequestNs)) return false;
    count_.fetch_add(1);
    return true;
  }
  int get() const { return count_.load(); }

 private:
  std::atomic<int64_t> next_ns_{0};  // From this time on, a signal is a new request.
  std::atomic<int> count_{0};
};

RequestCount signals_caught, stops;
std::atomic<int> hangups{0}, newest{0}, interrupts{0};

// The limits are read once, so that all parts of a process plan with the same figures.
const CgroupLimits& own_cgroup_limits() {
  static const CgroupLimits limits = read_cgroup_limits();
  return limits;
}

// A second INT or TERM means "at once", and a task may hang in a write to a stream that nobody reads: it gets a second.
void note(int signal) {
  timespec now = {};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  const int64_t now_ns = now.tv_sec * kSecond + now.tv_nsec;
  newest.store(signal);
  signals_caught.add(now_ns);
  if (signal == SIGHUP)
    hangups.fetch_add(1);
  else if (stops.add(now_ns) && stops.get() == 2)
    ::alarm(1);
}
void leave(int) {
  ::signal(newest.load(), SIG_DFL);
  ::raise(newest.load());
}
}  // namespace

void catch_signals() {
  struct sigaction action = {};
  action.sa_handler = note;
  action.sa_flags = SA_RESTART;
  for (int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before = {};
    ::sigaction(signal, nullptr, &before);
    const bool nohup = signal == SIGHUP && before.sa_handler == SIG_IGN;
    if (!nohup) ::sigaction(signal, &action, nullptr);
  }
  action.sa_handler = leave;
  ::sigaction(SIGALRM, &action, nullptr);
}

int caught_signals() { return signals_caught.get(); }
int caught_stops() { return stops.get(); }
int caught_hangups() { return hangups.load(); }
int last_signal() { return newest.load(); }

int interrupts_so_far() {
  struct sigaction action = {};
  action.sa_handler = [](int) { interrupts.fetch_add(1); };
  action.sa_flags = SA_RESTART;
  ::sigaction(SIGINT, &action, nullptr);
  return interrupts.load();
}

int caught_interrupts() { return interrupts.load(); }

void nap_ns(int64_t ns) {
  struct timespec left = {ns / 1'000'000'000, ns % 1'000'000'000};
  while (::nanosleep(&left, &left) != 0 && errno == EINTR) continue;
}

bool stdin_comes_in_bulk() {
  constexpr int kBulkBytes = 32 << 10, kWaitMs = 100;
  for (int waited_ms = 0; waited_ms < kWaitMs; ++waited_ms) {
    int bytes = 0;
    if (::ioctl(STDIN_FILENO, FIONREAD, &bytes) != 0 || bytes >= kBulkBytes) return true;
    pollfd closed{STDIN_FILENO, POLLRDHUP, 0};
    if (::poll(&closed, 1, 1) > 0) return true;
  }
  return false;
}

int64_t own_pid() { return ::getpid(); }
bool process_lives(int64_t pid) { return ::kill(static_cast<pid_t>(pid), 0) == 0 || errno == EPERM; }

uint32_t core_count() {
  cpu_set_t set;
  if (::sched_getaffinity(0, sizeof set, &set) != 0) return 1;
  return std::min(static_cast<uint32_t>(std::max(1, CPU_COUNT(&set))), own_cgroup_limits().cores);
}

uint64_t memory_size() {
  const uint64_t all =
      static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(all, own_cgroup_limits().memory_bytes);
}

StatusOr<std::string> follow_links(const std::string& path) {
  char* real = ::realpath(path.c_str(), nullptr);
  if (real == nullptr) return os_error(errno, "resolve", path);
  std::string result(real);
  ::free(real);
  return result;
}

StatusOr<std::string> follow_links_to_new(std::string path) {
  constexpr int kMostLinks = 40;  // as the kernel
  for (int i = 0; i < kMostLinks; ++i) {
    StatusOr<std::string> real = follow_links(path);
    if (real.status().code() != absl::StatusCode::kNotFound) return real;
    const size_t slash = path.rfind('/');
    RS_CHECK(slash != std::string::npos, "the path is absolute");
    StatusOr<std::string> folder = follow_links(folder_of(path));
    if (!folder.ok()) return folder.status();
    if (*folder == "/") folder = "";
    path = *folder + path.substr(slash);
    char target[PATH_MAX];
    const ssize_t size = ::readlink(path.c_str(), target, sizeof target);
    if (size < 0) return path;
    const std::string link(target, static_cast<size_t>(size));
    path = link.starts_with('/') ? link : *folder + "/" + link;
  }
  return os_error(ELOOP, "resolve", path);
}

std::optional<std::string> stdin_file() {
  struct stat stat;
  if (::fstat(0, &stat) != 0 || !S_ISREG(stat.st_mode) || ::lseek(0, 0, SEEK_CUR) != 0) return std::nullopt;
  StatusOr<std::string> path = follow_links("/proc/self/fd/0");
  return path.ok() ? std::optional<std::string>(*path) : std::nullopt;
}

void tune_allocator(size_t kept_bytes) {
  ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(std::clamp<size_t>(2 * kept_bytes, 1 << 20, 64 << 20)));
  ::mallopt(M_TRIM_THRESHOLD, static_cast<int>(kept_bytes));
  ::mallopt(M_TOP_PAD, 1 << 20);
}
}  // namespace rs::io
