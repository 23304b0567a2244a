{{/* The port of the monitoring listener; empty if probes use the HTTP port. */}}
{{- define "likewise.monitoringPort" -}}
{{- $enabled := toString .Values.monitoring.enabled }}
{{- $port := int .Values.monitoring.port }}
{{- $isTaken := false }}
{{- range .Values.extraContainers }}
{{- range .ports }}
{{- if or (eq (int .containerPort) $port) (eq (toString .name) "monitoring") }}{{ $isTaken = true }}{{ end }}
{{- end }}
{{- end }}
{{- /* At the HTTP port, Prometheus would need a token. */}}
{{- if and .Values.serviceMonitor.enabled (eq $enabled "false") }}
{{- fail "monitoring.enabled: serviceMonitor scrapes the monitoring port, because /metrics needs a token at the HTTP port; set monitoring.enabled=true" }}
{{- end }}
{{- $isRequired := or (eq $enabled "true") .Values.serviceMonitor.enabled }}
{{- if and $isRequired $isTaken }}
{{- fail (printf "monitoring: a port in extraContainers has the number %d or the name monitoring; change that port, or monitoring.port" $port) }}
{{- end }}
{{- /* A sidecar may use the port without declaring it. */}}
{{- if or $isRequired (and (eq $enabled "auto") (not .Values.extraContainers)) }}
{{- $port }}
{{- end }}
{{- end }}
