// Handles copies of a node's directory. A node that starts at a new address first looks for its original at the former
// one, and stays out of the cluster if it finds it. Otherwise it takes over, and the original stays out (rule H19).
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

// Returns a text that changes when the directory is copied or restored, or is used on another host (HostOptions::home).
StatusOr<std::string> identify_home(const NodePaths& paths, const io::Endpoint& listens, io::Directory* directory);

// For the setting address-changes. Returns the home of the last run instead of `home`, if the directory is the same
// and that run either had this address or ended in an orderly way.
StatusOr<std::string> inherit_home(const NodePaths& paths, const std::string& home, io::Directory* directory);
Status release_address(const NodePaths& paths, io::Directory* directory);  // Records an orderly end.

Status report_replaced(const NodePaths& paths);  // Logs that a copy has taken over, and returns kNodeReplaced.
// Refuses all requests until INT or TERM. If the process exited, a service manager would restart it, and the two
// processes would keep replacing each other.
void stay_replaced(const NodePaths& paths, const Status& why, const std::function<void(const Status&)>& tell);
}  // namespace rs
