// How simulated clients send job orders: each goes to a random node, as over HTTP, and some connections break.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <memory>

#include "io/sim/random.h"
#include "node/jobs/job_api.h"
#include "sim/nodes/node_cluster.h"

namespace rs::sim {
class JobPort {
 public:
  using Done = std::function<void(const StatusOr<JobAnswer>&)>;
  JobPort(io::SimWorld* world, NodeCluster* cluster);  // Adds itself to the cluster's `serve` and `dies`.

  // `done` runs later, outside of all nodes. It gets kUnreachable if the node is dead or dies, or if the connection
  // breaks before the answer arrives. The order may then have been carried out, in part or in full.
  void send(JobOrder order, Done done);

 private:
  struct Flight {
    size_t node = 0;
    JobOrder order;
    Done done;
    int64_t breaks_ns = INT64_MAX;  // When the connection breaks. If it is to break at all, no answer arrives.
    std::unique_ptr<JobApi> api = {};
    std::unique_ptr<JobOperation> operation = {};
  };
  bool advance(Flight* flight, NodeCore& core);  // Returns true if the flight has landed.
  void land(const Flight& flight, StatusOr<JobAnswer> answer);
  void wake(size_t node);

  io::SimWorld& world_;
  NodeCluster& cluster_;
  io::SimRandom random_;
  std::list<Flight> flights_;
};
}  // namespace rs::sim
