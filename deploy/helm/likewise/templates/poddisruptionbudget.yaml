{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1) }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- with merge . $ }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Set }}
  labels: {{- include "likewise.labels" . | nindent 4 }}
spec:
  # One pod at any size, because any two pods may be a majority of the voters.
  maxUnavailable: 1
  # A node that is not ready serves no requests, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "likewise.selector" . | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
