{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "likewise.fullname" . }}
  labels: {{- include "likewise.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "likewise.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
        {{- if include "likewise.monitoringPort" . }}
        - port: monitoring
        {{- end }}
        {{- if .Values.redis.enabled }}
        - port: redis
        {{- end }}
      {{- with .Values.networkPolicy.httpFrom }}
      from:
        {{- toYaml . | nindent 8 }}
        - podSelector:
            matchLabels: {{- include "likewise.testLabels" $ | nindent 14 }}
        {{- if include "likewise.podBacksUp" $ }}
        - podSelector:
            matchLabels: {{- include "likewise.backupSelector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- include "likewise.selector" . | nindent 14 }}
      ports:
        - port: cluster-tcp
        - port: cluster-udp
          protocol: UDP
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
    - to:
        - podSelector:
            matchLabels: {{- include "likewise.selector" . | nindent 14 }}
      ports:
        - port: 9293
        - port: 9293
          protocol: UDP
    {{- range list "trace-endpoint" "jwks-url" }}
    {{- with get $.Values.settings . }}
    {{- $url := urlParse . }}
    {{- $port := regexFind "[0-9]+$" (regexFind ":[0-9]+$" $url.host) }}
    - ports:
        - port: {{ $port | default (ternary "443" "80" (eq $url.scheme "https")) }}
    {{- end }}
    {{- end }}
    {{- if include "likewise.nodesBackUp" . }}
    {{- if not .Values.backup.claim }}
    - ports:
        - port: {{ include "likewise.s3Port" . }}
    {{- end }}
    {{- with .Values.backup.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
