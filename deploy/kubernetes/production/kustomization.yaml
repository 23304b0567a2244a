# For production: three nodes, and each write on disk at two of them. docs/operating/kubernetes.md has all steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  # With ../zones in its place, the two copies are in different zones, and there are no voters.
  - ../base

components:
  - ../production-settings
