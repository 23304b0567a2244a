# Draining machines evicts one node at a time, so that two copies and a majority of the voters stay online.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: likewise
  labels:
    app.kubernetes.io/name: likewise
spec:
  maxUnavailable: 1
  # A node that is not ready serves no requests, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: likewise
