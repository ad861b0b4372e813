// Keeps a copy of a running node out of the cluster. Its replicas have the original's ids but older logs, so it could
// cut acknowledged appends. The folder remembers the node's address; a start elsewhere first asks who lives there.
#pragma once
#include <functional>
#include <optional>

#include "io/network.h"
#include "membership/codec.h"
#include "node/cluster_folder.h"

namespace rs {
struct CopyCheck {
  const NodePaths& paths;
  membership::Member self;  // In generation 1, so that it displaces nobody in a list.
  const membership::Codec& codec;
  io::Network& network;  // Nobody else takes its events yet.
  io::Directory& directory;

  // Returns the process that runs as this node at its former address. If there is none, the present address is saved.
  StatusOr<std::optional<membership::Member>> find_original();
  // Until INT or TERM: refuses all requests, and shows itself to the original and the seeds, so that they name it too.
  void stay_out(const membership::Member& original, std::vector<io::Endpoint> seeds,
                const std::function<void(const Status&)>& tell);
};
}  // namespace rs
