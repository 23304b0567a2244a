{{/* Copies and zones: `settings.min-copies` and `zoneFrom`. */}}

{{- define "likewise.minCopies" -}}
{{- get .Values.settings "min-copies" | default 1 | int }}
{{- end }}

{{/*
Where a pod reads its zone, as YAML; empty if it has none. `fieldPath` is the field of the pod, and `topologyKey` is the
label of machines that has the same meaning to the scheduler.
*/}}
{{- define "likewise.zone" -}}
{{- $from := default "none" .Values.zoneFrom }}
{{- if eq $from "topology" }}
fieldPath: metadata.labels['topology.kubernetes.io/zone']
topologyKey: topology.kubernetes.io/zone
{{- else if eq $from "machine" }}
fieldPath: spec.nodeName
topologyKey: kubernetes.io/hostname
{{- end }}
{{- end }}

{{/* Refuses values with which the nodes could never make the copies, or would not learn their zones. */}}
{{- define "likewise.judgeCopies" -}}
{{- $copies := include "likewise.minCopies" . | int }}
{{- if gt $copies (int .Values.replicas) }}
{{- fail (printf "settings.min-copies: each write would need %d nodes of its shard, but replicas is %d; raise replicas, or ask for fewer copies, as with --set settings.min-copies=1" $copies (int .Values.replicas)) }}
{{- end }}
{{- if and (gt $copies 1) .Values.inMemory }}
{{- fail (printf "settings.min-copies: %d copies need disks, but inMemory is set; unset one of them" $copies) }}
{{- end }}
{{- $durability := default "always" (get .Values.settings "durability") }}
{{- if and (gt $copies 1) (ne $durability "always") }}
{{- fail (printf "settings.min-copies: a node with the durability %s does not count as a copy; set settings.durability to always, or min-copies to 1" $durability) }}
{{- end }}
{{- $version := .Capabilities.KubeVersion.Version }}
{{- if and (eq (toString .Values.zoneFrom) "topology") (semverCompare "<1.35.0-0" $version) }}
{{- fail (printf "zoneFrom: topology needs Kubernetes 1.35, which tells pods their zone, but this is %s; use machine. If you render without access to the cluster, pass its version in --kube-version" $version) }}
{{- end }}
{{- end }}

{{/* Refuses an upgrade that turns copies or zones off only because Helm has dropped the earlier values. */}}
{{- define "likewise.judgeDroppedCopies" -}}
{{- $before := include "likewise.installed" . | fromYaml }}
{{- $after := include "likewise.record" . | fromYaml }}
{{- range list (list "LIKEWISE_MIN_COPIES" "settings.min-copies" "1") (list "LIKEWISE_ZONE" "zoneFrom" "none") }}
{{- $variable := index . 0 }}
{{- $value := index . 1 }}
{{- $off := index . 2 }}
{{- if and (ne (get $before $variable | default $off) $off) (not (hasKey $after $variable)) }}
{{- fail (printf "%s: this upgrade would unset it, and acknowledged likes would be less safe. Helm drops earlier values if it gets --set or --values: add --reset-then-reuse-values to keep them. If the change is intended, add --set %s=%s" $value $value $off) }}
{{- end }}
{{- end }}
{{- end }}
