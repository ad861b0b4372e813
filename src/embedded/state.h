// States of jobs as folders on this machine: what `rainstorm state` shows and removes.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/status.h"

namespace rs {
constexpr char kViewsDirectory[] =
    "/views";  // Below a state whose job serves views. It holds nothing that recovery needs.

struct StateInfo {
  std::string name;  // the folder's name, or the path that was asked for
  std::string folder;
  std::string line;        // the job as typed at its first start
  std::string status;      // "running" | "stopped" | "finished" | "empty" | "damaged"
  int64_t pid = 0;         // of the engine that holds it; 0: none
  uint64_t epoch = 0;      // the last committed one
  uint64_t bytes = 0;      // on disk
  std::string identity;    // plan/stored/identity.h, one element a line
  std::string query = {};  // The SQL from which `line` was compiled, if any.
};

StatusOr<std::vector<StateInfo>> list_states(const std::string& root);  // byte order of the names; no root: none
StatusOr<StateInfo> read_state(const std::string& folder);              // kNotFound; kDataLoss: damaged, says where
Status remove_state(const std::string& folder);                         // kFailedPrecondition: in use, names the pid
}  // namespace rs
