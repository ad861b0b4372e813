#include "io/real/own_limits.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "base/check.h"

namespace rs::io {
// Linux keeps the priority for each thread, and lets none raise it again.
void run_at_low_priority(const std::function<void()>& work) {
  constexpr int kNiceness = 10;
  std::thread([&work] {
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNiceness);
    work();
  }).join();
}

void limit_own_memory(uint64_t bytes) {
  rlimit limit = {};
  if (::getrlimit(RLIMIT_DATA, &limit) != 0) return;
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, bytes);
  ::setrlimit(RLIMIT_DATA, &limit);
}

void interrupt_process(int64_t pid) {
  RS_CHECK(pid > 1, "the signal goes to one process");
  ::kill(static_cast<pid_t>(pid), SIGINT);
}

int64_t cpu_time_ns(int64_t pid) {
  constexpr int64_t kSecondNs = 1'000'000'000;
  clockid_t clock = 0;
  timespec time = {};
  if (::clock_getcpuclockid(static_cast<pid_t>(pid), &clock) != 0 || ::clock_gettime(clock, &time) != 0) return 0;
  return time.tv_sec * kSecondNs + time.tv_nsec;
}
}  // namespace rs::io
