// Everything that descends from this process, as /proc shows it. This process must be its subreaper.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace rs::io {
struct Descendant {
  pid_t pid = 0, parent = 0, group = 0;
  uint64_t threads = 0, cpu_ticks = 0, resident_bytes = 0;
};
using ChildFilter = std::function<bool(const Descendant& child)>;

// The children of this process that `chosen` accepts, and all that descends from them.
std::vector<Descendant> list_descendants(const ChildFilter& chosen);
// Kills those, also if they keep forking, and calls `before` once they all stand still. Reaping is left to the caller.
void kill_trees(const ChildFilter& chosen, const std::function<void()>& before);
// Counts the memory that no file backs, and a page that several of them share only once.
bool hold_more_than(const std::vector<Descendant>& processes, uint64_t bytes);

// Kills and reaps until no child is left. A process that left its group or session is found too: when its parent
// dies it becomes our child.
void kill_descendants();

// These read files of the kernel. One that is missing counts as empty.
std::vector<pid_t> pids_in(const std::string& path);
uint64_t kernel_counter(const std::string& path, const std::string& name);  // from a line "NAME NUMBER"
}  // namespace rs::io
