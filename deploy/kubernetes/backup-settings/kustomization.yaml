# Each node keeps a backup of its own in S3, and restores that backup when it starts on an empty volume.
# List this folder under `components` in ../base, so that no overlay lacks the backup. See docs/operating/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

# Not merged into the ConfigMap `likewise`, because overlays replace that one.
configMapGenerator:
  - name: likewise-backup
    envs: [settings.env]
    options:
      labels:
        app.kubernetes.io/name: likewise

patches:
  # The operator creates the Secret, with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  - target: {kind: StatefulSet, name: likewise}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/envFrom/-
        value:
          configMapRef: {name: likewise-backup}
      - op: add
        path: /spec/template/spec/containers/0/envFrom/-
        value:
          secretRef: {name: likes-s3}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: LIKEWISE_BACKUP
          value: $(BACKUP_PREFIX)/$(LIKEWISE_NAME)
  # The port of the S3 server.
  - target: {kind: NetworkPolicy, name: likewise}
    patch: |
      - op: add
        path: /spec/egress/-
        value:
          ports: [{port: 443}]
