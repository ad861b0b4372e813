// The limits of the network between nodes, for the daemon and for simulated nodes alike.
#pragma once
#include "io/network.h"
#include "node/node_core.h"

namespace rs {
inline io::NetworkLimits node_network_limits() {
  io::NetworkLimits limits;
  limits.connections = 4096;  // A node has a few connections with each other node.
  limits.frame_bytes = node_frame_bounds();
  return limits;
}
}  // namespace rs
