# All optional parts and all settings.
replicas: 6
fullnameOverride: likes
image:
  repository: registry.example.org/likewise
  digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
imagePullSecrets: [{name: registry}]
storage:
  size: 50Gi
  storageClass: fast
  annotations: {example.org/backup: daily}
zoneFrom: machine
settings:
  log-format: json
  log: info,likewise::node=debug
  expect-nodes: 4
  durability: always
  min-copies: 3
  consistency: quorum
  connections-max: 1000000
  idle-timeout: 11m
  cors-origins: ["https://example.org", "https://www.example.org"]
  rate-limit: 100
  rate-limit-burst: 200
  trusted-proxies: [10.0.0.0/8]
  access-log: true
  connection-age-max: 10m
  drain-delay: 5s
  backup-claim: "2026-03-01"
  erase-within: 12h
  keep-changes: 3h
  jwt-issuer: https://issuer.example.org
  jwt-audience: [likes, shop]
  jwt-audience-claim: client_id
  jwt-user-claim: uid
  jwt-posts: true
  open: false
  tokens: |
    like sha256:0000000000000000000000000000000000000000000000000000000000000001 web
    admin sha256:0000000000000000000000000000000000000000000000000000000000000002 admin
  public: counts
  anonymous: true
  anonymous-per-day: 10
  visitor-prefixes: [blog/, shop/]
  private-kinds: ["vote:"]
  kinds: [like, "🎉", "vote:"]
  memory-max: 900MiB
  buffers-max: 128MiB
  visitor-changes-per-day: 20000
  visitor-work-per-minute: 2s
  visitor-kinds-max: 100
  visitor-requests-max: 64
  visitor-streams-max: 16
  trace-endpoint: http://collector.observability:4318
  trace-ratio: 0.1
bindAddress: "[::]"
cluster:
  existingSecret: likes-cluster
  secretKey: secret.key
auth:
  jwksSecret: likes-jwks
tls:
  secret: likes-tls
service:
  type: LoadBalancer
  port: 443
  nodePort: 31001
  annotations: {example.org/scheme: internal}
  loadBalancerClass: example.org/internal
  externalTrafficPolicy: Local
ingress:
  enabled: true
  className: nginx
  annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}
  hosts:
    - host: likes.example.org
      path: /
  tls:
    - secretName: likes-tls
      hosts: [likes.example.org]
networkPolicy:
  httpFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: web}}
  extraEgress:
    - ports: [{port: 443}]
serviceAccount:
  annotations: {example.org/team: likes}
monitoring: {enabled: true, port: 9000}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
prometheusRule: {enabled: true, labels: {release: prometheus}}
grafanaDashboard: {enabled: true, annotations: {grafana_folder: Likewise}}
tests:
  tokenSecret: likes-test
podAnnotations: {example.org/note: none}
podLabels: {example.org/tier: data}
priorityClassName: high
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: likes, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [amd64, arm64]}]
extraEnv: [{name: RUST_BACKTRACE, value: "1"}]
extraEnvFrom: [{configMapRef: {name: more, optional: true}}]
extraVolumes: [{name: more, emptyDir: {}}]
extraVolumeMounts: [{name: more, mountPath: /more}]
backup:
  target: s3://backups/likes
  interval: 2s
  fullEvery: 12h
  keep: 30d
  patience: 1m
  secret: likes-s3
  env: {AWS_ENDPOINT_URL: "https://s3.example.org:9000", AWS_REGION: eu-central-1}
  caSecret: likes-s3-ca
  tokenSecret: likes-backup
  serviceAccountAnnotations: {example.org/role: backups}
  podAnnotations: {example.org/note: none}
  extraEgress:
    - ports: [{port: 443}]
