#include "io/real/cgroup.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "io/real/descendants.h"
#include "io/real/descriptor.h"
#include "io/surroundings.h"

namespace rs::io {
namespace {
bool set_control(const std::string& path, const std::string& value) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.valid() && write_all(file.get(), value) == 0;
}

// With v2 the right to make a cgroup does not imply the right to move a process into it.
bool can_be_entered(const ProgramCgroup& cgroup) {
  const pid_t pid = ::fork();
  if (pid == 0) ::_exit(cgroup.enter() ? 0 : 1);
  int status = 1;
  if (pid > 0) uninterrupted([&] { return ::waitpid(pid, &status, 0); });
  return status == 0;
}
}  // namespace

ProgramCgroup::ProgramCgroup(const std::string& name, const ChildLimits& limits) {
  RS_CHECK(limits.memory_bytes > 0 && limits.processes > 0, "the defaults are resolved");
  const std::vector<std::string> parents =
      absl::StrSplit(environment("RAINSTORM_CGROUP").value_or(""), ':', absl::SkipEmpty());
  const std::string bytes = std::to_string(limits.memory_bytes);
  for (const std::string& parent : parents) {
    const std::string folder = absl::StrCat(parent, "/", name);
    for (const char* controller : {"+memory", "+pids"}) set_control(parent + "/cgroup.subtree_control", controller);
    if (::mkdir(folder.c_str(), 0755) != 0) continue;
    folders_.push_back(folder);
    limits_processes_ |= set_control(folder + "/pids.max", std::to_string(limits.processes));
    limits_memory_ |=
        set_control(folder + "/memory.max", bytes) || set_control(folder + "/memory.limit_in_bytes", bytes);
    // Otherwise a program at its limit would go on to fill the swap space.
    if (!set_control(folder + "/memory.swap.max", "0")) set_control(folder + "/memory.swappiness", "0");
  }
}

bool ProgramCgroup::enter() const {
  return std::ranges::all_of(folders_,
                             [](const std::string& folder) { return set_control(folder + "/cgroup.procs", "0"); });
}

std::optional<ChildLimit> ProgramCgroup::exceeded() const {
  for (const std::string& folder : folders_) {
    if (kernel_counter(folder + "/pids.events", "max") > 0) return ChildLimit::kProcesses;
    for (const char* file : {"/memory.events", "/memory.oom_control"})
      if (kernel_counter(folder + file, "oom_kill") > 0) return ChildLimit::kMemory;
  }
  return std::nullopt;
}

bool ProgramCgroup::remove() {
  std::erase_if(folders_, [](const std::string& folder) {
    if (::rmdir(folder.c_str()) == 0 || errno != EBUSY) return true;
    set_control(folder + "/pids.max", "0");  // Nobody forks while the list is worked off.
    for (const pid_t pid : pids_in(folder + "/cgroup.procs")) ::kill(pid, SIGKILL);
    return false;
  });
  return folders_.empty();
}

void adopt_delegated_cgroup() {
  if (environment("RAINSTORM_CGROUP") != "self") return;
  ::unsetenv("RAINSTORM_CGROUP");
  std::ifstream memberships("/proc/self/cgroup");
  for (std::string line; std::getline(memberships, line);) {
    if (!line.starts_with("0::")) continue;
    const std::string own = "/sys/fs/cgroup" + line.substr(3), below = own + "/main";
    if (pids_in(own + "/cgroup.procs") != std::vector{::getpid()}) return;  // It is shared, or v1 is mounted there.
    ::mkdir(below.c_str(), 0755);
    if (set_control(below + "/cgroup.procs", "0")) ::setenv("RAINSTORM_CGROUP", own.c_str(), 1);
  }
}

std::string limits_without_cgroup() {
  ProgramCgroup probe(absl::StrCat("rainstorm-", ::getpid()), {.memory_bytes = 1u << 30});
  const bool works = (probe.limits_memory() || probe.limits_processes()) && can_be_entered(probe);
  const bool memory = works && probe.limits_memory(), processes = works && probe.limits_processes();
  probe.remove();
  if (memory && processes) return "";
  const char* what = memory ? "processes" : processes ? "memory" : "memory and processes";
  const bool can_poll = ::access("/proc/thread-self/children", R_OK) == 0;
  return absl::StrCat("no cgroup limits the ", what, " of programs (see RAINSTORM_CGROUP); ",
                      can_poll ? "they are checked ten times a second instead"
                               : "they cannot be polled either, because the kernel lacks CONFIG_PROC_CHILDREN");
}
}  // namespace rs::io
