#include "io/real/operator_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "base/check.h"
#include "io/real/find_program.h"

namespace rs::io {
namespace {
constexpr rlim_t kMostDescriptors = 65536;  // programs that close all possible descriptors one by one stay quick

void set_descriptors(const StartOrder& order) {
  const int from[] = {order.in.get(), order.out.get(), order.err.get()};
  for (int to = STDIN_FILENO; to <= STDERR_FILENO; ++to) {
    RS_CHECK(from[to] > STDERR_FILENO, "the guardian keeps 0, 1 and 2 taken");
    RS_CHECK(::dup2(from[to], to) == to, "dup2 onto an open descriptor");
  }
  close_descriptors_from(STDERR_FILENO + 1, Closing::kAtExec);
}

void reset_signals() {
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

void confine(const OperatorLimits& limits, pid_t guardian) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guardian) ::_exit(EXIT_FAILURE);  // it died before the line above
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  ::setrlimit(RLIMIT_NOFILE, &limits.descriptors);
}

// If the machine runs out of memory, the kernel kills programs before it kills a task or a node.
void volunteer_for_oom_killer() {
  const Descriptor score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  if (score.valid()) write_all(score.get(), "1000");
}

bool enter_working_directory(const StartOrder& order) {
  const std::string& path = order.working_directory;
  if (path.empty()) return true;
  if (::chdir(path.c_str()) != 0) {
    report_failure(order, {.error = errno, .in_chdir = 1});
    return false;
  }
  if (path.starts_with('/')) ::setenv("PWD", path.c_str(), 1);
  return true;
}

// execvp would hand a script without #! to a shell; nothing here is ever run by a shell.
void exec_in_path(const StartOrder& order) {
  const std::vector<char*> argv = exec_words(order.argv);
  ExecFailure failure{ENOENT, 0};
  const auto attempt = [&](const std::string& file) {
    ::execve(file.c_str(), argv.data(), environ);
    const int error = errno;
    const bool absent = error == ENOENT || error == ENOTDIR;
    if (!absent) failure.error = error;
    if (!absent || ::access(file.c_str(), F_OK) == 0) failure.file_exists = 1;
    return absent || error == EACCES;  // the next folder may have a better one
  };
  for (const std::string& file : program_candidates(order.argv.front())) {
    if (!attempt(file)) break;
  }
  report_failure(order, failure);
}
}  // namespace

OperatorLimits OperatorLimits::of_this_process() {
  OperatorLimits limits;
  RS_CHECK(::getrlimit(RLIMIT_NOFILE, &limits.descriptors) == 0, "getrlimit of a known resource");
  limits.descriptors.rlim_cur = std::min(limits.descriptors.rlim_cur, kMostDescriptors);
  return limits;
}

void become_operator(const StartOrder& order, const OperatorLimits& limits, pid_t guardian) {
  set_descriptors(order);
  reset_signals();
  confine(limits, guardian);
  if (order.limits) volunteer_for_oom_killer();
  const char forked = kForked;
  if (::write(order.report.get(), &forked, 1) != 1) ::_exit(EXIT_FAILURE);
  for (const std::string& pair : order.env) ::putenv(const_cast<char*>(pair.c_str()));
  if (enter_working_directory(order)) exec_in_path(order);
  ::_exit(EXIT_FAILURE);
}

void report_failure(const StartOrder& order, const ExecFailure& failure) {
  const ssize_t n = ::write(order.report.get(), &failure, sizeof failure);
  RS_CHECK(n == sizeof failure || errno == EPIPE, "an empty pipe takes a few bytes");
}
}  // namespace rs::io
