#include "io/real/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <set>
#include <sstream>
#include <string>

#include "base/check.h"
#include "io/real/descriptor.h"

namespace rs::io {
namespace {
std::string kernel_text(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  char piece[4096];
  while (file.valid()) {
    const ssize_t n = ::read(file.get(), piece, sizeof piece);
    if (n <= 0) break;
    text.append(piece, static_cast<size_t>(n));
  }
  return text;
}

std::string proc_folder(pid_t pid) { return "/proc/" + std::to_string(pid); }

// Reads /proc/PID/stat, whose second field is the program's name in parentheses and may hold anything.
std::optional<Descendant> describe_process(pid_t pid) {
  const std::string text = kernel_text(proc_folder(pid) + "/stat");
  const size_t name_end = text.rfind(')');
  if (name_end == text.npos) return std::nullopt;
  Descendant process{.pid = pid};
  uint64_t ticks[4], pages = 0;  // Ticks in user and kernel mode: its own, and those of the children that it reaped.
  const int fields = std::sscanf(text.c_str() + name_end,
                                 ") %*c %d %d %*s %*s %*s %*s %*s %*s %*s %*s %" SCNu64 " %" SCNu64 " %" SCNu64
                                 " %" SCNu64 " %*s %*s %" SCNu64 " %*s %*s %*s %" SCNu64,
                                 &process.parent, &process.group, &ticks[0], &ticks[1], &ticks[2], &ticks[3],
                                 &process.threads, &pages);
  if (fields != 8) return std::nullopt;
  process.cpu_ticks = ticks[0] + ticks[1] + ticks[2] + ticks[3];
  process.resident_bytes = pages * static_cast<uint64_t>(::getpagesize());
  return process;
}

// Each thread has its own list of children.
void add_children(pid_t parent, std::vector<Descendant>* all) {
  const std::string folder = proc_folder(parent) + "/task/";
  DIR* threads = ::opendir(folder.c_str());
  if (threads == nullptr) return;
  while (const dirent* thread = ::readdir(threads)) {
    if (thread->d_name[0] == '.') continue;
    for (const pid_t pid : pids_in(folder + thread->d_name + "/children")) {
      const std::optional<Descendant> child = describe_process(pid);
      if (child && child->parent == parent) all->push_back(*child);
    }
  }
  ::closedir(threads);
}

void kill_children() {
  DIR* processes = ::opendir("/proc");
  RS_CHECK(processes != nullptr, "there is no /proc");
  const pid_t self = ::getpid();
  while (const dirent* entry = ::readdir(processes)) {
    const pid_t pid = std::atoi(entry->d_name);  // 0: not a process
    // A child of ours keeps its number until we reap it, so this kill hits nobody else.
    if (pid > 0 && describe_process(pid).value_or(Descendant{}).parent == self) ::kill(pid, SIGKILL);
  }
  ::closedir(processes);
}
}  // namespace

std::vector<pid_t> pids_in(const std::string& path) {
  std::istringstream text(kernel_text(path));
  std::vector<pid_t> pids;
  for (pid_t pid = 0; text >> pid;)
    if (pid > 0) pids.push_back(pid);
  return pids;
}

uint64_t kernel_counter(const std::string& path, const std::string& name) {
  const std::string text = "\n" + kernel_text(path), key = "\n" + name + " ";
  const size_t at = text.find(key);
  return at == text.npos ? 0 : std::strtoull(text.c_str() + at + key.size(), nullptr, 10);
}

std::vector<Descendant> list_descendants(const ChildFilter& chosen) {
  std::vector<Descendant> all;
  add_children(::getpid(), &all);
  std::erase_if(all, std::not_fn(chosen));
  for (size_t i = 0; i < all.size(); ++i) add_children(all[i].pid, &all);
  return all;
}

// All are stopped first: a stopped process neither forks nor reaps, so the list comes to an end and its pids stay
// valid.
void kill_trees(const ChildFilter& chosen, const std::function<void()>& before) {
  std::set<pid_t> stopped;
  constexpr int kMostRounds = 20;  // What still escapes is met again at the next check.
  bool grew = true;
  for (int round = 0; grew && round < kMostRounds; ++round) {
    grew = false;
    for (const Descendant& process : list_descendants(chosen)) {
      RS_CHECK(process.pid > 1, "the signal goes to one process");
      grew |= stopped.insert(process.pid).second;
      ::kill(process.pid, SIGSTOP);
    }
  }
  before();
  for (const pid_t pid : stopped) ::kill(pid, SIGKILL);
}

bool hold_more_than(const std::vector<Descendant>& processes, uint64_t bytes) {
  uint64_t resident = 0, own = 0;
  for (const Descendant& process : processes) resident += process.resident_bytes;
  if (resident <= bytes) return false;  // The exact figure costs a walk through the page tables.
  for (const Descendant& process : processes) {
    for (const char* kind : {"Pss_Anon:", "Pss_Shmem:"})
      own += kernel_counter(proc_folder(process.pid) + "/smaps_rollup", kind) << 10;
  }
  return own > bytes;
}

void kill_descendants() {
  while (true) {
    kill_children();
    if (uninterrupted([] { return ::waitpid(-1, nullptr, 0); }) < 0) {
      RS_CHECK(errno == ECHILD, "waitpid fails only when no child is left");
      return;
    }
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
}
}  // namespace rs::io
