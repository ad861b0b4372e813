// Which node runs which process. Pure: the same answer for the same input.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "control/release_level.h"

namespace rs {
struct ClusterNode {                                       // as this node sees it: a hint
  enum class State : uint8_t { kAlive, kSuspect, kLost };  // kLost: failed or left
  Uuid node;
  std::string name;
  State state = State::kAlive;
  uint64_t generation = 0;  // rises when it starts or joins again
  int64_t since_ns = 0;     // when its state last changed
  bool drained = false;
  bool full = false;               // its disk takes no appends, so it starts no process
  uint32_t level = kReleaseLevel;  // See NodeReleases::level_of().
  // Its current generation has announced kMetricsLevel. Unlike `level`, this is never assumed.
  bool has_metrics = false;
  bool cut_off = false;  // It cannot connect to another node, and is the one of the two that gets no tasks (L11).

  // It runs a release before 0.3.0, or has not announced its own yet.
  bool is_older() const { return level < kLevel030; }
};

// The nodes that get new processes: those that are alive and neither cut off, drained nor full. If there are none, the
// cut-off ones are used, then the drained ones, and then the full ones.
std::vector<Uuid> usable_nodes(const std::vector<ClusterNode>& nodes);

// The same for one job: a job that older nodes cannot read is never placed on them.
std::vector<Uuid> usable_nodes(std::vector<ClusterNode> nodes, const JobRecord& record);
// The names of the nodes that are not lost and are below this level.
std::vector<std::string> older_nodes(const std::vector<ClusterNode>& nodes, uint32_t level = kLevel030);

using ProcessCounts = std::map<Uuid, uint32_t>;                        // by node
void count_processes(const JobRecord& record, ProcessCounts* counts);  // none of a job that has ended

// The node for one more process of a job: of those that live, one with the fewest processes of this job, then with the
// fewest of all jobs, then the first. Where the process died, `last`, is taken only if no other node lives.
// REQUIRES: some node lives.
Uuid choose_node(const std::vector<Uuid>& living, const ProcessCounts& of_job, const ProcessCounts& of_all,
                 const Uuid& last = {});

// The first assignment of a new job or layout: spreads its processes evenly over the living nodes, and so those of each
// stage whose processes stand one behind the other. `running`: the processes of all other jobs. The first processes,
// which are the sources, go to the nodes in `for_sources`.
void assign_processes(JobRecord* record, size_t processes, const std::vector<Uuid>& living, ProcessCounts running,
                      const std::vector<Uuid>& for_sources = {});
}  // namespace rs
