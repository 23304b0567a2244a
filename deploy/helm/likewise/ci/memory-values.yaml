# Without persistent storage, and therefore without voters; open, with the port for Redis clients.
inMemory: true
redis:
  enabled: true
  port: 6380
replicas: 4
cluster:
  existingSecret: likewise-cluster
settings:
  open: true
