{{- $fullname := include "likewise.fullname" . }}
{{- $scheme := include "likewise.portName" . }}
{{- /* TLS clients accept a wildcard only if at least two labels follow it. */}}
{{- $domain := .Values.tests.domain | default (printf "%s-nodes.%s.svc" $fullname .Release.Namespace) }}
{{- range default (list "") .Values.shards }}
{{- with merge (dict "Shard" .) $ }}
{{- $set := include "likewise.set" . }}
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
      {{- include "likewise.testStep" . | nindent 6 }}
    {{- range $number, $url := $nodes }}
    - name: read-{{ $number }}
      args: [count, helm-test, --expect, "1", --consistency, local, --url, {{ $url | quote }}]
      {{- include "likewise.testStep" $ | nindent 6 }}
    {{- end }}
    - name: unlike
      args: [unlike, helm-test, {{ .Release.Name | quote }}, --consistency, local, --url, {{ last $nodes | quote }}]
      {{- include "likewise.testStep" . | nindent 6 }}
    {{- range $number, $url := $nodes }}
    {{- if eq $url (last $nodes) }}
  containers:
    {{- end }}
    - name: read-again-{{ $number }}
      args: [count, helm-test, --expect, "0", --consistency, local, --url, {{ $url | quote }}]
      {{- include "likewise.testStep" $ | nindent 6 }}
    {{- end }}
  {{- with .Values.tls.secret }}
  volumes:
    - name: tls
      secret:
        secretName: {{ . }}
        # Only the CA certificate, because clients don't need the key. The mode is 0444 in decimal.
        items:
          - {key: ca.crt, path: ca.crt}
        defaultMode: 292
  {{- end }}
{{- end }}
{{- end }}

{{- define "likewise.testStep" -}}
image: {{ include "likewise.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- if or .Values.tls.secret .Values.tests.tokenSecret }}
env:
  {{- if .Values.tls.secret }}
  - name: LIKEWISE_CA_FILE
    value: /etc/likewise/tls/ca.crt
  {{- end }}
  {{- with .Values.tests.tokenSecret }}
  - name: LIKEWISE_TOKEN
    valueFrom:
      secretKeyRef:
        name: {{ . }}
        key: {{ $.Values.tests.tokenKey }}
  {{- end }}
{{- end }}
resources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 64Mi}
securityContext: {{- include "likewise.containerSecurity" . | nindent 2 }}
{{- if .Values.tls.secret }}
volumeMounts:
  - name: tls
    mountPath: /etc/likewise/tls
    readOnly: true
{{- end }}
{{- end }}
