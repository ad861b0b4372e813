// Reads the memory and CPU limits that cgroups impose on this process, in a container or under a service manager.
#pragma once
#include <cstdint>
#include <string>

namespace rs::io {
struct CgroupLimits {
  uint64_t memory_bytes = UINT64_MAX;
  uint32_t cores = UINT32_MAX;  // The CPU quota, rounded up to whole cores.
  bool operator==(const CgroupLimits&) const = default;
};

// Returns the lowest limits of the process's cgroups, v1 and v2, and of their visible ancestors. A file that is missing
// or malformed sets no limit. Tests pass the directory that holds their own proc/ and sys/ as `root`.
CgroupLimits read_cgroup_limits(const std::string& root = "");
}  // namespace rs::io
