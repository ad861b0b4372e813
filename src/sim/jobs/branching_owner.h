// A simulated user who submits one branching job (branching_job.h), updates it to each later version while its input
// arrives, drains it, and checks all of its outputs. Orders whose outcome is unknown are sent again.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/jobs/branching_job.h"
#include "sim/jobs/feed.h"
#include "sim/jobs/input_watch.h"
#include "sim/jobs/job_port.h"
#include "sim/weather.h"

namespace rs::sim {
class BranchingOwner final : public TaskObserver {
 public:
  // Draws the job by the workload's knobs, and begins to store its inputs. All arguments are borrowed.
  BranchingOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, const InputWatch& input_watch,
                 Verdict* verdict);

  bool is_prepared() const;
  void begin();                   // Submits the job.
  void look();                    // Called between two events.
  std::string waits_for() const;  // Empty once the outputs have been checked.
  void boots(const TaskLife& life, const SubmittedJob& job) override;
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

 private:
  void order(JobOrder order);
  std::vector<BranchingJob::Rows> rows_read() const;
  bool has_read_all() const;
  void read_outputs();
  void breach(Invariant invariant, const std::string& what);

  io::SimWorld& world_;
  NodeCluster& cluster_;
  const InputWatch& input_watch_;
  Verdict& verdict_;
  io::SimRandom random_;
  const BranchingJob job_;
  const int64_t duration_ns_;  // Of the feeds.
  JobPort jobs_;
  StreamPort storage_;
  std::deque<Feed> feeds_;

  std::string id_, last_answer_;
  size_t version_ = 1;                                    // The last one that the cluster has accepted.
  std::map<uint32_t, std::pair<Epoch, size_t>> layouts_;  // For each: the epoch after which it begins, and its version.
  std::map<std::string, std::string> contents_;
  bool busy_ = true, checked_ = false;
  int64_t next_ns_ = 0;
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
