{{/* Who gets access to the nodes. */}}

{{/* Not empty if a set of variables turns access control on. */}}
{{- define "likewise.controlsAccess" -}}
{{- range pick . "LIKEWISE_TOKENS" "LIKEWISE_TOKENS_FILE" "LIKEWISE_JWKS_FILE" "LIKEWISE_JWKS_URL" "LIKEWISE_PUBLIC" "LIKEWISE_ANONYMOUS" }}
{{- if and . (ne . "false") }}true{{ end }}
{{- end }}
{{- end }}

{{/* Not empty if the nodes of this release are known to have access control. */}}
{{- define "likewise.hasAccessControl" -}}
{{- include "likewise.record" . | fromYaml | include "likewise.controlsAccess" }}
{{- end }}

{{/* Not empty if the nodes may get settings that Helm can't read: from a settings file, or from `extraEnvFrom`. */}}
{{- define "likewise.hasHiddenSettings" -}}
{{- if hasKey (include "likewise.overrides" . | fromYaml) "LIKEWISE_CONFIG" }}true{{ end }}
{{- range .Values.extraEnvFrom }}
{{- $reference := or .configMapRef .secretRef }}
{{- $source := lookup "v1" (ternary "ConfigMap" "Secret" (hasKey . "configMapRef")) $.Release.Namespace $reference.name }}
{{- /* A pod waits for a missing source, unless the source is optional. */}}
{{- $isLeftOut := and $reference.optional (include "likewise.online" $) }}
{{- if not (or $source $isLeftOut) }}true{{ end }}
{{- end }}
{{- end }}

{{/* Refuses nodes without access control. A node would refuse to start too, but only after its pod has been replaced. */}}
{{- define "likewise.judgeAccess" -}}
{{- $variables := include "likewise.record" . | fromYaml }}
{{- $isOpen := ne (get $variables "LIKEWISE_OPEN" | default "false") "false" }}
{{- if not (or (include "likewise.hasAccessControl" .) $isOpen (include "likewise.hasHiddenSettings" .)) }}
{{- fail "the nodes have no access control, so anyone who reaches them could export and delete all likes. Create tokens as in docs/operating/kubernetes.md, and name their Secret in auth.tokensSecret. Or, if only trusted clients can reach the nodes, add --set settings.open=true" }}
{{- end }}
{{- if and $variables.LIKEWISE_TOKENS .Values.settings.tokens .Values.auth.tokensSecret }}
{{- fail "settings.tokens: it can't be combined with auth.tokensSecret; move its lines into that Secret" }}
{{- end }}
{{- end }}
