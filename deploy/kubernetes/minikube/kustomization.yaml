# The cluster on minikube: the image is built inside minikube, and the service is at port 31001 of the machine.
# `make run` applies this overlay.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../base
  - original-name.yaml

images:
  - name: likewise
    newTag: latest

patches:
  - target: {kind: Service, name: likewise}
    patch: |
      - op: add
        path: /spec/type
        value: LoadBalancer
      - op: add
        path: /spec/ports/0/nodePort
        value: 31001
  - target: {kind: StatefulSet, name: likewise}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/imagePullPolicy
        value: Never
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 1Gi
