{{/* Copies and zones: `settings.min-copies` and `zoneFrom`. */}}

{{/* The copies of each write. By default they are two, unless the nodes are in memory or no shard has several voters. */}}
{{- define "likewise.minCopies" -}}
{{- $voters := include "likewise.allVoters" . | splitList "," | compact }}
{{- $hasSeveralVoters := gt (len $voters) (include "likewise.shards" . | splitList "," | len) }}
{{- $default := ternary 2 1 (and $hasSeveralVoters (not .Values.inMemory)) }}
{{- get .Values.settings "min-copies" | default $default | int }}
{{- end }}

{{/* The `min-copies` that the nodes are given, by the chart or by an override. Empty if they derive it, or if it is unknown. */}}
{{- define "likewise.givenCopies" -}}
{{- if hasKey (include "likewise.overrides" . | fromYaml) "LIKEWISE_MIN_COPIES" }}
{{- include "likewise.variable" (dict "Name" "LIKEWISE_MIN_COPIES" "Env" .Values.extraEnv "EnvFrom" .Values.extraEnvFrom "Release" .Release) }}
{{- else }}
{{- get (include "likewise.settings" . | fromYaml) "LIKEWISE_MIN_COPIES" }}
{{- end }}
{{- end }}

{{/* Not empty if the nodes can derive the copies from their voters. Other nodes need `min-copies` and `expect-nodes`. */}}
{{- define "likewise.derivesCopies" -}}
{{- if and (include "likewise.allVoters" .) (not .Values.inMemory) }}true{{ end }}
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
{{- $overrides := include "likewise.overrides" . | fromYaml }}
{{- $given := include "likewise.givenCopies" . | int }}
{{- if and (gt $given 1) (not (include "likewise.allVoters" .)) (not (hasKey $overrides "LIKEWISE_VOTERS")) }}
{{- $setting := ternary (printf "LIKEWISE_MIN_COPIES in %s" (get $overrides "LIKEWISE_MIN_COPIES")) "settings.min-copies" (hasKey $overrides "LIKEWISE_MIN_COPIES") }}
{{- fail (printf "%s: %d copies need voters, but there are none; add --set voters=auto, or ask for one copy. If the nodes already run with these values, add the voters in an upgrade that keeps their image, as with --set voters=auto,image.tag=0.10.0, and change the image afterwards" $setting $given) }}
{{- end }}
{{- $version := .Capabilities.KubeVersion.Version }}
{{- if and (eq (toString .Values.zoneFrom) "topology") (semverCompare "<1.35.0-0" $version) }}
{{- fail (printf "zoneFrom: topology needs Kubernetes 1.35, which tells pods their zone, but this is %s; use machine. If you render without access to the cluster, pass its version in --kube-version" $version) }}
{{- end }}
{{- end }}

{{/* Refuses an upgrade that lowers the copies or turns zones off only because the earlier values are missing. */}}
{{- define "likewise.judgeDroppedCopies" -}}
{{- $before := include "likewise.installed" . | fromYaml }}
{{- $overrides := include "likewise.overrides" . | fromYaml }}
{{- $harm := "this upgrade would unset it, and acknowledged likes would be less safe. Helm drops earlier values if it gets --set or --values: add --reset-then-reuse-values to keep them" }}
{{- $copies := include "likewise.minCopies" . | int }}
{{- $copiesBefore := get $before "LIKEWISE_MIN_COPIES" }}
{{- $isChosen := or (get .Values.settings "min-copies") (hasKey $overrides "LIKEWISE_MIN_COPIES") }}
{{- /* For an override, the record has the source instead of the number. */}}
{{- $isLowered := or (gt (int $copiesBefore) $copies) (hasPrefix "extraEnv" $copiesBefore) }}
{{- if and $isLowered (not $isChosen) }}
{{- fail (printf "settings.min-copies: %s. If the change is intended, add --set settings.min-copies=%d" $harm $copies) }}
{{- end }}
{{- $hadZones := ne (get $before "LIKEWISE_ZONE" | default "none") "none" }}
{{- if and $hadZones (not .Values.zoneFrom) (not (hasKey $overrides "LIKEWISE_ZONE")) }}
{{- fail (printf "zoneFrom: %s. If the change is intended, add --set zoneFrom=none" $harm) }}
{{- end }}
{{- end }}
