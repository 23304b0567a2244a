# The cluster on minikube with a place for tokens, and with as many copies as ../base/settings.env asks for.
# `make run` applies this overlay if those settings don't fit ../minikube-production.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../minikube

components:
  - ../token-settings
