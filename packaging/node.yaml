# The node that `systemctl start rainstorm` runs (rainstorm help node-config).
# `systemctl reload rainstorm` applies changes under log; others need a restart.
# Settings that are commented out show their default, or an example.

# The folder of the cluster: its key, its token, and a folder for each node.
dir: /var/lib/rainstorm

# The name of this node, and of its folder.
name: n1

# Where other nodes reach this one. Any address but loopback uses TLS, and needs
# the key of the cluster in DIR/key (rainstorm help machines).
#listen: 127.0.0.1:7001

# Nodes of the cluster to join. By default this node starts its own cluster.
#join: [127.0.0.1:7002, 127.0.0.1:7003]

# The HTTP API over TCP. By default there is only the socket DIR/NAME/api.sock.
#api: 127.0.0.1:7080

# The TCP ports where tasks listen, unless listen is loopback.
#task-ports: 7100-7499

# Nodes with another cluster name are ignored.
#cluster-name: rainstorm

# How failures are detected: gossip or ping, and suspect or nosuspect.
#protocol: ping suspect

# The meta store is kept by one node (by default the first of join, or this
# one), or by an etcd. Set at most one of the two.
#meta:
  #host: 127.0.0.1:7001
  #etcd: [127.0.0.1:2379]

files:
  # Replicas of each file: 1 for a single node, 3 for a cluster. Choose before
  # the first start: a cluster keeps the number that it was made with.
  copies: 1
  # The limit for copying to new replicas.
  #copy-rate: 100MiB/s
  # With less free space on the disk, no new files are made.
  #free: 2GiB
  # A disk this full takes no new files, and then no appends.
  #full: 85% 95%

# The log is DIR/NAME/log/node.log, and the node rotates it.
log:
  # debug, info, warn or error.
  level: info
  # The size at which a new file begins, and how many old files are kept.
  #size: 16MiB
  #files: 4
