# For production: three nodes in three zones, each write on disk in two of them, and no voters.
settings:
  min-copies: 2
zoneFrom: topology
voters: none
cluster:
  existingSecret: likewise-cluster
auth:
  tokensSecret: likes-tokens
