# The image that `./dev package` builds, after you have pushed it to your registry.
image: ""
imagePullSecrets: []

# The number of nodes. Each file has three replicas, so three is the least.
replicas: 3

# The name of a Secret whose entry `key` is the cluster's key (openssl rand -hex 32). It is required.
keySecret: ""
# The name of a Secret whose entry `connections.yaml` defines connections to other systems.
connectionsSecret: ""

# The endpoints of an etcd. Without them the first node hosts the meta store, and no task is replaced while it is down.
etcd: []

storage:
  size: 50Gi
  className: ""

# A node sizes its tasks by its memory limit, and cannot see the request. The limit therefore defaults to the request.
resources:
  requests: { cpu: "1", memory: 2Gi }

# Annotations of the pods' service account, such as eks.amazonaws.com/role-arn.
serviceAccountAnnotations: {}
# Further settings (rainstorm help node-config) and variables, as in the `env` of a container.
env: []

# Whether the first address of a pod is one of IPv6.
ipv6: false
clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
