// The page about real machines; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kMachinesPage = {"machines", "a cluster on real machines: setup, tokens, the key",
                                           R"(rainstorm node init            begin a cluster: make its key, start a node
rainstorm node join ADDRESS --key FILE
                               check the network, then add this machine; FILE is
                               a copy of the key, or - for standard input
rainstorm node start           start this machine's node again
rainstorm node stop            stop it

  --listen HOST[:PORT]  where other nodes reach it: this machine's address, 7001
  --name NAME           the node's name: the host name
  --api HOST:PORT       where people reach it: port 7080; none turns it off
  --task-ports A-B      where its tasks listen: 7100-7499
  --cluster D           the folder for key, node.yaml and data
                        (RAINSTORM_CLUSTER; ~/.local/state/rainstorm-cluster)
  --meta-etcd, --files-copies, --cluster-name: rainstorm help node-config

Connections between machines use TLS 1.3 with the key. `rainstorm status` names
a closed port, a wrong key, another version and a wrong clock.

rainstorm token create NAME [--read-only]
                               print a new token for a person, once
rainstorm token ls             list the tokens
rainstorm token revoke NAME    withdraw one on all nodes
rainstorm key replace [--force]
                               give all nodes a new key while jobs run; --force:
                               also if that locks out nodes that are down

A token without --read-only can run programs on the nodes. To use one:

  export RAINSTORM_NODE=10.0.0.1:7080 RAINSTORM_TOKEN=$(cat alice.token)
  rainstorm jobs
)"};
}  // namespace rs
