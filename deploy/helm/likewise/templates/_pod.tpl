{{/* The Pod Security Standard "restricted", with a read-only file system. */}}
{{- define "likewise.podSecurity" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "likewise.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* The mounted Secrets, each in its own folder of /etc/likewise. */}}
{{- define "likewise.secrets" -}}
- {name: cluster, secret: {{ include "likewise.clusterSecret" . }}}
{{- with .Values.auth.tokensSecret }}
- {name: tokens, secret: {{ . }}}
{{- end }}
{{- with .Values.auth.jwksSecret }}
- {name: jwks, secret: {{ . }}}
{{- end }}
{{- with .Values.tls.secret }}
- {name: tls, secret: {{ . }}}
{{- end }}
{{- end }}

{{/* The container of a client command, without its name and arguments. `.Token` has `tokenSecret` and `tokenKey`. */}}
{{- define "likewise.client" -}}
image: {{ include "likewise.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- if or .Values.tls.secret .Token.tokenSecret }}
env:
  {{- if .Values.tls.secret }}
  - name: LIKEWISE_CA_FILE
    value: /etc/likewise/tls/ca.crt
  {{- end }}
  {{- with .Token.tokenSecret }}
  - name: LIKEWISE_TOKEN
    valueFrom:
      secretKeyRef:
        name: {{ . }}
        key: {{ $.Token.tokenKey | default "token" }}
  {{- end }}
{{- end }}
resources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 64Mi}
securityContext: {{- include "likewise.containerSecurity" . | nindent 2 }}
{{- if .Values.tls.secret }}
volumeMounts:
  - name: tls
    mountPath: /etc/likewise/tls
    readOnly: true
{{- end }}
{{- end }}

{{- define "likewise.clientVolumes" -}}
{{- with .Values.tls.secret -}}
volumes:
  - name: tls
    secret:
      secretName: {{ . }}
      # Only the CA certificate, because clients don't need the key. The mode is 0444 in decimal.
      items:
        - {key: ca.crt, path: ca.crt}
      defaultMode: 292
{{- end }}
{{- end }}
