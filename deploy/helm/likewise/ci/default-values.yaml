# The default values. Only the Secret is set, because offline rendering needs it.
cluster:
  existingSecret: likewise-cluster
