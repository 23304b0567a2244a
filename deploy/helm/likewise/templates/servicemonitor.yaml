{{- if and .Values.serviceMonitor.enabled (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/ServiceMonitor") }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "likewise.fullname" . }}
  labels:
    {{- include "likewise.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The Service for nodes also includes those that are not ready, which are the most important ones to monitor.
  selector:
    matchLabels:
      {{- include "likewise.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: {{ include "likewise.portName" . }}-monitoring
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # Alerts and the dashboard select nodes by this job, independent of the name of the release.
        - targetLabel: job
          replacement: likewise
      {{- if .Values.tls.secret }}
      scheme: https
      tlsConfig:
        # The certificate is for clients and rarely includes the addresses of pods.
        insecureSkipVerify: true
      {{- end }}
{{- end }}
