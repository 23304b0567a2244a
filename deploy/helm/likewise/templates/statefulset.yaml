{{- $fullname := include "likewise.fullname" . }}
{{- $scheme := ternary "HTTPS" "HTTP" (not (empty .Values.tls.secret)) }}
{{- $monitoringPort := include "likewise.monitoringPort" . }}
{{- $overrides := include "likewise.overrides" . | fromYaml }}
{{- $settings := include "likewise.settings" . | fromYaml }}
{{- $zone := include "likewise.zone" . | fromYaml }}
{{- $backup := ternary .Values.backup (dict) (not (empty (include "likewise.nodesBackUp" .))) }}
{{- $envFrom := .Values.extraEnvFrom | default list }}
{{- with $backup.secret }}
{{- $envFrom = prepend $envFrom (dict "secretRef" (dict "name" .)) }}
{{- end }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- with merge . $ }}
{{- $selector := include "likewise.selector" . }}
{{- $spreadSelector := include "likewise.spreadSelector" . }}
{{- /* The original set also selects the pods of later shards. Kubernetes leaves those alone, because they have an owner. */}}
{{- $fixedSelector := include "likewise.selector" (ternary $ . .IsOriginal) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Set }}
  labels: {{- include "likewise.labels" . | nindent 4 }}
spec:
  {{- with include "likewise.replicas" . }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ $fullname }}-nodes
  # Nodes start at the same time, because new voters wait for each other. Updates still replace one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- $fixedSelector | nindent 6 }}
  {{- if not .Values.inMemory }}
  # The identity of a node is its data. When the cluster is scaled down, the volume stays, and a later node reuses it.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{- $fixedSelector | nindent 10 }}
        {{- with .Values.storage.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{- toYaml .Values.storage.accessModes | nindent 10 }}
        {{- with .Values.storage.storageClass }}
        storageClassName: {{ ternary "" . (eq . "-") | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
  {{- end }}
  template:
    metadata:
      labels:
        {{- $selector | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "likewise.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "likewise.affinity" . | fromYaml }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "likewise.podSecurity" . | nindent 8 }}
      topologySpreadConstraints:
        {{- if .Values.topologySpreadConstraints }}
        {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
        {{- else }}
        {{- /* Without `zoneFrom`, the affinity spreads over zones. _placement.tpl gives the reason. */}}
        {{- $keys := list "kubernetes.io/hostname" }}
        {{- if $zone }}
        {{- $keys = prepend $keys "topology.kubernetes.io/zone" }}
        {{- end }}
        {{- range $keys }}
        - topologyKey: {{ . }}
          maxSkew: 1
          {{- if eq . (get $zone "topologyKey") }}
          # Nodes in too few zones would refuse all writes, so a pod rather waits for a machine in another zone.
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ include "likewise.minCopies" $ }}
          nodeTaintsPolicy: Honor
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector: {{- $spreadSelector | nindent 12 }}
        {{- end }}
        {{- end }}
      containers:
        - name: likewise
          image: {{ include "likewise.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          ports:
            - name: http
              containerPort: 8080
            {{- if .Values.redis.enabled }}
            - name: redis
              containerPort: 6379
            {{- end }}
            - name: cluster-tcp
              containerPort: 9293
            - name: cluster-udp
              containerPort: 9293
              protocol: UDP
            {{- with $monitoringPort }}
            - name: monitoring
              containerPort: {{ . }}
            {{- end }}
          {{- with $envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          # The settings are part of the pod, so an upgrade changes nothing for the pods that it has not replaced yet.
          env:
            {{- range $name, $value := $settings }}
            {{- if not (hasKey $overrides $name) }}
            - name: {{ $name }}
              value: {{ $value | replace "$" "$$" | quote }}
            {{- end }}
            {{- end }}
            {{- $voters := include "likewise.voters" . }}
            {{- if and $voters (not (hasKey $overrides "LIKEWISE_VOTERS")) }}
            - name: LIKEWISE_VOTERS
              value: {{ $voters | quote }}
            {{- end }}
            - name: LIKEWISE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: LIKEWISE_ADVERTISE
              value: $(POD_IP):9293
            {{- if and $zone (not (hasKey $overrides "LIKEWISE_ZONE")) }}
            - name: LIKEWISE_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: {{ $zone.fieldPath }}
            {{- end }}
            {{- if not .IsOriginal }}
            - name: LIKEWISE_SHARD
              value: {{ .Shard | quote }}
            {{- end }}
            {{- range $name, $value := include "likewise.backupVariables" . | fromYaml }}
            {{- if not (hasKey $overrides $name) }}
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- range $name, $probe := .Values.probes }}
          {{ $name }}Probe:
            httpGet:
              path: {{ $probe.path | default (ternary "/readyz/reads" "/livez" (eq $name "readiness")) }}
              port: {{ if $monitoringPort }}monitoring{{ else }}http{{ end }}
              scheme: {{ $scheme }}
            {{- omit $probe "path" | toYaml | nindent 12 }}
          {{- end }}
          {{- with .Values.preStopSleepSeconds }}
          lifecycle:
            preStop:
              sleep:
                seconds: {{ . }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "likewise.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- if not .Values.inMemory }}
            - name: data
              mountPath: /data
            {{- end }}
            {{- range include "likewise.secrets" . | fromYamlArray }}
            - name: {{ .name }}
              mountPath: /etc/likewise/{{ .name }}
              readOnly: true
            {{- end }}
            {{- if $backup.caSecret }}
            - name: s3
              mountPath: /etc/likewise/s3
              readOnly: true
            {{- end }}
            {{- if $backup.claim }}
            - name: backup
              mountPath: {{ $backup.target | trimSuffix "/" | quote }}
              subPathExpr: {{ printf "%s/$(LIKEWISE_NAME)" (trimSuffix "/" $backup.target) | trimPrefix "/backup/" | quote }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- range include "likewise.secrets" . | fromYamlArray }}
        - name: {{ .name }}
          secret:
            secretName: {{ .secret }}
            # 0400 in decimal, because YAML parsers differ on octal numbers. fsGroup also gives the group read access.
            defaultMode: 256
        {{- end }}
        {{- with $backup.caSecret }}
        - name: s3
          secret: {secretName: {{ . }}, defaultMode: 256, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with $backup.claim }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
