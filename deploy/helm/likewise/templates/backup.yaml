{{- with .Values.backup }}
{{- if include "likewise.podBacksUp" $ }}
{{- $name := printf "%s-backup" (include "likewise.fullname" $) }}
{{- $selector := include "likewise.backupSelector" $ }}
{{- $labels := include "likewise.labels" $ | replace (include "likewise.selector" $) $selector }}
{{- if and (not .tokenSecret) (include "likewise.hasAccessControl" $) }}
{{- fail "backup.tokenSecret: the nodes check tokens; name a Secret with a token from `likewise token admin`" }}
{{- end }}
{{- /* By name, as in `helm test`, so that the same certificate fits. Any node serves the changes of all shards. */}}
{{- $domain := include "likewise.domain" $ }}
{{- $sets := include "likewise.sets" $ | fromYamlArray }}
{{- $urls := list }}
{{- range $number := until (int (min 3 $.Values.replicas)) }}
{{- range $sets }}
{{- $urls = append $urls (printf "%s://%s-%d.%s:8080" (include "likewise.portName" $) .Set $number $domain) }}
{{- end }}
{{- end }}
# An account of its own, so that a role for the bucket does not reach the nodes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  {{- with .serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  # The next pod continues where this one has stopped, and may need its volume.
  strategy:
    type: Recreate
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
      {{- with .podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $.Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "likewise.podSecurity" $ | nindent 8 }}
      containers:
        - name: backup
          image: {{ include "likewise.image" $ | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            - backup
            - --follow
            - {{ .target | replace "$" "$$" | quote }}
            - --interval={{ .interval }}
            - --full-every={{ .fullEvery }}
            - --keep={{ .keep }}
            - --patience={{ .patience }}
            - {{ printf "--metrics=%s:9294" $.Values.bindAddress | quote }}
            - {{ printf "--url=%s" (join "," $urls) | quote }}
            {{- if $.Values.tls.secret }}
            - --ca-file=/etc/likewise/tls/ca.crt
            {{- end }}
            {{- if .tokenSecret }}
            - --token-file=/etc/likewise/token/{{ .tokenKey }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: 9294
          {{- with .secret }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
          {{- with include "likewise.s3Variables" $ | fromYaml }}
          env:
            {{- range $name, $value := . }}
            - name: {{ $name }}
              value: {{ $value | replace "$" "$$" | quote }}
            {{- end }}
          {{- end }}
          resources: {{- toYaml .resources | nindent 12 }}
          securityContext: {{- include "likewise.containerSecurity" $ | nindent 12 }}
      {{- if or $.Values.tls.secret .tokenSecret .claim .caSecret }}
          volumeMounts:
            {{- if $.Values.tls.secret }}
            - {name: tls, mountPath: /etc/likewise/tls, readOnly: true}
            {{- end }}
            {{- if .tokenSecret }}
            - {name: token, mountPath: /etc/likewise/token, readOnly: true}
            {{- end }}
            {{- if .caSecret }}
            - {name: s3, mountPath: /etc/likewise/s3, readOnly: true}
            {{- end }}
            {{- if .claim }}
            - {name: backup, mountPath: /backup}
            {{- end }}
      # The modes are 0400 in decimal. Of the nodes' Secret, the pod gets only the CA certificate.
      volumes:
        {{- with $.Values.tls.secret }}
        - name: tls
          secret: {secretName: {{ . }}, defaultMode: 256, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with .tokenSecret }}
        - name: token
          secret: {secretName: {{ . }}, defaultMode: 256}
        {{- end }}
        {{- with .caSecret }}
        - name: s3
          secret: {secretName: {{ . }}, defaultMode: 256, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with .claim }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ . }}}
        {{- end }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  # A pod that can't start must show in Prometheus as down.
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
  ports:
    - name: metrics
      port: 9294
      targetPort: metrics
{{- if and $.Values.serviceMonitor.enabled ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/ServiceMonitor") }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
    {{- with $.Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ $.Values.serviceMonitor.interval }}
      relabelings:
        # An alert selects followers by this job.
        - targetLabel: job
          replacement: likewise-backup
{{- end }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: metrics
      {{- with $.Values.networkPolicy.httpFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
    - to:
        - podSelector:
            matchLabels: {{- include "likewise.selector" $ | nindent 14 }}
      ports:
        - port: 8080
    {{- if not .claim }}
    - ports:
        - port: {{ include "likewise.s3Port" $ }}
    {{- end }}
    {{- with .extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
