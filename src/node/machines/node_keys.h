// Connects an AccessHost to the daemon's real files, network and HTTP server.
#pragma once
#include <memory>

#include "io/real/key_sources.h"
#include "node/config.h"
#include "node/machines/access_host.h"
#include "node/member_host.h"

namespace rs {
struct NodeKeys {  // Outlives the network and the HTTP server, whose threads read it.
  io::SharedKeys of_nodes, of_api;
};

struct AccessDeps {  // borrowed
  io::Clock& clock;
  io::Random& random;
  io::Directory& directory;
  io::Network& network;
  MemberHost& members;
  NodeKeys& keys;
};
// Fills in self.task_address. kNodeListen.
StatusOr<std::unique_ptr<AccessHost>> open_access(const NodeConfig& config, MachineFacts self, const io::KeyRing& ring,
                                                  const AccessDeps& deps);

// Listens at a port in the range of the tasks, so that others can check it. Returns MachineFacts::task_address.
StatusOr<std::string> listen_at_task_port(const NodeConfig& config, io::Network* network);

// Returns the numeric addresses at which the node listens for one entry of `api`. Blocks while a name is looked up.
// Fails with kNodeListen.
StatusOr<std::vector<io::Endpoint>> api_addresses(const io::Endpoint& given);

// kNoClusterKey if the node would open more than loopback with a key that nobody has given it.
Status require_key(const NodeConfig& config, io::Directory* directory);

// Copies the key of the setting key-file into the cluster directory, unless a replacement has put a newer one there.
// Commands and tasks then find it in the usual place. Errors: kNoClusterKey, kOpenSecret, kNodeFolder.
Status import_key(const NodeConfig& config, io::Directory* directory);
// Returns a warning if a node with an empty directory could not join with that file, and else the empty text.
std::string key_file_warning(const NodeConfig& config);
}  // namespace rs
