{{/* The value `backup`: what the nodes need for a backup of their own, and what they share with the pod in backup.yaml. */}}

{{/* Not empty if the nodes write the backup. */}}
{{- define "likewise.nodesBackUp" -}}
{{- if .Values.backup.byNodes }}true{{ end }}
{{- end }}

{{/* Not empty if a separate pod writes the backup. */}}
{{- define "likewise.podBacksUp" -}}
{{- if and .Values.backup.target (not (include "likewise.nodesBackUp" .)) }}true{{ end }}
{{- end }}

{{/* The variables for S3, as YAML. */}}
{{- define "likewise.s3Variables" -}}
{{- $variables := merge (dict) .Values.backup.env }}
{{- if .Values.backup.caSecret }}
{{- $variables = merge $variables (dict "AWS_CA_BUNDLE" "/etc/likewise/s3/ca.crt") }}
{{- end }}
{{- toYaml $variables }}
{{- end }}

{{/* The port of the S3 server. */}}
{{- define "likewise.s3Port" -}}
{{- $env := .Values.backup.env }}
{{- $url := get $env "AWS_ENDPOINT_URL_S3" | default (get $env "AWS_ENDPOINT_URL") | default "https://s3" | urlParse }}
{{- $port := regexFind "[0-9]+$" (regexFind ":[0-9]+$" $url.host) }}
{{- $port | default (ternary "443" "80" (eq $url.scheme "https")) }}
{{- end }}

{{/*
The variables of a node for its backup, as YAML, and escaped for Kubernetes. They must follow LIKEWISE_NAME in the pod.
In a claim, each pod sees only a folder of its own at the target. Kubernetes creates that folder, which a node never does.
*/}}
{{- define "likewise.backupVariables" -}}
{{- $variables := dict }}
{{- if include "likewise.nodesBackUp" . }}
{{- range $name, $value := include "likewise.s3Variables" . | fromYaml }}
{{- $_ := set $variables $name (replace "$" "$$" $value) }}
{{- end }}
{{- $target := .Values.backup.target | trimSuffix "/" | replace "$" "$$" }}
{{- if not .Values.backup.claim }}
{{- $target = printf "%s/$(LIKEWISE_NAME)" $target }}
{{- end }}
{{- $_ := set $variables "LIKEWISE_BACKUP" $target }}
{{- $_ := set $variables "LIKEWISE_BACKUP_KEEP" .Values.backup.keep }}
{{- end }}
{{- toYaml $variables }}
{{- end }}

{{/* Refuses a backup that can't work. */}}
{{- define "likewise.judgeBackup" -}}
{{- with .Values.backup }}
{{- if and .target (eq (hasPrefix "s3://" .target) (not (empty .claim))) }}
{{- fail "backup.target: use s3://bucket/prefix without backup.claim, or a folder in /backup with it" }}
{{- end }}
{{- if .byNodes }}
{{- if not .target }}
{{- fail "backup.byNodes: set backup.target too, such as s3://bucket/prefix" }}
{{- end }}
{{- if $.Values.shards }}
{{- fail "backup.byNodes: it can't be combined with shards. First upgrade with --wait --set backup.byNodes=false and a new backup.target, so that a separate pod makes the backup. Then add the shards" }}
{{- end }}
{{- if .serviceAccountAnnotations }}
{{- fail "backup.serviceAccountAnnotations: with backup.byNodes, the nodes need the role; move the annotations to serviceAccount.annotations" }}
{{- end }}
{{- $grace := int $.Values.terminationGracePeriodSeconds }}
{{- if lt $grace 60 }}
{{- fail (printf "terminationGracePeriodSeconds: in %d seconds, a stopping node may not store its last changes in the backup; use at least 60" $grace) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
