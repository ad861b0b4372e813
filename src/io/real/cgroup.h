// Limits that the kernel enforces. RAINSTORM_CGROUP names the cgroup below which each program gets one of its own: one
// folder for cgroup v2, or one for each controller of v1, with colons between. No other cgroup is ever written to.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "io/child.h"

namespace rs::io {
class ProgramCgroup {
 public:
  ProgramCgroup() = default;
  // Sets what it can; the guardian's polling covers the rest. `name` is unique on this machine.
  ProgramCgroup(const std::string& name, const ChildLimits& limits);

  bool enter() const;  // Moves the calling process into it. False: the kernel refused.
  std::optional<ChildLimit> exceeded() const;
  bool remove();  // Kills what is left in it. False: call again once that has died.
  bool limits_memory() const { return limits_memory_; }
  bool limits_processes() const { return limits_processes_; }

 private:
  std::vector<std::string> folders_;
  bool limits_memory_ = false, limits_processes_ = false;
};

// RAINSTORM_CGROUP=self says that the v2 cgroup in which this process was started is delegated to it. Only a cgroup
// without processes can limit those below it, so the process moves one level down, and the variable becomes the path.
// Call it before the first thread or child.
void adopt_delegated_cgroup();

// A sentence for the user that names the limits which no cgroup enforces here. Empty if there are none. It may fork, so
// call it before the first thread.
std::string limits_without_cgroup();
}  // namespace rs::io
