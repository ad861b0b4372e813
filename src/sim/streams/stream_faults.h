// What goes wrong around a simulated stream. A fault of one node hits the owner two times out of three.
//
//   crash       a node dies, and comes back
//   power_loss  all nodes die, and unsynced bytes are gone
//   pause       a node stands still, perhaps until it has been replaced
//   split       a node does not hear the others
//   one_way     nothing passes from a node to another one
//   slow_disk   a node's disk takes 100 times as long
//   full_disk   a node's disk is full to the last byte
//   meta_down   nobody reaches the meta store
//   stall       a node other than the owner stands still, which delays commits
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/random.h"
#include "sim/nodes/node_cluster.h"
#include "sim/weather.h"

namespace rs::sim {
class StreamFaults {
 public:
  StreamFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, hydfs::GroupId group);
  static std::vector<std::string> names();

  void begin(int64_t weather_ns);
  int64_t lasts_until_ns() const { return lasts_until_ns_; }                 // Everything is healed by then.
  const std::map<std::string, uint64_t>& counts() const { return counts_; }  // Of the faults that took place.

 private:
  using Fault = void (StreamFaults::*)(size_t node);
  static const std::map<std::string, Fault>& faults();
  void later(int64_t ns, std::function<void()> event);
  int64_t outage_ns();
  std::optional<size_t> owner();
  void take_meta_down(int64_t ns);

  void crash(size_t node);
  void power_loss(size_t);
  void pause(size_t node);
  void split(size_t node);
  void one_way(size_t node);
  void slow_disk(size_t node);
  void full_disk(size_t node);
  void meta_down(size_t) { take_meta_down(outage_ns()); }
  void stall(size_t node);

  const Weather& workload_;
  io::SimWorld& world_;
  NodeCluster& cluster_;
  const hydfs::GroupId group_;
  io::SimRandom random_;
  int64_t lasts_until_ns_ = 0;
  uint64_t meta_outages_ = 0;
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
