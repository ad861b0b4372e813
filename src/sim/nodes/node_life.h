// One life of a whole node: the loop of a daemon (node/node_core.h) over the simulated network, disk and meta store.
// The API is played by orders, which run on the loop where the API would be served.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/subtree.h"
#include "io/sim/wire.h"
#include "meta/sim_meta.h"
#include "node/node_core.h"
#include "sim/nodes/task_children.h"

namespace rs::sim {
struct NodeHome {  // what outlives a life
  io::HostId host;
  io::Endpoint address;
  std::string name, folder;
  uint64_t log_segment_bytes = 0;
  streams::Limits stream_limits = {};
  bool trust_moved = false;
};

Uuid jobs_client_of(const Uuid& node);

class NodeLife final : public io::Loop {
 public:
  using Order = std::function<void(NodeCore&)>;

  NodeLife(const NodeHome& home, io::SimWire* wire, io::SimMeta* meta, TaskChildren* tasks);  // borrowed
  ~NodeLife() override;  // after the death of its process
  io::Wake step() override;
  void order(Order order);         // once, at the next step
  Order serve = [](NodeCore&) {};  // at each step
  const Uuid& uuid() const { return identity_->uuid(); }
  Uuid jobs_client() const { return jobs_client_of(uuid()); }  // as whom its jobs ask the meta store
  NodeCore& core() { return *core_; }
  io::ProcessId process() const { return process_.id; }

 private:
  io::SimWorld& world_;
  io::SimProcess process_;
  const std::unique_ptr<io::Children> children_;
  std::optional<NodeIdentity> identity_;
  io::SimSubtree logs_;
  std::unique_ptr<io::Network> direct_;
  std::optional<RelayingNetwork> network_;
  std::unique_ptr<io::MetaStore> files_meta_, jobs_meta_;
  std::unique_ptr<NodeCore> core_;
  std::vector<Order> orders_;
};
}  // namespace rs::sim
