{{/*
The port of the monitoring listener; empty if probes and scrapes use the HTTP port.
`helm upgrade --reuse-values` from an older chart has no `monitoring`, so the defaults are repeated here.
*/}}
{{- define "likewise.monitoringPort" -}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $enabled := dig "enabled" "auto" $monitoring | toString }}
{{- $port := dig "port" 8081 $monitoring | int }}
{{- $isTaken := false }}
{{- range .Values.extraContainers }}
{{- range .ports }}
{{- if or (eq (int .containerPort) $port) (eq (toString .name) "monitoring") }}{{ $isTaken = true }}{{ end }}
{{- end }}
{{- end }}
{{- if and (eq $enabled "true") $isTaken }}
{{- fail (printf "monitoring: a port in extraContainers has the number %d or the name monitoring; change that port, or monitoring.port" $port) }}
{{- end }}
{{- /* A sidecar may use the port without declaring it. */}}
{{- if or (eq $enabled "true") (and (eq $enabled "auto") (not .Values.extraContainers) (include "likewise.imageHasMonitoring" .)) }}
{{- $port }}
{{- end }}
{{- end }}

{{/*
Not empty if the tag of the image names release 0.6.0 or later. An older binary ignores LIKEWISE_MONITORING, so its
probes would fail. A digest can be any release, and so can a tag such as `latest` or `2026.1.5`.
*/}}
{{- define "likewise.imageHasMonitoring" -}}
{{- $version := .Values.image.tag | default .Chart.AppVersion | regexFind `^v?(0|[1-9]\d{0,8})(\.(0|[1-9]\d{0,8})){2}` }}
{{- if and $version (not .Values.image.digest) }}
{{- if and (semverCompare ">=0.6.0" $version) (le (semver $version).Major (semver .Chart.AppVersion).Major) }}true{{ end }}
{{- end }}
{{- end }}
