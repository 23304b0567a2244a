# With the defaults, a write is acknowledged when two of the three voters have it on disk.

# For a chart that has this one as an optional dependency, with the condition `likewise.enabled`.
enabled: true

# Number of nodes. Each has all data. The first three are the voters, and further nodes can come and go.
# With `shards`, the number of nodes in each shard.
replicas: 3
# Leave the number of nodes to `kubectl scale` or an autoscaler. `replicas` is then the smallest number that you will run.
externalScaling: false

# Names of shards: groups of nodes that each hold a part of the posts, for more likes than fit into the memory of a node.
#   []          every node holds everything, which is better while all likes fit into one node's memory
#   [a, b, c]   up to 85 names with at most 20 lower-case letters, digits and hyphens
# Add a name to grow a running release. One without shards is the shard 0, so it grows to [0, b]; see README.md.
shards: []
# The shards with which the cluster began, or [0] if it had none. Helm reads them from the installed release, so set this
# only to render without access to the cluster, or to install again on the volumes of a release whose shards have changed.
firstShards: []
# The Jobs that run when an upgrade adds or removes a shard.
shardJobs:
  # A Secret with a client token that has the permission `admin`; needed if the nodes check tokens.
  tokenSecret: ""
  tokenKey: token

image:
  repository: likewise
  # Defaults to the appVersion of the chart.
  tag: ""
  # sha256:...; overrides the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Names of the objects. They default to the name of the release.
nameOverride: ""
fullnameOverride: ""

# One volume per node, which is kept when the node or the release is removed.
storage:
  size: 10Gi
  # Defaults to that of the cluster; "-" for none.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  annotations: {}

# Keep all data in memory, without volumes. A write has one copy, and a like survives as long as one node has it.
# This can't be changed for an installed release.
inMemory: false

# The voters. Each write waits for a majority of the voters of its shard.
#   auto    the first three pods of each shard, or only the first with fewer than three replicas;
#           none with `inMemory`, or with a `settings.durability` other than always
#   none    no voters: a write has one copy, and all requests have local consistency
#   [...]   a list of pods: <fullname>-0 and so on. A shard without a pod in the list gets the voters of `auto`
# Adding the first voters takes two upgrades, and so does removing a majority of them; see README.md.
voters: auto

# What counts as a zone for `settings.min-copies`, the number of zones that must store a write; see README.md.
#   topology   the label topology.kubernetes.io/zone of the pod's machine. This needs Kubernetes 1.35 or later
#   machine    the pod's machine
#   none       the pod itself, even if it shares a machine with another one
# An empty value means none, but an upgrade that goes back to it from another value is refused as an accident.
zoneFrom: ""

# Settings of `likewise serve`, named like its flags; see `likewise serve --help`. Settings that the chart manages
# itself are not allowed. For example:
#   settings:
#     consistency: quorum
#     rate-limit: 100
#     trusted-proxies: [10.0.0.0/8]
#     cors-origins: ["https://example.org"]
#     public: counts
#     anonymous: true
#     trace-endpoint: http://collector.observability:4318
# `memory-max` defaults to a share of `resources.limits.memory`. Without voters, `min-copies` must be 1, and
# `expect-nodes` defaults to `replicas`, but at most 3.
settings:
  log-format: json

# The address to listen on. Use "[::]" for IPv6 and dual-stack clusters.
bindAddress: "0.0.0.0"

# The secret key that nodes use to authenticate each other.
cluster:
  # An existing Secret. Create it with `likewise keygen cluster.key` and
  # `kubectl create secret generic NAME --from-file=cluster.key`.
  # By default the chart generates a key at the first install and keeps it. Tools that render without access to the
  # cluster, such as Argo CD, need this value.
  existingSecret: ""
  secretKey: cluster.key

# Access control. The chart needs one of these, or `tokens`, `jwks-url`, `public` or `anonymous` in `settings`.
# To let every client do everything without a token, set `settings.open` instead.
auth:
  # A Secret with the lines that `likewise token` prints for the tokens file, under the key `tokensKey`.
  tokensSecret: ""
  tokensKey: tokens
  # A Secret with the public keys (JWK Set) of a JWT issuer. To fetch them from the issuer instead, set
  # `settings.jwks-url`.
  jwksSecret: ""
  jwksKey: jwks.json

# HTTPS instead of HTTP.
tls:
  # A Secret of the type kubernetes.io/tls, for example from cert-manager. Renewed certificates need no restart.
  secret: ""

# Accept an upgrade that turns authentication or TLS off.
allowInsecureUpgrade: false

# The Service for clients.
service:
  type: ClusterIP
  port: 80
  # For the types NodePort and LoadBalancer.
  nodePort: null
  annotations: {}
  loadBalancerClass: ""
  # Cluster or Local. Local preserves client addresses, but only works on machines that run a node.
  externalTrafficPolicy: ""

# A port for Redis clients on the same Service, where `SADD POST USER` likes a post. `auth` and `tls` also apply to it.
# It needs the default consistency `local`.
redis:
  enabled: false
  port: 6379

ingress:
  enabled: false
  className: ""
  annotations: {}
  # An entry can have a `pathType`, which is Prefix by default.
  hosts:
    - host: likes.example.org
      path: /
  tls: []

networkPolicy:
  enabled: true
  # Allowed clients, as NetworkPolicy peers; all by default. The list also applies to `monitoring`, so include Prometheus.
  httpFrom: []
  # Additional egress rules. DNS on port 53, other nodes and the ports of `trace-endpoint` and `jwks-url` are already
  # allowed. Add a rule for a proxy, or if the pods behind a Service use another port, such as 5353 for DNS on OpenShift.
  extraEgress: []

podDisruptionBudget:
  # Not created for a single node, because it would block draining its machine.
  enabled: true

# How long a stopping pod keeps serving, because Services still send it requests for a moment. 0 disables it.
preStopSleepSeconds: 5
# Must be longer than preStopSleepSeconds plus `drain-delay`, 10 s for open requests, 5 s to replicate the last
# changes, the last sync, and with `backup.byNodes` up to 30 s for the backup.
terminationGracePeriodSeconds: 60
# How long a node must be ready before an update replaces the next one. Voters become active up to five seconds later.
minReadySeconds: 10

# A separate listener for probes and for `serviceMonitor`, which answers while the HTTP port is overloaded. `tls` also
# applies to it. It needs no token, so the Service for clients and the Ingress don't publish it.
monitoring:
  #   auto    on with `serviceMonitor`. Otherwise on if there are no `extraContainers`, which may use the port
  #   true    on
  #   false   off: probes use the HTTP port, where /metrics needs a token
  enabled: auto
  port: 8081

probes:
  startup: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300}
  liveness: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
  # With the path /readyz, a node that refuses writes, because of its disk or for lack of copies, gets no reads either.
  readiness: {path: /readyz/reads, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 2}

# All likes are also in memory, so the limit must grow with them. Near the limit, nodes refuse new likes.
resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}

serviceAccount:
  create: true
  # Defaults to the full name.
  name: ""
  annotations: {}

# A continuous backup.
backup:
  # Turns it on: s3://bucket/prefix, or with `claim` a folder in /backup.
  target: ""
  #   true    each node writes to <target>/<pod>, and restores from there by itself. This can't be combined with `shards`
  #   false   one more pod runs `likewise backup --follow`. The nodes get no credentials, and you restore by hand
  byNodes: false
  # An existing PersistentVolumeClaim, whose root is /backup. With `byNodes`, all pods mount it, so use ReadWriteMany.
  claim: ""
  # How far back a restore can go.
  keep: 7d
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  secret: ""
  # Other variables, such as AWS_REGION and AWS_ENDPOINT_URL.
  env: {}
  # A Secret with a `ca.crt`, if a private CA has signed the certificate of the S3 server.
  caSecret: ""
  # Additional egress rules. DNS, the nodes and the port of S3 are already allowed. That port is 443, unless
  # AWS_ENDPOINT_URL in `env` names another one.
  extraEgress: []

  # The remaining values are only for the separate pod.
  # How often changes are saved, and how often a full backup begins.
  interval: 5s
  fullEvery: 1d
  # How long to wait for a node that is down, before its shard is copied again from another one.
  patience: 5s
  # For a role instead of `secret`, such as `eks.amazonaws.com/role-arn`. With `byNodes`, use `serviceAccount.annotations`.
  serviceAccountAnnotations: {}
  # A Secret with a client token that has the permission `admin`; needed if the nodes check tokens.
  tokenSecret: ""
  tokenKey: token
  podAnnotations: {}
  resources:
    requests: {cpu: 20m, memory: 64Mi}
    limits: {memory: 256Mi}

# For the Prometheus operator. They are created only if the cluster has its resource types.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
# A ConfigMap with the dashboard, labelled for Grafana's sidecar.
grafanaDashboard:
  enabled: false
  labels: {grafana_dashboard: "1"}
  annotations: {}

# `helm test` likes a post on one node and counts on all of them.
tests:
  # A Secret with a client token that has the permission `like` or `write`; needed with `auth`.
  tokenSecret: ""
  tokenKey: token
  # The test, `backup` and `shardJobs` connect to <pod>.<domain>. Defaults to <fullname>-nodes.<namespace>.svc.
  domain: ""

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# The chart adds a preferred `podAntiAffinity` for zones, unless you set `zoneFrom` or `topologySpreadConstraints`.
affinity: {}
# By default the voters of each shard are spread over machines and zones if possible, and `zoneFrom` makes that a
# requirement. Constraints of your own replace these rules. Select the voters by the label `apps.kubernetes.io/pod-index`,
# and add `matchLabelKeys: [likewise/shard]`. Name only labels that your machines have: a `ScheduleAnyway` constraint
# for a missing label turns off the other `ScheduleAnyway` constraints.
topologySpreadConstraints: []
# Additions to the pods of nodes.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
extraContainers: []
