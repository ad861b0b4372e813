// The pages about nodes; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kNodeRunPage = {"node-run", "run a node in the foreground",
                                          R"(rainstorm node run [OPTIONS]

Runs a node in the foreground. On SIGINT or SIGTERM, the node leaves the cluster
and exits; a second signal makes it exit immediately. On SIGHUP, it reloads its
configuration, logs which changes need a restart, and reopens its log file.

  --config FILE       read settings from this file
  --dir DIR           the cluster directory, which holds the key, the token and
                      a subdirectory for each node on this machine
  --name NAME         the name of the node and of its subdirectory
  --listen HOST:PORT  address for other nodes (default: 127.0.0.1:7001). Any
                      address but loopback needs a key (rainstorm help machines)
  --join A:1,B:2      seed nodes, which are tried until one responds
  --api HOST:PORT     serve the API over TCP as well as on DIR/NAME/api.sock
  --json              print a JSON object once the node is listening

Every setting is also an option (rainstorm help node-config). Exit codes follow
sysexits.h (rainstorm help exit-codes).

  rainstorm node run --name n1 --listen 127.0.0.1:7001
  rainstorm node run --name n2 --listen 127.0.0.1:7002 --join 127.0.0.1:7001
)"};

inline constexpr HelpPage kNodeConfigPage = {
    "node-config", "the settings of a node",
    R"(Options override environment variables, which override the configuration file.
The file is given by --config, or else is config.yaml in the node's directory.
`rainstorm config show --origin` shows where each value comes from.

Each entry lists the setting, its option and its variable, then its default.

  dir              --dir, RAINSTORM_CLUSTER
                   ~/.local/state/rainstorm-cluster. The cluster directory
  name             --name, RAINSTORM_NODE
                   the value of listen. The name of the node
  listen           --listen, RAINSTORM_LISTEN
                   127.0.0.1:7001. Address for other nodes; port 0 picks a port
  join             --join, RAINSTORM_JOIN
                   none. Seed nodes; without any, the node waits to be joined
  api              --api, RAINSTORM_API
                   none. TCP address of the API, besides the Unix socket
  task-ports       --task-ports, RAINSTORM_TASK_PORTS
                   7100-7499. Ports for tasks, unless listen is on loopback
  cluster-name     --cluster-name, RAINSTORM_CLUSTER_NAME
                   rainstorm. Nodes with another cluster name are ignored
  meta.host        --meta-host, RAINSTORM_META_HOST
                   chosen by the nodes. The node that hosts the meta store
  meta.etcd        --meta-etcd, RAINSTORM_META_ETCD
                   none. Members of an etcd (3.4 or later) to use as meta store
  files.copies     --files-copies, RAINSTORM_FILES_COPIES
                   3. Replicas per file, 3 or 1; the first node's value applies
  files.copy-rate  --files-copy-rate, RAINSTORM_FILES_COPY_RATE
                   100MiB/s. Maximum rate of copying to new replicas
  files.free       --files-free, RAINSTORM_FILES_FREE
                   2GiB. Free disk space required to create a file
  files.full       --files-full, RAINSTORM_FILES_FULL
                   85% 95%. Disk usage at which new files, then appends, fail
  protocol         --protocol, RAINSTORM_PROTOCOL
                   ping suspect. Applies until `node protocol` switches it
  log.level        --log-level, RAINSTORM_LOG_LEVEL
                   info. One of debug, info, warn, error
  log.size         --log-size, RAINSTORM_LOG_SIZE
                   16MiB. Size at which the log is rotated
  log.files        --log-files, RAINSTORM_LOG_FILES
                   4. Number of rotated logs to keep

SIGHUP applies changes to log.* immediately. Other changes need a restart, which
the log and `rainstorm status` point out. An example file:

  listen: 127.0.0.1:7002
  join: [127.0.0.1:7001, 127.0.0.1:7003]
  log:
    level: debug
    size: 64MiB
)"};

inline constexpr HelpPage kDevPage = {"dev", "run a cluster on this machine for development and testing",
                                      R"(rainstorm dev cluster N      start the nodes n1 ... nN on loopback
rainstorm dev kill NODE      kill a node to simulate a crash
rainstorm dev pause NODE     freeze a node to simulate a hung machine
rainstorm dev resume NODE    resume a paused node
rainstorm dev start NODE     restart a killed node, or add a new one
rainstorm dev stop           stop all nodes

  --dir DIR             the cluster directory (default: $RAINSTORM_CLUSTER, or
                        ~/.local/state/rainstorm-cluster)
  --detach              cluster: run in the background, and return once all
                        nodes see each other
  --meta embedded|etcd  cluster: the meta store to use

All nodes stop on Ctrl-C, or when the command exits for any other reason. With
--detach, they run until `dev stop` or until DIR is removed.

If etcd is installed, a cluster of 3 or more nodes runs its own in DIR/etcd, so
files get new replicas no matter which node fails. Otherwise, or with --meta
embedded, n1 hosts the meta store. A cluster keeps the store it started with.

  rainstorm dev cluster 10 --dir /tmp/ten --detach
  rainstorm dev kill n3 --dir /tmp/ten
)"};
}  // namespace rs
