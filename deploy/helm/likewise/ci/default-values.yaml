# The default values. Only the two Secrets are set, which the chart needs to render without access to a cluster.
cluster:
  existingSecret: likewise-cluster
auth:
  tokensSecret: likes-tokens
