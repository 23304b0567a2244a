# Three voters in three zones, and each write on disk in two of them.
zoneFrom: topology
cluster:
  existingSecret: likewise-cluster
auth:
  tokensSecret: likes-tokens
