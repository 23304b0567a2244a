{{/*
The affinity of the pods of a shard, as YAML: that of the values, and a preference for different zones.

The preference is not a topology spread constraint. If a machine lacks the label of one `ScheduleAnyway` constraint, the
scheduler ignores all such constraints for that machine. So without zone labels, voters could share a machine.
With `zoneFrom`, one of the two constraints is `DoNotSchedule`, and the problem does not arise.
*/}}
{{- define "likewise.affinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- $zone := include "likewise.zone" . | fromYaml }}
{{- if not (or $zone .Values.topologySpreadConstraints) }}
{{- $antiAffinity := $affinity.podAntiAffinity | default dict }}
{{- $terms := $antiAffinity.preferredDuringSchedulingIgnoredDuringExecution | default list }}
{{- $voters := include "likewise.spreadSelector" . | fromYaml }}
{{- /* Further pods repel voters too. So all pods are spread, or a zone with many further pods would get no voter. */}}
{{- $allPods := pick $voters "matchLabels" }}
{{- range list $voters $allPods | uniq }}
{{- $term := dict "topologyKey" "topology.kubernetes.io/zone" "labelSelector" . }}
{{- $terms = append $terms (dict "weight" 100 "podAffinityTerm" $term) }}
{{- end }}
{{- $_ := set $antiAffinity "preferredDuringSchedulingIgnoredDuringExecution" $terms }}
{{- $_ := set $affinity "podAntiAffinity" $antiAffinity }}
{{- end }}
{{- toYaml $affinity }}
{{- end }}
