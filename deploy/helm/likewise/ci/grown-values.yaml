# A release that began without shards, and has grown by one.
shards: [0, b]
firstShards: [0]
cluster:
  existingSecret: likewise-cluster
auth:
  tokensSecret: likes-tokens
