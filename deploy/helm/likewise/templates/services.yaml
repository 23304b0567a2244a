{{- $service := .Values.service }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "likewise.fullname" . }}
  labels:
    {{- include "likewise.labels" . | nindent 4 }}
    app.kubernetes.io/component: api
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- with $service.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with $service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector: {{- include "likewise.selector" . | nindent 4 }}
  ports:
    - name: {{ include "likewise.portName" . }}
      port: {{ $service.port }}
      targetPort: http
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- if .Values.redis.enabled }}
    - name: redis
      port: {{ .Values.redis.port }}
      targetPort: redis
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "likewise.fullname" . }}-nodes
  labels:
    {{- include "likewise.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, because a node syncs with its peers first.
  publishNotReadyAddresses: true
  selector: {{- include "likewise.selector" . | nindent 4 }}
  ports:
    - name: {{ include "likewise.portName" . }}
      port: 8080
      targetPort: http
    - name: cluster-tcp
      port: 9293
      targetPort: cluster-tcp
    - name: cluster-udp
      protocol: UDP
      port: 9293
      targetPort: cluster-udp
    {{- with include "likewise.monitoringPort" . }}
    - name: {{ include "likewise.portName" $ }}-monitoring
      port: {{ . }}
      targetPort: monitoring
    {{- end }}
