# A single node, which is the only voter, without a PodDisruptionBudget.
replicas: 1
cluster:
  existingSecret: likewise-cluster
networkPolicy:
  enabled: false
serviceAccount:
  create: false
auth:
  tokensSecret: likes-tokens
