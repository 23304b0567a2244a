# Draining machines evicts one node at a time, so that a majority of the voters stays online with any number of pods.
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
