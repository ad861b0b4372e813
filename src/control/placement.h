// Which node runs which process. Pure: the same answer for the same input.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control/job_record.h"

namespace rs {
struct ClusterNode {                                       // as this node sees it: a hint
  enum class State : uint8_t { kAlive, kSuspect, kLost };  // kLost: failed or left
  Uuid node;
  std::string name;
  State state = State::kAlive;
  uint64_t generation = 0;  // rises when it starts or joins again
  int64_t since_ns = 0;     // when its state last changed
  bool drained = false;
  bool full = false;              // its disk takes no appends, so it starts no process
  bool older = false;             // It runs an older release, or has not announced its own yet (node_releases.h).
  bool lacks_rows = false;        // Its release cannot run the plans for which needs_release_2() is true.
  bool lacks_time = false;        // The same for needs_release_3().
  bool lacks_connectors = false;  // The same for needs_release_5().
  bool lacks_release_6 = false;   // The same for quarantines_rejected_rows() and has_exact_ends().
  bool lacks_release_7 = false;   // The same for SubmittedJob::is_numbered.
  bool lacks_release_8 = false;   // The same for plans of kTimeRevision.
  bool lacks_release_9 = false;   // The same for plans of kChangesRevision.
  bool lacks_release_10 = false;  // The same for jobs that rest, or have a latency or hints of replicas.
  bool lacks_release_11 = false;  // The same for plans of revision 3.
  // Its current generation has announced kMetricsLevel. Unlike those above, this is never assumed.
  bool has_metrics = false;
  bool cut_off = false;  // It cannot connect to another node, and is the one of the two that gets no tasks (L11).
};

// The nodes that get new processes: those that are alive and neither cut off, drained nor full. If there are none, the
// cut-off ones are used, then the drained ones, and then the full ones.
std::vector<Uuid> usable_nodes(const std::vector<ClusterNode>& nodes);

// The same for one job: a job that older nodes cannot read is never placed on them.
std::vector<Uuid> usable_nodes(std::vector<ClusterNode> nodes, const JobRecord& record);
// The names of the nodes that are not lost and have the flag `lacks`.
std::vector<std::string> older_nodes(const std::vector<ClusterNode>& nodes,
                                     bool ClusterNode::*lacks = &ClusterNode::older);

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
