# Three voters in three zones, and each write on disk in two of them.
#
# This needs Kubernetes 1.35 or later, which copies the label topology.kubernetes.io/zone of a machine to its pods.
# For an older cluster, or one without zones, treat each machine as a zone. Below, set `fieldPath` to `spec.nodeName`.
# In the step for `topologySpreadConstraints/0`, change `add` to `replace`, and the topology key to
# `kubernetes.io/hostname`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base

patches:
  - target: {kind: StatefulSet, name: likewise}
    patch: |
      # Nodes in too few zones would refuse all writes, so a pod rather waits for a machine in another zone.
      - op: add
        path: /spec/template/spec/topologySpreadConstraints/0
        value:
          topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # The number of copies of each write.
          minDomains: 2
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: likewise
            matchExpressions:
              - {key: apps.kubernetes.io/pod-index, operator: In, values: ["0", "1", "2"]}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: LIKEWISE_ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
