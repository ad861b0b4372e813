// When and where a job on a cluster takes snapshots by itself.
#pragma once
#include <cstdint>
#include <string>

namespace rs {
struct SnapshotSchedule {
  uint64_t every_ms = 0;  // Zero: it takes none.
  std::string to = {};    // An absolute path on the nodes, or an S3 URL.
  uint64_t keep = 0;      // How many of the newest ones remain.
};
}  // namespace rs
