// Gives facts to the records that have none and whose text was cut, once all nodes can read them. The leader takes them
// from the whole text in each job's plan, one job at a time. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "node/jobs/job_host.h"

namespace rs {
class FactMigration {
 public:
  explicit FactMigration(JobHost* host) : host_(*host) {}
  ~FactMigration() { host_.forget(committing_); }
  FactMigration(const FactMigration&) = delete;
  FactMigration& operator=(const FactMigration&) = delete;
  void step();  // Called after the loop was woken. Whatever fails is tried again later.

 private:
  void store(const std::string& job, const Uuid& plan, const StatusOr<std::string>& bytes);

  JobHost& host_;
  int64_t due_ns_ = 0;
  std::unique_ptr<WholeFile> reading_;
  std::set<Uuid> tried_;  // The plans that this round has read.
  io::MetaCall committing_;
};
}  // namespace rs
