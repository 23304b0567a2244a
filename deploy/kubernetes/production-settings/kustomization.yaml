# Two copies of each write, and a place for tokens. An overlay of your own can list this folder under `components`.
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
  # The operator creates the Secret with the tokens, and the ConfigMap that sets LIKEWISE_TOKENS_FILE. Both are optional,
  # so that this component locks no client out of a running cluster. They are two objects, so that a node whose Secret
  # is lost refuses to start, and does not admit everyone.
  - target: {kind: StatefulSet, name: likewise}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/envFrom/-
        value:
          configMapRef: {name: likewise-access, optional: true}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: access, mountPath: /etc/likewise/access, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: access
          secret: {secretName: likewise-access, optional: true, defaultMode: 256}
