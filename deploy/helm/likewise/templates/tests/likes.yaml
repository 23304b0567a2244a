{{- $scheme := include "likewise.portName" . }}
{{- $domain := include "likewise.domain" . }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- with merge . (dict "Token" $.Values.tests) $ }}
{{- $set := .Set }}
{{- $client := include "likewise.client" . }}
{{- $nodes := list }}
{{- range until (int .Values.replicas) }}
{{- $nodes = append $nodes (printf "%s://%s-%d.%s:8080" $scheme $set . $domain) }}
{{- end }}
---
# Likes a post on the first node, counts on all nodes, unlikes on the last one, and counts again. Each step is a
# separate container, because the image has no shell. All but the last are init containers, because
# `helm test --logs` fails on a pod with several containers.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $set }}-test
  labels:
    {{- include "likewise.labels" . | replace (include "likewise.selector" .) (include "likewise.testLabels" .) | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A failed step is repeated, because the nodes and their DNS names may not be ready yet.
  restartPolicy: OnFailure
  activeDeadlineSeconds: {{ add 240 (mul 4 (len $nodes)) }}
  serviceAccountName: {{ include "likewise.serviceAccount" . }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext: {{- include "likewise.podSecurity" . | nindent 4 }}
  initContainers:
    - name: like
      args: [like, helm-test, {{ .Release.Name | quote }}, --consistency, local, --url, {{ first $nodes | quote }}]
      {{- $client | nindent 6 }}
    {{- range $number, $url := $nodes }}
    - name: read-{{ $number }}
      args: [count, helm-test, --expect, "1", --consistency, local, --url, {{ $url | quote }}]
      {{- $client | nindent 6 }}
    {{- end }}
    - name: unlike
      args: [unlike, helm-test, {{ .Release.Name | quote }}, --consistency, local, --url, {{ last $nodes | quote }}]
      {{- $client | nindent 6 }}
    {{- range $number, $url := $nodes }}
    {{- if eq $url (last $nodes) }}
  containers:
    {{- end }}
    - name: read-again-{{ $number }}
      args: [count, helm-test, --expect, "0", --consistency, local, --url, {{ $url | quote }}]
      {{- $client | nindent 6 }}
    {{- end }}
  {{- with include "likewise.clientVolumes" . }}{{ nindent 2 . }}{{ end }}
{{- end }}
{{- end }}
