{{/*
The voters, from the value `voters`; empty if there are none.
*/}}
{{- define "likewise.voters" -}}
{{- $fullname := include "likewise.fullname" . }}
{{- $replicas := int .Values.replicas }}
{{- if .Values.shards }}
{{- if kindIs "slice" .Values.voters }}
{{- fail "voters: they can't be combined with shards, because each shard would need voters of its own; use auto, which means none here, or unset shards" }}
{{- end }}
{{- else if kindIs "slice" .Values.voters }}
{{- $pods := list }}
{{- range until $replicas }}{{ $pods = append $pods (printf "%s-%d" $fullname .) }}{{ end }}
{{- range .Values.voters }}
{{- if not (has . $pods) }}
{{- fail (printf "voters: there is no node %q; the %d nodes are %s" . $replicas (join ", " $pods)) }}
{{- end }}
{{- end }}
{{- join "," .Values.voters }}
{{- else if and (eq .Values.voters "auto") (not .Values.inMemory) }}
{{- $count := min 5 $replicas }}
{{- $count = sub $count (sub 1 (mod $count 2)) }}
{{- $voters := list }}
{{- range until (int $count) }}{{ $voters = append $voters (printf "%s-%d" $fullname .) }}{{ end }}
{{- join "," $voters }}
{{- end }}
{{- end }}

{{/*
Refuses a new list that removes a majority of the current voters, because changes confirmed by that majority might exist on
no other node. The current list comes from the cluster. Without access to it, as in offline rendering, nothing is refused.
*/}}
{{- define "likewise.judgeVoters" -}}
{{- $before := get (include "likewise.installed" . | fromYaml) "LIKEWISE_VOTERS" }}
{{- $after := include "likewise.voters" . }}
{{- if and $before $after }}
{{- $old := splitList "," $before }}
{{- $new := splitList "," $after }}
{{- $kept := list }}
{{- range $old }}{{ if has . $new }}{{ $kept = append $kept . }}{{ end }}{{ end }}
{{- if le (mul 2 (len $kept)) (sub (len $old) 1) }}
{{- fail (printf "voters: changing %s to %s removes a majority of the voters at once, and could lose likes that they have confirmed. Keep the number of nodes and remove fewer voters first, with --set 'voters={%s}'; continue when `likewise members` shows all of them as active" $before $after (join "," (slice $old 0 (int (add 1 (div (len $old) 2)))))) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Refuses incompatible settings. The node would refuse them too, but only after a pod has been replaced.
*/}}
{{- define "likewise.judgeSettings" -}}
{{- $settings := .Values.settings }}
{{- $voters := include "likewise.voters" . }}
{{- $durability := default "always" (get $settings "durability") }}
{{- if and $voters (ne $durability "always") (not .Values.inMemory) }}
{{- fail (printf "settings.durability: with %s a voter could lose what it has confirmed; use always, or voters: none" $durability) }}
{{- end }}
{{- $consistency := default "local" (get $settings "consistency") }}
{{- if and (not $voters) (ne $consistency "local") }}
{{- $remedy := ternary "; set them, or use local" ", which can't be combined with shards; use local" (empty .Values.shards) }}
{{- fail (printf "settings.consistency: %s needs voters%s" $consistency $remedy) }}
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
