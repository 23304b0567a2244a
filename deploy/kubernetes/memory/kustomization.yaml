# Nodes without persistent storage. A like survives as long as one node has it: a stopping node replicates its last
# changes, and a starting one copies all data before it is ready.
#
# There are no voters, so a write has one copy, and unlikes can be lost while a node lags. A voter must not lose what it
# has confirmed, but here it would with each restart.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base

configMapGenerator:
  - name: likewise
    behavior: replace
    envs: [settings.env]
    options:
      labels:
        app.kubernetes.io/name: likewise

patches:
  - target: {kind: StatefulSet, name: likewise}
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: remove
        path: /spec/persistentVolumeClaimRetentionPolicy
      # Without voters, all pods are spread.
      - op: remove
        path: /spec/template/spec/topologySpreadConstraints/0/labelSelector/matchExpressions
      - op: remove
        path: /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/0
      - op: test
        path: /spec/template/spec/containers/0/volumeMounts/0/name
        value: data
      - op: remove
        path: /spec/template/spec/containers/0/volumeMounts/0
