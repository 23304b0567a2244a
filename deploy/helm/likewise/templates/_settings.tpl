{{/*
The settings of `likewise serve` that are the same on all nodes, as environment variables.
*/}}
{{- define "likewise.settings" -}}
{{- $fullname := include "likewise.fullname" . }}
LIKEWISE_HTTP: {{ printf "%s:8080" .Values.bindAddress | quote }}
{{- with include "likewise.monitoringPort" . }}
LIKEWISE_MONITORING: {{ printf "%s:%s" $.Values.bindAddress . | quote }}
{{- end }}
{{- if .Values.redis.enabled }}
LIKEWISE_REDIS: {{ printf "%s:6379" .Values.bindAddress | quote }}
{{- end }}
{{- if .Values.inMemory }}
LIKEWISE_IN_MEMORY: "true"
{{- else }}
LIKEWISE_DATA: /data
{{- end }}
LIKEWISE_CLUSTER_NAME: {{ $fullname | quote }}
LIKEWISE_CLUSTER: {{ printf "%s:9293" .Values.bindAddress | quote }}
LIKEWISE_CLUSTER_KEY_FILE: {{ printf "/etc/likewise/cluster/%s" .Values.cluster.secretKey }}
LIKEWISE_JOIN: {{ $fullname }}-nodes:9293
{{- $derivesCopies := include "likewise.derivesCopies" . }}
{{- $copies := get .Values.settings "min-copies" }}
{{- if not (or $derivesCopies $copies) }}
LIKEWISE_MIN_COPIES: {{ include "likewise.minCopies" . | quote }}
{{- end }}
{{- /* A node that is told to make one copy counts no voters. An override may ask for that too. */}}
{{- $mayHaveOneCopy := or (eq (int $copies) 1) (hasKey (include "likewise.overrides" . | fromYaml) "LIKEWISE_MIN_COPIES") (include "likewise.hasHiddenSettings" .) }}
{{- if and (or (not $derivesCopies) $mayHaveOneCopy) (not (get .Values.settings "expect-nodes")) }}
{{- /* With three, two empty nodes don't take each other for the cluster, and a larger cluster may have nodes down. */}}
LIKEWISE_EXPECT_NODES: {{ min 3 .Values.replicas | max 1 | quote }}
{{- end }}
{{- $first := include "likewise.firstShards" . }}
{{- if ne $first "0" }}
LIKEWISE_SHARDS: {{ $first | quote }}
{{- end }}
{{- with .Values.auth }}
{{- if .tokensSecret }}
LIKEWISE_TOKENS_FILE: {{ printf "/etc/likewise/tokens/%s" .tokensKey }}
{{- end }}
{{- if .jwksSecret }}
LIKEWISE_JWKS_FILE: {{ printf "/etc/likewise/jwks/%s" .jwksKey }}
{{- end }}
{{- end }}
{{- if .Values.tls.secret }}
LIKEWISE_TLS_CERTIFICATE_FILE: /etc/likewise/tls/tls.crt
LIKEWISE_TLS_KEY_FILE: /etc/likewise/tls/tls.key
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- if not (kindIs "invalid" $value) }}
{{ printf "LIKEWISE_%s" ($name | upper | replace "-" "_") }}: {{ include "likewise.setting" $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The variables that the operator sets directly, as YAML. They replace those of the chart. Their values may be secret, so
each variable has only its source, or "false" if `extraEnv` turns the variable off.
*/}}
{{- define "likewise.overrides" -}}
{{- $names := dict }}
{{- range $from := .Values.extraEnvFrom }}
{{- $source := dict }}
{{- with $from.configMapRef }}{{ $source = lookup "v1" "ConfigMap" $.Release.Namespace .name }}{{ end }}
{{- with $from.secretRef }}{{ $source = lookup "v1" "Secret" $.Release.Namespace .name }}{{ end }}
{{- range dig "data" dict $source | keys }}{{ $_ := set $names (print (default "" $from.prefix) .) "extraEnvFrom" }}{{ end }}
{{- end }}
{{- range .Values.extraEnv }}
{{- $isOff := has (toString .value | lower) (list "false" "no" "off" "0") }}
{{- $_ := set $names .name (ternary "false" "extraEnv" $isOff) }}
{{- end }}
{{- toYaml $names }}
{{- end }}

{{/*
The value of the variable `.Name` in a container with the lists `.Env` and `.EnvFrom`. Empty if the variable is unset, or
if Helm can't read its source.
*/}}
{{- define "likewise.variable" -}}
{{- $value := "" }}
{{- range .EnvFrom }}
{{- if hasPrefix (default "" .prefix) $.Name }}
{{- $key := trimPrefix (default "" .prefix) $.Name }}
{{- with .configMapRef }}{{ $value = lookup "v1" "ConfigMap" $.Release.Namespace .name | dig "data" $key $value }}{{ end }}
{{- with .secretRef }}{{ $value = lookup "v1" "Secret" $.Release.Namespace .name | dig "data" $key (b64enc $value) | b64dec }}{{ end }}
{{- end }}
{{- end }}
{{- range .Env }}
{{- if eq .name $.Name }}
{{- $value = default "" .value | toString }}
{{- with (.valueFrom).configMapKeyRef }}{{ $value = lookup "v1" "ConfigMap" $.Release.Namespace .name | dig "data" (toString .key) "" }}{{ end }}
{{- with (.valueFrom).secretKeyRef }}{{ $value = lookup "v1" "Secret" $.Release.Namespace .name | dig "data" (toString .key) "" | b64dec }}{{ end }}
{{- end }}
{{- end }}
{{- trim $value }}
{{- end }}

{{/* A value as text. Numbers are floats in Helm, and large ones would be written as 1e+06. */}}
{{- define "likewise.setting" -}}
{{- if kindIs "slice" . }}{{ join "," . }}
{{- else if and (kindIs "float64" .) (eq (floor .) .) }}{{ int64 . }}
{{- else }}{{ . }}
{{- end }}
{{- end }}
