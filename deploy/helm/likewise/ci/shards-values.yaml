# Three shards with four nodes each. The order of the names has no meaning.
shards: [c, a, b2]
replicas: 4
cluster:
  existingSecret: likewise-cluster
backup:
  target: /backup/likes
  claim: likes-backups
  tokenSecret: likes-backup
auth:
  tokensSecret: likes-tokens
