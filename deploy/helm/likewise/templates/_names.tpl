{{/* Names and labels. */}}

{{- define "likewise.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 45 | trimSuffix "-" }}
{{- end }}

{{/* At most 45 characters, because Kubernetes appends a number and a hash of 11 characters, and the limit is 63. */}}
{{- define "likewise.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 45 | trimSuffix "-" }}
{{- else if contains $name .Release.Name }}
{{- .Release.Name | trunc 45 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name $name | trunc 45 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "likewise.selector" -}}
app.kubernetes.io/name: {{ include "likewise.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- with .Shard }}
likewise/shard: {{ . | quote }}
{{- end }}
{{- end }}

{{- define "likewise.labels" -}}
{{ include "likewise.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "likewise.serviceAccount" -}}
{{- default (ternary (include "likewise.fullname" .) "default" .Values.serviceAccount.create) .Values.serviceAccount.name }}
{{- end }}

{{- define "likewise.clusterSecret" -}}
{{- default (printf "%s-cluster" (include "likewise.fullname" .)) .Values.cluster.existingSecret }}
{{- end }}

{{- define "likewise.image" -}}
{{- if .Values.image.digest }}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest }}
{{- else }}
{{- printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) }}
{{- end }}
{{- end }}

{{/* The release that the tag of the image names. Empty for a digest, and for a tag such as `latest` or `2026.1.5`. */}}
{{- define "likewise.imageVersion" -}}
{{- $version := .Values.image.tag | default .Chart.AppVersion | regexFind `^v?(0|[1-9]\d{0,8})(\.(0|[1-9]\d{0,8})){2}` }}
{{- if and $version (not .Values.image.digest) }}
{{- if le (semver $version).Major (semver .Chart.AppVersion).Major }}{{ $version }}{{ end }}
{{- end }}
{{- end }}

{{/* Refuses an image that is known to be older than the previous release. Its nodes could ignore their tokens or their voters. */}}
{{- define "likewise.judgeImage" -}}
{{- $version := include "likewise.imageVersion" . }}
{{- if and $version (semverCompare "<0.10.0" $version) }}
{{- fail (printf "image.tag: this chart needs release 0.10.0 or later, but the tag names %s; upgrade the chart and the image to each release in turn. If the tag is a number of your own, set image.digest" $version) }}
{{- end }}
{{- end }}

{{/* Service meshes and monitors recognize the protocol by the name of the port. */}}
{{- define "likewise.portName" -}}
{{- ternary "https" "http" (not (empty .Values.tls.secret)) }}
{{- end }}

{{/* Clients connect to <pod>.<domain>. With TLS they accept a wildcard only if at least two labels follow it. */}}
{{- define "likewise.domain" -}}
{{- .Values.tests.domain | default (printf "%s-nodes.%s.svc" (include "likewise.fullname" .) .Release.Namespace) }}
{{- end }}

{{/* For the pods of `helm test` and of Jobs. They differ from those of nodes, so that no Service selects them. */}}
{{- define "likewise.testLabels" -}}
app.kubernetes.io/name: {{ include "likewise.name" . }}-test
app.kubernetes.io/instance: {{ .Release.Name }}
{{- with .Shard }}
likewise/shard: {{ . | quote }}
{{- end }}
{{- end }}

{{/* For the pod of `backup`, which no Service of the nodes may select either. */}}
{{- define "likewise.backupSelector" -}}
app.kubernetes.io/name: {{ include "likewise.name" . }}-backup
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: backup
{{- end }}
