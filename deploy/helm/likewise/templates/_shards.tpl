{{/*
Shards. A release without the value `shards` is the one shard `0`. What each shard has of its own is rendered once for
each element of `likewise.sets`.
*/}}

{{/* The names of the shards. They are sorted, because the order has no meaning. */}}
{{- define "likewise.shards" -}}
{{- default (list 0) .Values.shards | toStrings | uniq | sortAlpha | join "," }}
{{- end }}

{{/* The shards of the installed release; empty if there is none, and in offline rendering. */}}
{{- define "likewise.installedShards" -}}
{{- with include "likewise.installed" . | fromYaml }}{{ or .shards .LIKEWISE_SHARDS "0" }}{{ end }}
{{- end }}

{{/* The shards with which the cluster began. They never change, because the data of the nodes fits no other list. */}}
{{- define "likewise.firstShards" -}}
{{- $installed := include "likewise.installed" . | fromYaml }}
{{- $shards := include "likewise.shards" . }}
{{- if $installed }}
{{- default "0" $installed.LIKEWISE_SHARDS }}
{{- else if .Values.firstShards }}
{{- .Values.firstShards | toStrings | uniq | sortAlpha | join "," }}
{{- else if and (has "0" (splitList "," $shards)) (include "likewise.hasVolume" (merge (dict "Set" (include "likewise.fullname" .)) .)) }}
{{- "0" }}
{{- else }}
{{- $shards }}
{{- end }}
{{- end }}

{{/* Not empty if an earlier release has left a volume for the first pod of `.Set`. */}}
{{- define "likewise.hasVolume" -}}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" .Set) }}true{{ end }}
{{- end }}

{{/*
The StatefulSets, as a list in YAML. `IsOriginal` marks that of a release that began without shards. It keeps its name
and its selector, which Kubernetes can't change.
*/}}
{{- define "likewise.sets" -}}
{{- $fullname := include "likewise.fullname" . }}
{{- $first := include "likewise.firstShards" . }}
{{- range include "likewise.shards" . | splitList "," }}
{{- $isOriginal := and (eq . "0") (eq $first "0") }}
- {{ dict "Shard" . "Set" (ternary $fullname (printf "%s-%s" $fullname .) $isOriginal) "IsOriginal" $isOriginal | toJson }}
{{- end }}
{{- end }}

{{/* Refuses shards that can't run. */}}
{{- define "likewise.judgeShards" -}}
{{- $sets := include "likewise.sets" . | fromYamlArray }}
{{- range $sets }}
{{- /* Kubernetes appends a hash of 11 characters, and the limit is 63. */}}
{{- if gt (len .Set) 52 }}
{{- fail (printf "shards: the name %s of a StatefulSet would have %d characters; use a shorter name for the shard, or set fullnameOverride, so that it has at most 52" .Set (len .Set)) }}
{{- end }}
{{- end }}
{{- $nodes := mul (len $sets) .Values.replicas }}
{{- if gt $nodes 257 }}
{{- fail (printf "shards: %d replicas for each shard make %d nodes, and at most 257 are possible; use fewer shards or replicas" (int .Values.replicas) $nodes) }}
{{- end }}
{{- include (ternary "likewise.judgeFirstShards" "likewise.judgeChangeOfShards" (empty (include "likewise.installedShards" .))) . }}
{{- end }}

{{/* Refuses a first list that can't be right, where no installed release tells the list. */}}
{{- define "likewise.judgeFirstShards" -}}
{{- $shards := include "likewise.shards" . | splitList "," }}
{{- $first := include "likewise.firstShards" . }}
{{- if and (not (contains "," $first)) (ne $first "0") }}
{{- fail (printf "shards: a cluster can't begin with the one shard %s; name at least two, or none. For a cluster that has shrunk, set firstShards to the list with which it began" $first) }}
{{- end }}
{{- if and (ne $first "0") (not .Values.shards) }}
{{- fail "firstShards: set shards too, the shards that the release has now" }}
{{- end }}
{{- if include "likewise.online" . }}
{{- $hasVolume := include "likewise.hasVolume" (merge (include "likewise.sets" . | fromYamlArray | first) .) }}
{{- range splitList "," $first }}
{{- if not (or $hasVolume (has . $shards)) }}
{{- fail (printf "firstShards: a new cluster would have no nodes for shard %s; unset firstShards, which is for a cluster that has data" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Refuses a change of the installed release that can't work, whatever its nodes hold. shard-jobs.yaml asks the nodes. */}}
{{- define "likewise.judgeChangeOfShards" -}}
{{- $installed := include "likewise.installed" . | fromYaml }}
{{- $before := include "likewise.installedShards" . }}
{{- $after := include "likewise.shards" . }}
{{- $first := include "likewise.firstShards" . }}
{{- with .Values.firstShards }}
{{- if ne (toStrings . | uniq | sortAlpha | join ",") $first }}
{{- fail (printf "firstShards: this release began with [%s], and that list never changes; unset firstShards, and change only shards" $first) }}
{{- end }}
{{- end }}
{{- if and (or $installed.shards $installed.LIKEWISE_SHARDS) (not .Values.shards) }}
{{- fail (printf "shards: this release has the shards [%s], so the list can't be empty; for shard 0 alone, write [0]. Helm drops earlier values if it gets --set or --values: add --reset-then-reuse-values to keep them" $before) }}
{{- end }}
{{- $kept := list }}
{{- range splitList "," $before }}{{ if has . (splitList "," $after) }}{{ $kept = append $kept . }}{{ end }}{{ end }}
{{- if not $kept }}
{{- fail (printf "shards: all likes are in [%s], which this upgrade would remove%s. Add the new shards first, with --set 'shards={%s,%s}'. To remove a shard afterwards, run `likewise shard close NAME --wait`, and then take it out of the list" $before (ternary "; a release without shards is the one shard 0" "" (eq $before "0")) $before $after) }}
{{- end }}
{{- end }}
