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
}  // namespace rs::io
