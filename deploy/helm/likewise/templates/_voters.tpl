{{/* Voters. Each shard has a list of its own, which names pods of its StatefulSet. */}}

{{/* Not empty if `voters: auto` names voters. A voter needs a disk that it syncs. */}}
{{- define "likewise.hasAutomaticVoters" -}}
{{- if and (not .Values.inMemory) (eq (get .Values.settings "durability" | default "always") "always") }}true{{ end }}
{{- end }}

{{/* The names in the list `.Names` that are pods of the StatefulSet `.Set`, with commas. */}}
{{- define "likewise.podsOfSet" -}}
{{- $pods := list }}
{{- range .Names }}
{{- if regexMatch (printf "^%s-[0-9]+$" (regexQuoteMeta $.Set)) . }}{{ $pods = append $pods . }}{{ end }}
{{- end }}
{{- join "," $pods }}
{{- end }}

{{/* The voters of the StatefulSet `.Set`, with commas; empty if it has none. */}}
{{- define "likewise.voters" -}}
{{- $listed := "" }}
{{- if kindIs "slice" .Values.voters }}
{{- $listed = include "likewise.podsOfSet" (dict "Set" .Set "Names" .Values.voters) }}
{{- end }}
{{- if $listed }}
{{- $listed }}
{{- else if and (ne (toString .Values.voters) "none") (include "likewise.hasAutomaticVoters" .) }}
{{- .Set }}-0{{ if ge (int .Values.replicas) 3 }},{{ .Set }}-1,{{ .Set }}-2{{ end }}
{{- end }}
{{- end }}

{{/* The voters of all shards, with commas; empty if there are none. */}}
{{- define "likewise.allVoters" -}}
{{- $lists := list }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- $lists = append $lists (include "likewise.voters" (dict "Set" .Set "Values" $.Values)) }}
{{- end }}
{{- compact $lists | join "," }}
{{- end }}

{{/* The voters that the StatefulSet `.Set` has in the installed release; empty in offline rendering. */}}
{{- define "likewise.installedVoters" -}}
{{- $installed := include "likewise.installed" . | fromYaml }}
{{- $names := or $installed.voters $installed.LIKEWISE_VOTERS "" | splitList "," }}
{{- include "likewise.podsOfSet" (dict "Set" .Set "Names" $names) }}
{{- end }}

{{/*
The selector of the pods that the scheduler must keep apart. These are the voters, because further pods don't make up for
two voters on one machine. Where the voters alone can't make the copies, they are all pods of the shard.
*/}}
{{- define "likewise.spreadSelector" -}}
{{- $indexes := list }}
{{- range include "likewise.voters" . | splitList "," | compact }}
{{- $indexes = append $indexes (splitList "-" . | last) }}
{{- end -}}
matchLabels: {{- include "likewise.selector" . | nindent 2 }}
{{- if ge (len $indexes) (include "likewise.minCopies" . | max 2) }}
matchExpressions:
  - key: apps.kubernetes.io/pod-index
    operator: In
    values: {{ toJson $indexes }}
{{- end }}
{{- end }}

{{/* Refuses a list with a name that no pod has, and unsafe changes of the installed lists. */}}
{{- define "likewise.judgeVoters" -}}
{{- $sets := include "likewise.sets" . | fromYamlArray }}
{{- if kindIs "slice" .Values.voters }}
{{- $pods := list }}
{{- range $set := $sets }}
{{- range until (int $.Values.replicas) }}{{ $pods = append $pods (printf "%s-%d" $set.Set .) }}{{ end }}
{{- if gt (include "likewise.voters" (merge $set $) | splitList "," | len) 15 }}
{{- fail (printf "voters: the list has too many pods of %s; name at most 15" $set.Set) }}
{{- end }}
{{- end }}
{{- range .Values.voters }}
{{- if not (has . $pods) }}
{{- fail (printf "voters: there is no node %q; the %d nodes are %s" . (len $pods) (join ", " $pods)) }}
{{- end }}
{{- end }}
{{- end }}
{{- include "likewise.judgeChangeOfVoters" . }}
{{- end }}

{{/*
Not empty if the StatefulSet `.Set` returns to the voters of its last complete rollout, while one of the voters in
`.Dropped` has no pod or a pending one. That voter has probably never run. Only the nodes know whether a majority has
formed all the same, and they then refuse the old list.
*/}}
{{- define "likewise.undoesPendingGrowth" -}}
{{- $namespace := .Release.Namespace }}
{{- $completeVoters := "" }}
{{- with lookup "apps/v1" "StatefulSet" $namespace .Set | dig "status" "currentRevision" "" }}
{{- range lookup "apps/v1" "ControllerRevision" $namespace . | dig "data" "spec" "template" "spec" "containers" list }}
{{- if eq .name "likewise" }}
{{- $completeVoters = include "likewise.variable" (dict "Name" "LIKEWISE_VOTERS" "Env" .env "Release" $.Release) }}
{{- end }}
{{- end }}
{{- end }}
{{- if eq $completeVoters (include "likewise.voters" .) }}
{{- range .Dropped }}
{{- $phase := lookup "v1" "Pod" $namespace . | dig "status" "phase" "Pending" }}
{{- if eq $phase "Pending" }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Refuses two changes of the installed lists. Without access to the cluster, as in offline rendering, nothing is refused.
- A list must not lose a majority, because writes that this majority has confirmed might exist on no other node. The nodes
  refuse such a list too, but only after Kubernetes has removed pods. The way back from a pending growth is not refused.
- `auto` must not shorten a list of more than three, because writes pause during the change.
*/}}
{{- define "likewise.judgeChangeOfVoters" -}}
{{- $before := list }}
{{- $nextStep := list }}
{{- $dropsMajority := "" }}
{{- $isShortened := false }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- $set := merge . $ }}
{{- $old := include "likewise.installedVoters" $set | splitList "," | compact }}
{{- $new := include "likewise.voters" $set | splitList "," | compact }}
{{- if and $old $new }}
{{- $majority := add1 (div (len $old) 2) | int }}
{{- $dropped := list }}
{{- range $old }}{{ if not (has . $new) }}{{ $dropped = append $dropped . }}{{ end }}{{ end }}
{{- $before = concat $before $old }}
{{- $losesMajority := ge (len $dropped) $majority }}
{{- if and $losesMajority (not (include "likewise.undoesPendingGrowth" (merge (dict "Dropped" $dropped) $set))) }}
{{- $dropsMajority = printf "changing %s to %s" (join "," $old) (join "," $new) }}
{{- /* The next step keeps the voters that stay, and drops only a minority. */}}
{{- $step := $old }}
{{- range slice (reverse $dropped) 0 (sub $majority 1) }}{{ $step = without $step . }}{{ end }}
{{- /* A sole voter can't be dropped at all, so its successors must join it first. */}}
{{- $nextStep = concat $nextStep (ternary (concat $old $new) $step (eq (len $old) 1)) }}
{{- else }}
{{- $nextStep = concat $nextStep $old }}
{{- $isShortened = or $isShortened (and (gt (len $old) 3) (eq (toString $.Values.voters) "auto")) }}
{{- end }}
{{- end }}
{{- end }}
{{- if $dropsMajority }}
{{- fail (printf "voters: %s removes a majority of the voters at once, and could lose likes that they have confirmed. Keep the number of nodes and remove fewer voters first, with --set 'voters={%s}'; continue when `likewise members` shows all of them as active" $dropsMajority (join "," $nextStep)) }}
{{- end }}
{{- if $isShortened }}
{{- fail (printf "voters: this release has more voters than the three that auto names. Keep them with --set 'voters={%s}'. To go to three, name the first three in an upgrade of its own, during which some writes fail" (join "," $before)) }}
{{- end }}
{{- end }}

{{/*
Refuses an upgrade whose pods would wait for voters while the installed pods have no list. A pod without a list does not
count as a voter, so the first new pods would refuse writes. Only nodes of 0.10.0 count it by its name.
*/}}
{{- define "likewise.judgeFirstVoters" -}}
{{- $hasVoters := or (include "likewise.allVoters" .) (hasKey (include "likewise.overrides" . | fromYaml) "LIKEWISE_VOTERS") }}
{{- $countsByName := hasPrefix "0.10." (include "likewise.imageVersion" . | trimPrefix "v") }}
{{- if and $hasVoters (ne (include "likewise.givenCopies" .) "1") (gt (int .Values.replicas) 1) (not $countsByName) }}
{{- range include "likewise.sets" . | fromYamlArray }}
{{- $old := include "likewise.installedContainer" (merge . $) | fromYaml }}
{{- $container := dict "Env" $old.env "EnvFrom" $old.envFrom "Release" $.Release }}
{{- $copies := include "likewise.variable" (set $container "Name" "LIKEWISE_MIN_COPIES") | int }}
{{- if include "likewise.variable" (set $container "Name" "LIKEWISE_VOTERS") }}
{{- else if eq $copies 1 }}
{{- fail (printf "voters: the pods of %s have one copy and no voters, so they would refuse writes during this upgrade. First add the voters with --set settings.min-copies=1. When that rollout has ended, upgrade again with --set settings.min-copies=null" .Set) }}
{{- else if and (gt $copies 1) (ne $old.image (include "likewise.image" $)) }}
{{- fail (printf "voters: the pods of %s have min-copies %d and no voters, so they would refuse writes during this upgrade. First add the voters with the installed image, %s, as with --set image.tag=0.10.0. When that rollout has ended, upgrade again with the new image" .Set $copies $old.image) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Refuses incompatible settings. The node would refuse them too, but only after a pod has been replaced.
*/}}
{{- define "likewise.judgeSettings" -}}
{{- $settings := .Values.settings }}
{{- $voters := include "likewise.allVoters" . }}
{{- $durability := default "always" (get $settings "durability") }}
{{- if and $voters (ne $durability "always") (not .Values.inMemory) }}
{{- fail (printf "settings.durability: with %s a voter could lose what it has confirmed; use always, or voters: auto, which then names none" $durability) }}
{{- end }}
{{- $consistency := default "local" (get $settings "consistency") }}
{{- if and .Values.shards (ne $consistency "local") }}
{{- fail (printf "settings.consistency: %s can't be combined with shards; use local" $consistency) }}
{{- end }}
{{- if and (not $voters) (ne $consistency "local") }}
{{- fail (printf "settings.consistency: %s needs voters; set them, or use local" $consistency) }}
{{- end }}
{{- if and .Values.redis.enabled (ne $consistency "local") }}
{{- fail (printf "redis.enabled: Redis clients only get local consistency, but settings.consistency is %s; unset one of them" $consistency) }}
{{- end }}
{{- $expected := int (get $settings "expect-nodes") }}
{{- if gt $expected (int .Values.replicas) }}
{{- fail (printf "settings.expect-nodes: new nodes would wait for %d nodes, but replicas is %d; expect fewer" $expected (int .Values.replicas)) }}
{{- end }}
{{- if and (hasKey $settings "rate-limit-burst") (not (hasKey $settings "rate-limit")) }}
{{- fail "settings.rate-limit-burst: set rate-limit too" }}
{{- end }}
{{- if and (hasKey $settings "jwks-ca-file") (not (hasKey $settings "jwks-url")) }}
{{- fail "settings.jwks-ca-file: set jwks-url too" }}
{{- end }}
{{- if and (hasKey $settings "anonymous-secret-file") (not (get $settings "anonymous")) }}
{{- fail "settings.anonymous-secret-file: set anonymous too" }}
{{- end }}
{{- range list "jwt-issuer" "jwt-audience" "jwt-audience-claim" "jwt-user-claim" "jwt-posts" }}
{{- if and (get $settings .) (not (or $.Values.auth.jwksSecret (hasKey $settings "jwks-url"))) }}
{{- fail (printf "settings.%s: set auth.jwksSecret or settings.jwks-url too, the keys of the JWT issuer" .) }}
{{- end }}
{{- end }}
{{- end }}
