#include "io/real/cgroup_limits.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "io/real/descendants.h"

namespace rs::io {
namespace {
struct CgroupMount {
  std::string controller;  // "memory" or "cpu" for v1, and empty for v2.
  std::string top;         // The cgroup that appears at the mount point, without a trailing slash.
  std::string point;
};

bool lists_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").find("," + controller + ",") != std::string::npos;
}

std::string mountinfo_path(const std::string& field) {
  if (field == "/") return "";
  return absl::StrReplaceAll(field, {{"\\040", " "}, {"\\011", "\t"}, {"\\012", "\n"}, {"\\134", "\\"}});
}

// A line of mountinfo is: ID PARENT DEVICE TOP POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS.
std::vector<CgroupMount> cgroup_mounts(const std::string& root) {
  std::vector<CgroupMount> mounts;
  std::ifstream table(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    if (line.find(" - cgroup") == std::string::npos) continue;
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    if (fields.size() < 10) continue;
    const bool v2 = fields[fields.size() - 3] == "cgroup2";
    for (const std::string controller : {"", "memory", "cpu"}) {
      if (controller.empty() ? v2 : !v2 && lists_controller(fields.back(), controller))
        mounts.push_back({controller, mountinfo_path(fields[3]), mountinfo_path(fields[4])});
    }
  }
  return mounts;
}

// Returns the path of `cgroup` below the mount point. In a cgroup namespace, a path with ".." lies outside of it.
std::optional<std::string> path_in_mount(const std::string& cgroup, const CgroupMount& mount) {
  const std::string path = cgroup == "/" ? "" : cgroup;
  if (!(path + "/").starts_with(mount.top + "/")) return std::nullopt;
  std::string below = path.substr(mount.top.size());
  if ((below + "/").starts_with("/../")) return std::nullopt;
  return below;
}

// Returns word `index` of a control file, or 0 if it is no positive number. "max" and -1 mean that there is no limit.
uint64_t control_number(const std::string& path, int index = 0) {
  std::ifstream file(path);
  std::string word;
  for (int i = 0; i <= index; ++i)
    if (!(file >> word)) return 0;
  uint64_t number = 0;
  return absl::SimpleAtoi(word, &number) ? number : 0;
}

void lower_memory(uint64_t bytes, CgroupLimits* limits) {
  if (bytes > 0) limits->memory_bytes = std::min(limits->memory_bytes, bytes);
}

void lower_cores(uint64_t quota_us, uint64_t period_us, CgroupLimits* limits) {
  if (quota_us == 0 || period_us == 0) return;
  limits->cores = static_cast<uint32_t>(std::min<uint64_t>(limits->cores, (quota_us - 1) / period_us + 1));
}

void apply_cgroup(const std::string& directory, const std::string& controller, CgroupLimits* limits) {
  if (controller == "memory") {
    lower_memory(control_number(directory + "/memory.limit_in_bytes"), limits);
    // This figure includes the ancestors that a container cannot see.
    lower_memory(kernel_counter(directory + "/memory.stat", "hierarchical_memory_limit"), limits);
  } else if (controller == "cpu") {
    lower_cores(control_number(directory + "/cpu.cfs_quota_us"), control_number(directory + "/cpu.cfs_period_us"),
                limits);
  } else {
    RS_CHECK(controller.empty(), "only v2 is left");
    lower_memory(control_number(directory + "/memory.max"), limits);
    lower_memory(control_number(directory + "/memory.high"), limits);  // Above it, the kernel throttles the process.
    lower_cores(control_number(directory + "/cpu.max"), control_number(directory + "/cpu.max", 1), limits);
  }
}
}  // namespace

CgroupLimits read_cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  // A container usually has its own v2 cgroup here, even if /proc does not tell.
  apply_cgroup(root + "/sys/fs/cgroup", "", &limits);
  const std::vector<CgroupMount> mounts = cgroup_mounts(root);
  std::ifstream memberships(root + "/proc/self/cgroup");
  for (std::string line; std::getline(memberships, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));  // ID:CONTROLLERS:PATH
    if (fields.size() != 3) continue;
    for (const CgroupMount& mount : mounts) {
      std::optional<std::string> path = path_in_mount(fields[2], mount);
      if (!path || !lists_controller(fields[1], mount.controller)) continue;
      for (; !path->empty(); path->resize(path->rfind('/'))) {
        RS_CHECK(path->starts_with('/'), "the path is below the mount point");
        apply_cgroup(root + mount.point + *path, mount.controller, &limits);
      }
      apply_cgroup(root + mount.point, mount.controller, &limits);
    }
  }
  RS_CHECK(limits.memory_bytes > 0 && limits.cores > 0, "a limit leaves something to run on");
  return limits;
}
}  // namespace rs::io
