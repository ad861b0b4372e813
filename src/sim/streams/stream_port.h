// How simulated clients reach streams: each request goes to the storage service of a random node, as over HTTP.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "io/sim/random.h"
#include "sim/nodes/node_cluster.h"
#include "storage/service.h"

namespace rs::sim {
class StreamPort {
 public:
  StreamPort(io::SimWorld* world, NodeCluster* cluster);  // Adds itself to the cluster's `dies`.

  // `done` runs later, outside of all nodes. If the node is dead or dies, it gets kUnreachable.
  void send(storage::Request request, storage::Service::Done done);
  // Repeats the request until its outcome is not a transient error.
  void insist(const storage::Request& request, const storage::Service::Done& done);
  // Reads a file or a stream to its end, and gives `done` that text after `so_far`. One that does not exist is empty.
  void read_all(const storage::Target& target, const std::function<void(const StatusOr<std::string>&)>& done,
                const std::string& so_far = "");
  void later(int64_t ns, std::function<void()> event);

 private:
  struct Flight {
    size_t node = 0;
    storage::Service::Done done;
    std::unique_ptr<storage::Call> call = {};
  };
  void land(uint64_t id, StatusOr<storage::Reply> reply);

  io::SimWorld& world_;
  NodeCluster& cluster_;
  io::SimRandom random_;
  uint64_t last_ = 0;
  std::map<uint64_t, Flight> flights_;
};
}  // namespace rs::sim
