{{/* What the cluster says about the installed release. In offline rendering, every `lookup` is empty. */}}

{{/* Not empty if Helm has access to the cluster, which returns a list object even if it has no items. */}}
{{- define "likewise.online" -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* The variables of the installed release, as YAML. */}}
{{- define "likewise.installed" -}}
{{- $fullname := include "likewise.fullname" . }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-installed" $fullname) }}
{{- dig "data" dict $record | toYaml }}
{{- end }}

{{/* The container of the nodes in the installed StatefulSet `.Set`, as YAML. */}}
{{- define "likewise.installedContainer" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Set }}
{{- range dig "spec" "template" "spec" "containers" list $set }}{{ if eq .name "likewise" }}{{ toYaml . }}{{ end }}{{ end }}
{{- end }}

{{/* The variables, the nodes' backup, the shards and the voters to record for the next upgrade. Overrides count only where their loss is refused. */}}
{{- define "likewise.record" -}}
{{- $overrides := include "likewise.overrides" . | fromYaml }}
{{- $access := pick $overrides "LIKEWISE_TOKENS" "LIKEWISE_TOKENS_FILE" "LIKEWISE_JWKS_FILE" "LIKEWISE_JWKS_URL" "LIKEWISE_PUBLIC" "LIKEWISE_ANONYMOUS" "LIKEWISE_OPEN" }}
{{- $guarded := pick $overrides "LIKEWISE_TLS_KEY_FILE" "LIKEWISE_MIN_COPIES" "LIKEWISE_ZONE" }}
{{- $record := merge $access (include "likewise.settings" . | fromYaml) $guarded }}
{{- with .Values.zoneFrom }}{{ $_ := set $record "LIKEWISE_ZONE" . }}{{ end }}
{{- if include "likewise.nodesBackUp" . }}{{ $_ := set $record "backup" .Values.backup.target }}{{ end }}
{{- if .Values.shards }}{{ $_ := set $record "shards" (include "likewise.shards" .) }}{{ end }}
{{- /* With shards, the names of all lists are together, which is not the value of any variable. */}}
{{- with include "likewise.allVoters" . }}{{ $_ := set $record (ternary "LIKEWISE_VOTERS" "voters" (empty $.Values.shards)) . }}{{ end }}
{{- toYaml $record }}
{{- end }}

{{/*
`spec.replicas` of a StatefulSet; empty to leave it out. With `externalScaling`, Helm repeats the current number, which
conflicts with no other manager. If Helm dropped a field that it owns, Kubernetes would scale down to one pod.
*/}}
{{- define "likewise.replicas" -}}
{{- if not .Values.externalScaling }}
{{- .Values.replicas | default "" }}
{{- else if include "likewise.online" . }}
{{- lookup "apps/v1" "StatefulSet" .Release.Namespace .Set | dig "spec" "replicas" .Values.replicas }}
{{- end }}
{{- end }}

{{/* The protections that a set of variables turns on, as YAML. */}}
{{- define "likewise.protections" -}}
authentication: {{ include "likewise.controlsAccess" . | empty | not }}
TLS: {{ .LIKEWISE_TLS_KEY_FILE | empty | not }}
{{- end }}

{{/* Refuses an upgrade that turns a protection off, which `helm upgrade --set` does by dropping all earlier values. */}}
{{- define "likewise.judgeProtections" -}}
{{- $before := include "likewise.installed" . | fromYaml | include "likewise.protections" | fromYaml }}
{{- $after := include "likewise.record" . | fromYaml | include "likewise.protections" | fromYaml }}
{{- $lost := list }}
{{- range $name, $wasOn := $before }}
{{- if and $wasOn (not (get $after $name)) }}{{ $lost = append $lost $name }}{{ end }}
{{- end }}
{{- if and $lost (not .Values.allowInsecureUpgrade) }}
{{- fail (printf "this upgrade would turn off %s. Helm drops earlier values if it gets --set or --values: add --reset-then-reuse-values to keep them. If the change is intended, add --set allowInsecureUpgrade=true" (join " and " $lost)) }}
{{- end }}
{{- end }}
