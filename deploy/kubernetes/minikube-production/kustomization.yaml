# The cluster on minikube with the settings for production. `make run` applies this overlay by default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../minikube

components:
  - ../production-settings
