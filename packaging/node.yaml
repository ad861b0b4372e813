# Configuration of the rainstorm service (see `rainstorm help node-config`).
# `systemctl reload rainstorm` applies changes under `log` and `tls`; all other
# changes need a restart. Commented-out settings show the default unless they are
# marked as an example.

# The cluster directory, which holds the key, the token and the node's data.
dir: /var/lib/rainstorm

# The name of this node. Its data is in DIR/NAME.
name: n1

# The address at which other nodes reach this one. Any address but loopback uses
# TLS and needs the cluster's key in DIR/key (see `rainstorm help machines`).
#listen: 127.0.0.1:7001

# Nodes of the cluster to join (example). By default this node starts a new
# cluster.
#join: [127.0.0.1:7002, 127.0.0.1:7003]

# TCP addresses for the API and the web page (example); "*:7080" means all. By
# default the API is served only on the socket DIR/NAME/api.sock.
#api: 127.0.0.1:7080

# The TCP address at which clients of PostgreSQL query views (example; see
# `rainstorm help views`). By default there is none.
#sql: 127.0.0.1:7432

# A read-only file with the cluster's key, which is copied to DIR/key (example).
#key-file: /run/secrets/rainstorm/key

# Whether the node gets a new address at each start, as a pod does.
#address-changes: false

# The certificate for HTTPS (examples; see `rainstorm help https`). By default
# the node issues its own, which clients verify with DIR/ca.pem.
#tls:
  # PEM files with a certificate and its private key.
  #cert: /etc/rainstorm/n1.pem
  #key: /etc/rainstorm/n1.key
  # Instead of those: further names for the node's own certificate.
  #names: [rainstorm.example.com]

# The TCP ports on which tasks listen. Unused if `listen` is a loopback address.
#task-ports: 7100-7499

# Nodes with a different cluster name are ignored.
#cluster-name: rainstorm

# Failure detection: ping or gossip, then suspect or nosuspect. A switch with
# `rainstorm node protocol` overrides this setting, even after a restart.
#protocol: ping suspect

# The meta store (examples; set at most one of `host` and `etcd`). By default the
# nodes agree on one of them to host an embedded store.
#meta:
  # The node that hosts the embedded store. Must be the same on all nodes.
  #host: 127.0.0.1:7001
  # The members of an etcd to use instead.
  #etcd: [127.0.0.1:2379]
  # For etcd with TLS: its authorities, and a client certificate with its key.
  #etcd-ca: /etc/rainstorm/etcd-ca.pem
  #etcd-cert: /etc/rainstorm/etcd-client.pem
  #etcd-key: /etc/rainstorm/etcd-client.key
  # For etcd with a login: the user, and a file with that user's password.
  #etcd-user: rainstorm
  #etcd-password-file: /etc/rainstorm/etcd-password

# The absolute path of the file with connections to other systems.
# Only the node's user may have access to it (rainstorm help connections).
#connections: /etc/rainstorm/connections.yaml

files:
  # Replicas of each file: 1 for a single node, or 3 (the default). Set this
  # before the first start; it cannot be changed later.
  copies: 1
  # The maximum rate at which data is copied to new replicas.
  #copy-rate: 100MiB/s
  # New files are refused when the disk has less free space than this.
  #free: 2GiB
  # The disk usage at which new files are refused, and at which appends are too.
  #full: 85% 95%
  # Whether to trust the replicas in a directory that was moved.
  #moved: false

# The node writes its log to DIR/NAME/log/node.log and rotates it.
log:
  # debug, info, warn or error.
  level: info
  # The size at which the log is rotated.
  #size: 16MiB
  # The number of rotated files to keep.
  #files: 4
