# For production, with three nodes in each shard. Pass this file to every `helm install` and `helm upgrade`, before any
# file of your own.
settings:
  # A write is acknowledged when two nodes have it on disk. With one copy, acknowledged likes and unlikes can be lost.
  min-copies: 2
