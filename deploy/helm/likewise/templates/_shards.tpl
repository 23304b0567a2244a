{{/*
Shards. What each shard has of its own is rendered once for each, with the name of the shard in `.Shard`. Without shards
it is rendered once, with an empty name.
*/}}

{{/* The name of a StatefulSet, and of the objects that belong to it. */}}
{{- define "likewise.set" -}}
{{- include "likewise.fullname" . }}{{ with .Shard }}-{{ . }}{{ end }}
{{- end }}

{{/* The list for all nodes. It is sorted, because the order has no meaning, so that another one restarts no nodes. */}}
{{- define "likewise.shards" -}}
{{- with .Values.shards }}{{ join "," (sortAlpha .) }}{{ end }}
{{- end }}

{{/*
Refuses shards that can't run, and a list that differs from that of the installed release, because the data of
its nodes only fits that one. The current list comes from the cluster. Without access to it, as in offline rendering, any
list is accepted.
*/}}
{{- define "likewise.judgeShards" -}}
{{- $fullname := include "likewise.fullname" . }}
{{- range .Values.shards }}
{{- $set := printf "%s-%s" $fullname . }}
{{- /* Kubernetes appends a hash of 11 characters, and the limit is 63. */}}
{{- if gt (len $set) 52 }}
{{- fail (printf "shards: the name %s of a StatefulSet would have %d characters; use a shorter name for the shard, or set fullnameOverride, so that it has at most 52" $set (len $set)) }}
{{- end }}
{{- end }}
{{- $nodes := mul (len (default list .Values.shards)) .Values.replicas }}
{{- if gt $nodes 257 }}
{{- fail (printf "shards: %d replicas for each shard make %d nodes, and at most 257 are possible; use fewer shards or replicas" (int .Values.replicas) $nodes) }}
{{- end }}
{{- with include "likewise.installed" . | fromYaml }}
{{- $before := get . "LIKEWISE_SHARDS" }}
{{- $after := include "likewise.shards" $ }}
{{- if ne $before $after }}
{{- fail (printf "shards: this release can't change from %s to %s, because the data of its nodes only fits the current list. Install another release with the new list, and restore a backup of this one into it; see docs/scaling.md" (default "no shards" $before) (default "no shards" $after)) }}
{{- end }}
{{- end }}
{{- end }}
