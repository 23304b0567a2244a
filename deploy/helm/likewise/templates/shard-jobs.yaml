{{- /*
Hooks that open the shards that an upgrade adds, and refuse to remove a shard that holds slots. An upgrade that changes no
shard has none, so it works while the cluster is down. Offline rendering can't tell what changes, and has none either.
*/}}
{{- if include "likewise.online" . }}
{{- $fullname := include "likewise.fullname" . }}
{{- $before := include "likewise.installedShards" . | default (include "likewise.firstShards" .) | splitList "," }}
{{- $after := include "likewise.shards" . | splitList "," }}
{{- $note := printf "%s-opening" $fullname }}
{{- $unfinished := lookup "v1" "ConfigMap" .Release.Namespace $note | dig "data" "shards" "" | splitList "," }}
{{- $added := list }}
{{- $kept := list }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- if or (not (has .Shard $before)) (and $.Release.IsUpgrade (has .Shard $unfinished)) }}
{{- $added = append $added .Shard }}
{{- else }}
{{- $kept = append $kept .Set }}
{{- end }}
{{- end }}
{{- $removed := list }}
{{- range $before }}{{ if and $.Release.IsUpgrade (not (has . $after)) }}{{ $removed = append $removed . }}{{ end }}{{ end }}
{{- /* A node of a new shard may not have heard from the cluster yet, so the Jobs ask an older one. */}}
{{- $asked := first $kept | default (include "likewise.sets" . | fromYamlArray | first).Set }}
{{- $job := merge (dict "Asked" $asked) . }}

{{- if $removed }}
---
{{- $steps := list (dict "name" "check" "args" (concat (list "shard" "check") $after)) }}
{{ include "likewise.shardJob" (merge (dict "Name" "check-shards" "Hook" "pre-upgrade" "Retries" 1 "Steps" $steps) $job) }}
{{- end }}

{{- if $added }}
{{- $steps := list }}
{{- range $added }}
{{- /* By default, a shard would get one copy if only one of its nodes has started so far. */}}
{{- $steps = append $steps (dict "name" (printf "open-%s" .) "args" (list "shard" "open" . (printf "--copies=%d" (min 2 $.Values.replicas)))) }}
{{- end }}
---
{{ include "likewise.shardJob" (merge (dict "Name" "open-shards" "Hook" "post-install,post-upgrade" "Retries" 6 "Steps" $steps) $job) }}
{{- /*
An upgrade that fails before its shards are open has already recorded them as installed. So the first of these hooks leaves
a note for the next upgrade, and the second removes the note after the Job has succeeded.
*/}}
{{- range $when, $policy := dict "pre" "before-hook-creation" "post" "before-hook-creation,hook-succeeded" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $note }}
  labels: {{- include "likewise.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $when }}-install,{{ $when }}-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: {{ $policy }}
data:
  shards: {{ join "," $added | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* A Job that runs the commands in `.Steps` one after another, each in a container, because the image has no shell. */}}
{{- define "likewise.shardJob" -}}
{{- $token := .Values.shardJobs }}
{{- if and (include "likewise.hasAccessControl" .) (not $token.tokenSecret) }}
{{- fail "shardJobs.tokenSecret: the nodes check tokens; to add or remove a shard, name a Secret with a token from `likewise token admin`" }}
{{- end }}
{{- $url := printf "%s://%s-0.%s:8080" (include "likewise.portName" .) .Asked (include "likewise.domain" .) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "likewise.fullname" . }}-{{ .Name }}
  labels: {{- include "likewise.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ .Hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # Kubernetes waits 10 s before the first retry, and twice as long before each further one.
  backoffLimit: {{ .Retries }}
  activeDeadlineSeconds: 900
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      # The NetworkPolicy of the installed release admits these.
      labels: {{- include "likewise.testLabels" . | nindent 8 }}
    spec:
      # Each attempt keeps its pod, and so its log.
      restartPolicy: Never
      serviceAccountName: {{ include "likewise.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- range list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- if get $.Values . }}
      {{- pick $.Values . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      securityContext: {{- include "likewise.podSecurity" . | nindent 8 }}
      {{- range $field, $steps := dict "initContainers" (initial .Steps) "containers" (list (last .Steps)) }}
      {{- with $steps }}
      {{ $field }}:
        {{- range . }}
        - name: {{ .name }}
          args: {{ concat .args (list "--url" $url) | toJson }}
          {{- include "likewise.client" (merge (dict "Token" $token) $) | nindent 10 }}
        {{- end }}
      {{- end }}
      {{- end }}
      {{- with include "likewise.clientVolumes" . }}{{ nindent 6 . }}{{ end }}
{{- end }}
