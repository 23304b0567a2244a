# For production, with three nodes in each shard. Pass this file to every `helm install` and `helm upgrade`, before any
# file of your own.
#
# Tokens and zones are not in this file, so that a running release can take it: tokens would lock out the clients of
# that release, and zones could leave its pods without a machine. docs/operating/kubernetes.md has those steps.
settings:
  # A write is acknowledged when two nodes have it on disk. With one copy, acknowledged likes and unlikes can be lost.
  min-copies: 2
