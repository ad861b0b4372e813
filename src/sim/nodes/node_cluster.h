// Whole nodes in one simulated world, and the tasks that they run: what outlives their lives, and how they begin and
// end.
#pragma once
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "sim/nodes/node_life.h"

namespace rs::sim {
constexpr std::string_view kRecordKeys = "jobs/j";  // The keys below kJobKeys that hold a JobRecord begin with this.

class NodeCluster {
 public:
  explicit NodeCluster(io::SimWorld* world);
  ~NodeCluster();

  size_t add();             // a machine, on which nothing runs yet
  void boot(size_t node);   // it joins those that were added before
  void crash(size_t node);  // its tasks die a moment later
  void leave(size_t node);  // as after SIGTERM, but its process goes on
  void pause(size_t node, int64_t ns, bool with_tasks);
  void fill_disk(size_t node);     // to the last byte, until SimDisk::empty() or the node's next boot
  std::optional<size_t> leader();  // by the meta store; nullopt: none that lives
  size_t size() const { return nodes_.size(); }
  bool lives(size_t node) const { return nodes_[node].life != nullptr; }
  NodeLife& operator[](size_t node) { return *nodes_[node].life; }
  const NodeHome& home(size_t node) const { return nodes_[node].home; }

  io::SimWire& wire() { return wire_; }
  io::SimMeta& meta() { return meta_; }
  TaskChildren& tasks() { return tasks_; }
  uint64_t log_segment_bytes = files::LogChainOptions().segment_bytes;      // of the nodes that boot from now on
  streams::Limits stream_limits;                                            // the same
  std::function<void(size_t, NodeCore&)> serve = [](size_t, NodeCore&) {};  // at each step of each node
  std::function<void(size_t)> dies = [](size_t) {};                         // whoever uses its parts leaves now

 private:
  struct Node {
    NodeHome home;
    std::unique_ptr<NodeLife> life;
  };

  io::SimWorld& world_;
  io::SimWire wire_;
  io::SimMeta meta_;
  TaskChildren tasks_;
  std::vector<Node> nodes_;
};
}  // namespace rs::sim
