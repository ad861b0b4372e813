// The pages about nodes; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kNodeRunPage = {"node-run", "be a node of a cluster",
                                          R"(rainstorm node run [OPTIONS]

Runs a node. On INT or TERM it leaves the cluster and ends; a second signal ends
it at once. HUP reloads the configuration, logs which changes need a restart,
and reopens the log file.

  --config F          read the settings from this file
  --dir D             the folder of the cluster: its key, its token, and a
                      folder for each node of this machine
  --name n1           the name of the node, and of its folder
  --listen HOST:PORT  where other nodes reach it: 127.0.0.1:7001. Beyond
                      loopback it needs a key: rainstorm help machines
  --join A:1,B:2      nodes of the cluster; they are asked until one answers
  --api HOST:PORT     serve the API over TCP, besides the socket D/NAME/api.sock
  --json              print one JSON object when it listens

Every setting is also an option: rainstorm help node-config. Exit codes are
those of sysexits: rainstorm help exit-codes.

  rainstorm node run --name n1 --listen 127.0.0.1:7001
  rainstorm node run --name n2 --listen 127.0.0.1:7002 --join 127.0.0.1:7001
)"};

inline constexpr HelpPage kNodeConfigPage = {
    "node-config", "the settings of a node",
    R"(A setting comes from an option, else from the environment, else from the file,
else it has its default. The file is --config F, else config.yaml in the node's
folder. `rainstorm config show --origin` says where each value is from.

  dir              --dir, RAINSTORM_CLUSTER
                   ~/.local/state/rainstorm-cluster
  name             --name, RAINSTORM_NODE
                   the same as listen
  listen           --listen, RAINSTORM_LISTEN
                   127.0.0.1:7001; port 0 takes any free one
  join             --join, RAINSTORM_JOIN
                   none: the node waits for others to join it
  api              --api, RAINSTORM_API
                   none: only the Unix socket
  task-ports       --task-ports, RAINSTORM_TASK_PORTS
                   7100-7499: where tasks listen, unless listen is loopback
  cluster-name     --cluster-name, RAINSTORM_CLUSTER_NAME
                   rainstorm; nodes with another cluster name are ignored
  meta.host        --meta-host, RAINSTORM_META_HOST
                   the nodes agree on one; the node with the meta store
  meta.etcd        --meta-etcd, RAINSTORM_META_ETCD
                   none; the members of an etcd (3.4 or later) as the meta store
  files.copies     --files-copies, RAINSTORM_FILES_COPIES
                   3 replicas of each file, or 1; the first node decides
  files.copy-rate  --files-copy-rate, RAINSTORM_FILES_COPY_RATE
                   100MiB/s: the limit for copying to new replicas
  files.free       --files-free, RAINSTORM_FILES_FREE
                   2GiB: with less free on its disk no new files are made
  files.full       --files-full, RAINSTORM_FILES_FULL
                   85% 95% of its disk: then no new files, then no appends
  protocol         --protocol, RAINSTORM_PROTOCOL
                   ping suspect, until it is switched; a switch is kept
  log.level        --log-level, RAINSTORM_LOG_LEVEL
                   info; also debug, warn, error
  log.size         --log-size, RAINSTORM_LOG_SIZE
                   16MiB: then a new file begins
  log.files        --log-files, RAINSTORM_LOG_FILES
                   4 old files are kept

HUP applies a change of log.* at once. Any other needs a restart, as the log and
`rainstorm status` will say.

  listen: 127.0.0.1:7002
  join: [127.0.0.1:7001, 127.0.0.1:7003]
  log:
    level: debug
    size: 64MiB
)"};

inline constexpr HelpPage kDevPage = {"dev", "a cluster on this machine, to try and to test",
                                      R"(rainstorm dev cluster N      start real nodes n1 ... nN on loopback
rainstorm dev kill NODE      kill a node, as a crash does
rainstorm dev pause NODE     freeze it, like a machine that stands still
rainstorm dev resume NODE    let it go on
rainstorm dev start NODE     start one that was killed, or one more
rainstorm dev stop           end all of them

  --dir D               the folder of the cluster (RAINSTORM_CLUSTER;
                        ~/.local/state/rainstorm-cluster)
  --detach              cluster: return when all nodes see each other
  --meta embedded|etcd  cluster: which meta store the nodes use

All nodes end on Ctrl-C, and with the process that started them, however that
ends. After --detach, dev stop or the removal of D ends them.

From 3 nodes on they have an etcd of their own in D/etcd, if it is installed:
files get new replicas whichever node dies. With --meta embedded, and with fewer
nodes, n1 keeps the meta store. A cluster keeps the store that it began with.

  rainstorm dev cluster 10 --dir /tmp/ten --detach
  rainstorm dev kill n3 --dir /tmp/ten
)"};
}  // namespace rs
