// Asks PostgreSQL how much WAL it keeps for each job. The leader does that, because a job that is stopped or has failed
// has no task that could. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/external/resolve.h"
#include "node/jobs/job_host.h"

namespace rs {
class WalWatch {
 public:
  explicit WalWatch(JobHost* host) : host_(*host) {}
  int64_t step();                                 // Returns when it is due again.
  void add_to(std::vector<JobInfo>* jobs) const;  // Sets JobInfo::wal_bytes, unless the server has not answered.

 private:
  struct Entry {
    Uuid spec;
    std::unique_ptr<WholeFile> plan;
    std::optional<std::vector<std::string>> sources;  // The stored ends that have a slot, once the plan is read.
    bool has_failed = false;                          // The plan could not be read.
    std::unique_ptr<OneCall<StatusOr<uint64_t>>> call;
    std::optional<uint64_t> bytes;
  };
  void watch(const JobRecord& record, Entry* entry);

  JobHost& host_;
  std::map<std::string, Entry> jobs_;
  int64_t due_ns_ = 0;
};
}  // namespace rs
