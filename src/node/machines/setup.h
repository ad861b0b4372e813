// `rainstorm node init`, `join`, `start` and `stop`: the one node of a real machine, in the background.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "node/cluster_folder.h"

namespace rs {
struct MachineSetup {
  ClusterFolder cluster;
  std::map<std::string, std::string> settings;  // that the person chose, by their names in the configuration
  std::vector<std::string> seeds;               // as typed; none: a new cluster
  std::string key;                              // the content of a key file; empty: the one in the cluster's folder
  std::string version;
};

struct MachineReport {
  std::string name, address, api, task_ports, log;
  int64_t pid = 0;
  bool changed = true;  // false: the node was running, or stopped, already
  std::vector<std::string> warnings;

  // Of set_up_machine() alone.
  std::string key;  // its fingerprint
  bool new_key = false;
  bool embedded_meta = false;
  std::vector<std::string> members;
};

// Checks the connection to a seed in both directions, writes the key and node.yaml, and starts the node. After an error
// the machine is not set up, and the command can be repeated.
StatusOr<MachineReport> set_up_machine(const MachineSetup& setup);
StatusOr<MachineReport> start_machine(const ClusterFolder& cluster);  // kMachineSetUp, kNodeStart
StatusOr<MachineReport> stop_machine(const ClusterFolder& cluster);
}  // namespace rs
