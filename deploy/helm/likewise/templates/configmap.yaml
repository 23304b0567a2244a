{{- include "likewise.judgeProtections" . }}
{{- include "likewise.judgeBackup" . }}
{{- include "likewise.judgeShards" . }}
{{- include "likewise.judgeVoters" . }}
{{- include "likewise.judgeSettings" . }}
{{- include "likewise.judgeCopies" . }}
{{- include "likewise.judgeDroppedCopies" . }}
{{- include "likewise.judgeFirstVoters" . }}
{{- include "likewise.judgeImage" . }}
{{- include "likewise.judgeAccess" . }}
{{- $fullname := include "likewise.fullname" . }}
# The next upgrade is checked against this record. No pod reads it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $fullname }}-installed
  labels: {{- include "likewise.labels" . | nindent 4 }}
data: {{- include "likewise.record" . | nindent 2 }}
