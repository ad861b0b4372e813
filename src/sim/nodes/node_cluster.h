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
  void fill_disk(size_t node);         // to the last byte, until SimDisk::empty() or the node's next boot
  void cut(size_t one, size_t other);  // Nothing passes between the two until SimWire::heal().
  // Copies the node's directory as it is now, and returns the path of the copy.
  std::string copy_directory(size_t node);
  // From now on, the node runs from `copy`, at a new address. A living original pauses for `silent_ns` and then
  // continues, until it learns that it was replaced or the node crashes.
  void boot_copy(size_t node, const std::string& copy, int64_t silent_ns);
  NodeLife* original(size_t node) { return nodes_[node].original.get(); }  // nullptr: none is running.
  void trust_moved(size_t node) { nodes_[node].home.trust_moved = true; }  // From its next boot on.
  std::optional<size_t> leader();  // by the meta store; nullopt: none that lives
  size_t size() const { return nodes_.size(); }
  bool lives(size_t node) const { return nodes_[node].life != nullptr; }
  NodeLife& operator[](size_t node) { return *nodes_[node].life; }
  const NodeHome& home(size_t node) const { return nodes_[node].home; }

  io::SimWire& wire() { return wire_; }
  io::SimMeta& meta() { return meta_; }
  TaskChildren& tasks() { return tasks_; }
  uint64_t log_segment_bytes = files::LogChainOptions().segment_bytes;  // of the nodes that boot from now on
  streams::Limits stream_limits;                                        // the same
  uint64_t disk_bytes = UINT64_MAX;                                     // The same. A small disk has small segments.
  std::function<void(size_t, NodeCore&)> serve = [](size_t, NodeCore&) {};  // at each step of each node
  std::function<void(size_t)> dies = [](size_t) {};                         // whoever uses its parts leaves now

 private:
  struct Node {
    NodeHome home;
    std::unique_ptr<NodeLife> life, original;
  };
  void end_original_if_replaced(size_t node);
  void end_original(size_t node);

  io::SimWorld& world_;
  io::SimWire wire_;
  io::SimMeta meta_;
  TaskChildren tasks_;
  std::vector<Node> nodes_;
  size_t copies_ = 0;
};
}  // namespace rs::sim
