apiVersion: v2
name: likewise
description: A distributed likes service without a leader. Each like counts once, even if it is sent twice.
type: application
version: 0.11.0
appVersion: 0.11.0
# The sleep action of preStop needs 1.30. Rendered objects are validated against the schemas of 1.30, 1.33 and 1.37.
kubeVersion: ">=1.30.0-0"
keywords: [likes, crdt, gossip]
