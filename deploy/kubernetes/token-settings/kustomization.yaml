# A place for tokens. ../production-settings includes this component, so an overlay lists only one of the two.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

patches:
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
