// The page about real machines; help.cc finds and prints it.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kMachinesPage = {
    "machines", "set up a cluster on several machines; tokens and the key",
    R"(rainstorm node init            create a cluster and its key, and start a node
rainstorm node join ADDRESS --key FILE
                               check the network, then add this machine; FILE is
                               a copy of the key, or - for standard input
rainstorm node start           start this machine's node again
rainstorm node stop            stop this machine's node

  --listen HOST[:PORT]  address for other nodes (default: this machine's
                        address, port 7001)
  --name NAME           the node's name (default: the host name)
  --api HOST:PORT,...   addresses for clients (default: port 7080), or none
  --sql HOST:PORT       address for clients of PostgreSQL (default: none)
  --tls-cert, --tls-key, --tls-names
                        see rainstorm help https
  --task-ports A-B      ports for tasks (default: 7100-7499)
  --cluster DIR         directory for the key, node.yaml and data (default:
                        $RAINSTORM_CLUSTER, or ~/.local/state/rainstorm-cluster)
  --meta-etcd, --meta-etcd-ca, --meta-etcd-cert, --meta-etcd-key,
  --meta-etcd-user, --meta-etcd-password-file, --files-copies, --cluster-name
                        see rainstorm help node-config

Connections between machines use TLS 1.3 with the key. `rainstorm status`
reports blocked ports, mismatched keys, different versions and clock skew.

rainstorm token create NAME [--read-only | --append-to STREAM | --views JOB]
                            [--expires 90d]
                               create a token; it is shown only once. With
                               --append-to, it can only append to that stream,
                               and with --views only query that job's views
rainstorm token ls             list the tokens
rainstorm token revoke NAME    revoke a token on all nodes
rainstorm key replace [--force]
                               replace the key on all nodes while jobs run;
                               --force locks out any nodes that are down

Anyone with an unrestricted token can run programs on the nodes. To use a token:

  export RAINSTORM_NODE=10.0.0.1:7080 RAINSTORM_TOKEN=$(cat alice.token)
  rainstorm jobs
)"};
}  // namespace rs
