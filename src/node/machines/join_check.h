// What `node join` finds out before it changes anything.
#pragma once
#include "io/key_ring.h"
#include "node/config.h"
#include "node/machines/peer_checks.h"

namespace rs {
// Listens where the node will, checks the seed, and has the seed check this machine. Blocks. A fatal problem in either
// direction is the error; else the result has an answer, and the harmless problems.
StatusOr<PeerChecks::Result> check_before_join(const NodeConfig& config, const io::Endpoint& seed,
                                               const io::KeyRing& ring, const std::string& version);
}  // namespace rs
