// The pages about nodes; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kNodeRunPage = {"node-run", "run a node in the foreground",
                                          R"(rainstorm node run [OPTIONS]

Runs a node in the foreground. On SIGINT or SIGTERM, the node leaves the cluster
and exits; a second signal makes it exit immediately. On SIGHUP, it reloads its
configuration and certificate, logs which changes need a restart, and reopens
its log file.

  --config FILE       read settings from this file
  --dir DIR           the cluster directory, which holds the key, the token and
                      a subdirectory for each node on this machine
  --name NAME         the name of the node and of its subdirectory
  --listen HOST:PORT  address for other nodes (default: 127.0.0.1:7001). Any
                      address but loopback needs a key (rainstorm help machines)
  --join A:1,B:2      seed nodes, which are tried until one responds
  --api HOST:PORT     serve the API over TCP as well as on DIR/NAME/api.sock
                      (rainstorm help https)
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
Every address may have a host name instead of an IP address.

  dir              --dir, RAINSTORM_CLUSTER
                   ~/.local/state/rainstorm-cluster. The cluster directory
  name             --name, RAINSTORM_NODE
                   the value of listen. The name of the node
  listen           --listen, RAINSTORM_LISTEN
                   127.0.0.1:7001. Address for other nodes; port 0 picks a port
  join             --join, RAINSTORM_JOIN
                   none. Seed nodes; without any, the node waits to be joined
  api              --api, RAINSTORM_API
                   none. TCP addresses of the API; '*:PORT' means all
  sql              --sql, RAINSTORM_SQL
                   none. TCP address for psql (rainstorm help views)
  key-file         --key-file, RAINSTORM_KEY_FILE
                   none. Read-only file with the key, such as a mounted secret
  address-changes  --address-changes, RAINSTORM_ADDRESS_CHANGES
                   false. Whether each start has a new address, as in a pod
  tls.cert         --tls-cert, RAINSTORM_TLS_CERT
                   the node's own. PEM file with the certificate for HTTPS
  tls.key          --tls-key, RAINSTORM_TLS_KEY
                   none. PEM file with the private key of tls.cert
  tls.names        --tls-names, RAINSTORM_TLS_NAMES
                   none. Further names for the node's own certificate
  task-ports       --task-ports, RAINSTORM_TASK_PORTS
                   7100-7499. Ports for tasks, unless listen is on loopback
  cluster-name     --cluster-name, RAINSTORM_CLUSTER_NAME
                   rainstorm. Nodes with another cluster name are ignored
  connections      --connections, RAINSTORM_CONNECTIONS
                   the user's own. Path of a file; see help connections
  meta.host        --meta-host, RAINSTORM_META_HOST
                   chosen by the nodes. The node that hosts the meta store
  meta.etcd        --meta-etcd, RAINSTORM_META_ETCD
                   none. Members of an etcd (3.4 or later) to use as meta store,
                   such as https://m1:2379,https://m2:2379
  meta.etcd-ca     --meta-etcd-ca, RAINSTORM_META_ETCD_CA
                   the system's. PEM file with the authorities that verify etcd
  meta.etcd-cert   --meta-etcd-cert, RAINSTORM_META_ETCD_CERT
                   none. PEM file with the client certificate for etcd
  meta.etcd-key    --meta-etcd-key, RAINSTORM_META_ETCD_KEY
                   none. PEM file with the key of that certificate
  meta.etcd-user   --meta-etcd-user, RAINSTORM_META_ETCD_USER
                   none. The user as which the node logs in to etcd
  meta.etcd-password-file
                   --meta-etcd-password-file, RAINSTORM_META_ETCD_PASSWORD_FILE
                   none. File with that user's password
  files.copies     --files-copies, RAINSTORM_FILES_COPIES
                   3. Replicas per file, 3 or 1; the first node's value applies
  files.copy-rate  --files-copy-rate, RAINSTORM_FILES_COPY_RATE
                   100MiB/s. Maximum rate of copying to new replicas
  files.free       --files-free, RAINSTORM_FILES_FREE
                   2GiB. Free disk space required to create a file
  files.full       --files-full, RAINSTORM_FILES_FULL
                   85% 95%. Disk usage at which new files, then appends, fail
  files.moved      --files-moved, RAINSTORM_FILES_MOVED
                   false. True trusts the replicas in a moved directory
  protocol         --protocol, RAINSTORM_PROTOCOL
                   ping suspect. Applies until `node protocol` switches it
  log.level        --log-level, RAINSTORM_LOG_LEVEL
                   info. One of debug, info, warn, error
  log.size         --log-size, RAINSTORM_LOG_SIZE
                   16MiB. Size at which the log is rotated
  log.files        --log-files, RAINSTORM_LOG_FILES
                   4. Number of rotated logs to keep

SIGHUP applies changes to log.* and tls.*. Other changes need a restart, which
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
