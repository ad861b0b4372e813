// What happens to the files of a node after it has told a task the places of its input (H20). Each fault waits for such
// a reply. The knobs say how many a seed may meet:
//
//   damages    a bit flips in one of those places; this hits only one node, so that no data is lost
//   cleanings  a file that shares their segments is removed, so the nodes move the input and delete those segments
//   new_nodes  a node joins, and replicas move to it
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/jobs/job_clients.h"
#include "sim/nodes/node_cluster.h"
#include "sim/weather.h"
#include "worker/node_message.h"

namespace rs::sim {
constexpr const char* kFillerFile = "filler";  // It has to be written at the same time as the inputs.

class ReplicaFaults final : public TaskObserver {
 public:
  ReplicaFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, JobClients* clients);
  bool needs_filler() const { return cleanings_ > 0; }
  void mend() { damages_ = cleanings_ = new_nodes_ = 0; }
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;
  void hears(const TaskLife& life, const io::NetEvent& event) override;

 private:
  void damage(const ReplicaPlace& place);
  void hold_up(const TaskLife& life);

  io::SimWorld& world_;
  NodeCluster& cluster_;
  JobClients& clients_;
  io::SimRandom random_;
  uint64_t damages_ = 0, cleanings_ = 0, new_nodes_ = 0;  // Those that are still to come.
  std::optional<io::HostId> damaged_;
  std::map<io::ProcessId, std::vector<ReplicaPlace>> places_;  // The last that each task has heard of.
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
