#include "io/real/guardian_loop.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "io/real/cgroup.h"
#include "io/real/descendants.h"
#include "io/real/operator_process.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/real/start_order.h"

namespace rs::io {
namespace {
constexpr int kLimitCheckMs = 100;

// Only stderr and the socket stay open: a pipe or lock of the parent that lived on here would never seem closed.
Descriptor keep_only(Descriptor socket) {
  constexpr int kFirst = STDERR_FILENO + 1;
  if (socket.get() != kFirst) {
    RS_CHECK(::dup3(socket.get(), kFirst, O_CLOEXEC) == kFirst, "dup3 takes any number below the limit");
    socket = Descriptor(kFirst);
  }
  close_descriptors_from(kFirst + 1, Closing::kNow);
  Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  RS_CHECK(null.valid(), "there is no /dev/null");
  RS_CHECK(::dup2(null.get(), STDIN_FILENO) >= 0 && ::dup2(null.get(), STDOUT_FILENO) >= 0, "dup2 onto 0 and 1");
  return socket;
}

// Its own session: Ctrl-C and a closing terminal are the parent's to decide, and an operator that opens /dev/tty
// gets an error where it would be stopped for ever.
void leave_terminal() {
  ::setsid();
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE}) ::signal(signal, SIG_IGN);
  ::prctl(PR_SET_NAME, "rs-guardian");
}

// One line is open for each child of the parent.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

int64_t nanoseconds(const timeval& time) { return (int64_t{time.tv_sec} * 1'000'000 + time.tv_usec) * 1000; }

class Guardian {
 public:
  Guardian(Descriptor orders, std::string scratch);
  [[noreturn]] void run();

 private:
  struct Operator {
    pid_t pid = 0;  // also its process group; 0: that group is gone, and the number belongs to another
    Descriptor line;
    bool exited = false;
    std::optional<ChildLimits> limits;  // Reset once it has exceeded one.
    ProgramCgroup cgroup;
    uint64_t cpu_ticks = 0;
    std::optional<int64_t> active_ns;  // When it last used the CPU; none until it has got input.
    bool rests = false;                // It is waiting for more input, so idleness is not held against it.
    bool has_failed = false;           // A limit was reported on its line.

    bool owns(const Descendant& child) const { return child.pid == pid || child.group == pid; }
  };

  void take_order();
  void add(Operator added);
  void check_limits();
  std::optional<ChildLimit> measure(Operator* op);
  void kill_at_limit(Operator* op, ChildLimit limit);
  ChildFilter tree_of(const Operator& op) const;
  bool is_stray(const Descendant& child) const;
  void heed(Operator* op, short events);
  void kill_group(const Operator& op);
  void reap();
  [[noreturn]] void end();

  const Descriptor orders_;
  const std::string scratch_;
  const OperatorLimits limits_;
  Descriptor signals_;
  std::vector<Operator> operators_;      // those whose line is open
  std::vector<ProgramCgroup> emptying_;  // Of forgotten operators, until their last process has died.
  const uint64_t default_memory_bytes_ = memory_size() / 2;
  const std::unique_ptr<Clock> clock_ = real_clock();
  int64_t next_check_ns_ = 0;
};

Guardian::Guardian(Descriptor orders, std::string scratch)
    : orders_(std::move(orders)), scratch_(std::move(scratch)), limits_(OperatorLimits::of_this_process()) {
  raise_descriptor_limit();
  // qemu-user does not implement this. Programs still run there, but processes that they leave behind are not killed.
  RS_CHECK(::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 || errno == EINVAL, "the guardian may become a subreaper");
  sigset_t chld;
  ::sigemptyset(&chld);
  ::sigaddset(&chld, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &chld, nullptr);
  ::signal(SIGCHLD, SIG_DFL);  // ignored by whoever started us, no exit status would be kept
  signals_ = Descriptor(::signalfd(-1, &chld, SFD_CLOEXEC | SFD_NONBLOCK));
  RS_CHECK(signals_.valid(), "signalfd failed");
}

void Guardian::run() {
  std::vector<pollfd> polls;
  for (;;) {
    polls.assign({{orders_.get(), POLLIN, 0}, {signals_.get(), POLLIN, 0}});
    const size_t first = polls.size();
    for (const Operator& op : operators_) polls.push_back({op.line.get(), POLLIN, 0});
    const bool checks =
        !emptying_.empty() || std::ranges::any_of(operators_, [](const Operator& op) { return op.limits.has_value(); });
    const int ready = uninterrupted([&] { return ::poll(polls.data(), polls.size(), checks ? kLimitCheckMs : -1); });
    RS_CHECK(ready >= 0, "poll has valid arguments");

    for (size_t i = 0; i < operators_.size(); ++i) {
      if (polls[first + i].revents != 0) heed(&operators_[i], polls[first + i].revents);
    }
    std::erase_if(operators_, [](const Operator& op) { return !op.line.valid(); });
    if (polls[1].revents != 0) reap();
    if (polls[0].revents != 0) take_order();
    if (checks && clock_->now_ns() >= next_check_ns_) check_limits();
  }
}

void Guardian::check_limits() {
  for (Operator& op : operators_) {
    if (const std::optional<ChildLimit> limit = op.limits ? measure(&op) : std::nullopt) kill_at_limit(&op, *limit);
  }
  std::erase_if(emptying_, [](ProgramCgroup& cgroup) { return cgroup.remove(); });
  next_check_ns_ = clock_->now_ns() + kLimitCheckMs * kMillisecond;
}

// An orphan that has left its process group can't be traced back, so it counts for every operator that has input.
// They all belong to one job.
ChildFilter Guardian::tree_of(const Operator& op) const {
  return [this, &op](const Descendant& child) { return op.owns(child) || (op.active_ns && is_stray(child)); };
}

bool Guardian::is_stray(const Descendant& child) const {
  return std::ranges::none_of(operators_, [&](const Operator& op) { return op.owns(child); });
}

std::optional<ChildLimit> Guardian::measure(Operator* op) {
  if (const std::optional<ChildLimit> limit = op->cgroup.exceeded()) return limit;
  const std::vector<Descendant> tree = list_descendants(tree_of(*op));
  uint64_t threads = 0, ticks = 0;
  for (const Descendant& process : tree) {
    threads += process.threads;
    ticks += process.cpu_ticks;
  }
  if (threads > op->limits->processes) return ChildLimit::kProcesses;
  if (hold_more_than(tree, op->limits->memory_bytes)) return ChildLimit::kMemory;
  if (tree.empty() || !op->active_ns || op->rests || op->limits->idle_ns == 0) return std::nullopt;
  if (std::exchange(op->cpu_ticks, ticks) != ticks) op->active_ns = clock_->now_ns();
  if (clock_->now_ns() - *op->active_ns > op->limits->idle_ns) return ChildLimit::kIdle;
  return std::nullopt;
}

// The reports go first, so that the parent has them by the time it sees the end of an output. An orphan that can't be
// traced may be writing the output of any operator, so they all fail with it.
void Guardian::kill_at_limit(Operator* op, ChildLimit limit) {
  RS_CHECK(op->limits.has_value(), "an operator exceeds its limits once");
  op->limits.reset();
  if (!op->exited) ::kill(-op->pid, SIGSTOP);  // A fork bomb must not run on while /proc is read.
  kill_trees(tree_of(*op), [&] {
    const bool has_strays = !list_descendants([this](const Descendant& child) { return is_stray(child); }).empty();
    const EndReport report{.exceeded = limit};
    for (Operator& each : operators_) {
      if ((&each == op || (has_strays && each.active_ns)) && !std::exchange(each.has_failed, true))
        ::send(each.line.get(), &report, sizeof report, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
  });
  kill_group(*op);
}

void Guardian::take_order() {
  StartOrder order;
  switch (receive_order(orders_.get(), &order)) {
    case Arrival::kClosed:
      end();
    case Arrival::kNothing:
      return;  // the parent reads the end of the report without kForked
    case Arrival::kOrder:
      break;
  }
  const pid_t guardian = ::getpid();
  ProgramCgroup cgroup;
  if (order.limits) {
    if (order.limits->memory_bytes == 0) order.limits->memory_bytes = default_memory_bytes_;
    cgroup = ProgramCgroup(absl::StrCat("rainstorm-", guardian, "-", clock_->now_ns()), *order.limits);
  }
  const pid_t pid = ::fork();
  if (pid == 0) {
    cgroup.enter();
    become_operator(order, limits_, guardian);
  }
  if (pid < 0) {
    report_failure(order, {errno, 0});
    cgroup.remove();
    return;
  }
  ::setpgid(pid, pid);  // the child does it too; whoever is first, no kill can miss the group
  add({.pid = pid, .line = std::move(order.line), .limits = order.limits, .cgroup = std::move(cgroup)});
}

void Guardian::add(Operator added) {
  for (Operator& op : operators_) {
    if (op.pid != added.pid) continue;
    RS_CHECK(op.exited, "two living processes with one number");
    op.pid = 0;
  }
  operators_.push_back(std::move(added));
}

void Guardian::heed(Operator* op, short events) {
  char byte = kKillByte;
  const bool open =
      (events & (POLLHUP | POLLERR | POLLNVAL)) == 0 && ::recv(op->line.get(), &byte, 1, MSG_DONTWAIT) != 0;
  if (byte == kInputByte) {
    op->active_ns = clock_->now_ns();
    op->rests = false;
    return;
  }
  if (byte == kRestByte) {
    op->rests = true;
    return;
  }
  kill_group(*op);
  if (open) return;
  op->line.reset();
  if (!op->cgroup.remove()) emptying_.push_back(std::move(op->cgroup));
}

// After its leader was reaped a group may live on. Its number is surely ours only while a child of ours is in it,
// and who outlives a leader became our child, for we are the subreaper.
void Guardian::kill_group(const Operator& op) {
  if (op.pid == 0) return;
  siginfo_t info{};
  if (op.exited && ::waitid(P_PGID, static_cast<id_t>(op.pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0) return;
  ::kill(-op.pid, SIGKILL);
}

void Guardian::reap() {
  signalfd_siginfo info;
  while (::read(signals_.get(), &info, sizeof info) > 0) {
  }
  EndReport end;
  struct rusage used;
  for (;;) {
    const pid_t pid = ::wait4(-1, &end.status, WNOHANG, &used);
    if (pid <= 0) return;
    for (Operator& op : operators_) {
      if (op.pid != pid || op.exited) continue;
      op.exited = true;
      if (const auto limit = op.limits ? op.cgroup.exceeded() : std::nullopt) kill_at_limit(&op, *limit);
      end.blocks_out = used.ru_oublock;
      end.cpu_ns = nanoseconds(used.ru_utime) + nanoseconds(used.ru_stime);
      ::send(op.line.get(), &end, sizeof end, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
  }
}

void Guardian::end() {
  for (const Operator& op : operators_) kill_group(op);  // all of a group at once: a fork bomb cannot run ahead
  kill_descendants();
  for (Operator& op : operators_) op.cgroup.remove();
  for (ProgramCgroup& cgroup : emptying_) cgroup.remove();
  std::error_code gone;  // what can't be removed stays
  if (!scratch_.empty()) std::filesystem::remove_all(scratch_, gone);
  ::_exit(0);
}
}  // namespace

void guard(Descriptor orders, const std::string& scratch) {
  leave_terminal();
  Guardian(keep_only(std::move(orders)), scratch).run();
}
}  // namespace rs::io
