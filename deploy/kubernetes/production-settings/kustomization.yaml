# Two copies of each write. An overlay of your own can list this folder under `components`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

configMapGenerator:
  - name: likewise
    behavior: merge
    literals: [LIKEWISE_MIN_COPIES=2]

patches:
  # With two copies, one node would refuse all writes, and two nodes would refuse them during each restart. This test
  # stops `kubectl apply` before it changes such a cluster.
  - target: {kind: ConfigMap, name: likewise}
    patch: |
      - op: test
        path: /data/LIKEWISE_EXPECT_NODES
        value: "3"
