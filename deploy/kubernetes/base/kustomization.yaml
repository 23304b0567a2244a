# Three nodes with persistent storage, which acknowledge a write when two of them have it on disk.
#
# The cluster key is secret and not part of this repository. Create it here before the first `kubectl apply -k`, or let
# `make run` do it. Keep it: nodes without it can't join.
#
#   likewise keygen deploy/kubernetes/base/cluster.key
#
# The nodes also need tokens. docs/operating/kubernetes.md has those steps.
#
# If you start your own manifests from these files, keep the StatefulSet, because LIKEWISE_VOTERS names its pods. Keep the
# headless Service and `podManagementPolicy: Parallel`, because a new node waits for the others. If your Kubernetes lacks
# the `sleep` action of `preStop`, set `drain-delay`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - serviceaccount.yaml
  - services.yaml
  - statefulset.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml

# With this line, each node keeps a backup in S3. First set your bucket in ../backup-settings/settings.env.
# components: [../backup-settings]

# Its name ends in a hash of its content, so that changed settings restart the nodes, one at a time.
configMapGenerator:
  - name: likewise
    envs: [settings.env]
    options:
      labels:
        app.kubernetes.io/name: likewise

# Without a hash, because a key rotation needs three deliberate rounds of restarts, and a new Secret for each would
# leave old keys behind. See docs/operating/kubernetes.md.
secretGenerator:
  - name: likewise-cluster
    files: [cluster.key]
    options:
      labels:
        app.kubernetes.io/name: likewise
      disableNameSuffixHash: true

images:
  - name: likewise
    newTag: 0.11.0
