{{- if not .Values.cluster.existingSecret }}
{{- $name := include "likewise.clusterSecret" . }}
{{- if not (include "likewise.online" .) }}
{{- fail (printf "cluster.existingSecret: required without access to the cluster, because each rendering would have a new key, and split the nodes. Set it to %[1]s. If that Secret does not exist yet, run `likewise keygen %[2]s` and `kubectl create secret generic %[1]s --from-file=%[2]s`" $name .Values.cluster.secretKey) }}
{{- end }}
{{- $known := dig "data" .Values.cluster.secretKey "" (default dict (lookup "v1" "Secret" .Release.Namespace $name)) }}
{{- if and .Release.IsUpgrade (not $known) }}
{{- fail (printf "cluster: can't find the key %[2]s in the Secret %[1]s. With a new key, restarted nodes could not connect to the others: restore the Secret, or set cluster.existingSecret" $name .Values.cluster.secretKey) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "likewise.labels" . | nindent 4 }}
  annotations:
    # Kept when the release is uninstalled, like the volumes, because their nodes need this key.
    helm.sh/resource-policy: keep
data:
  {{- if $known }}
  {{ .Values.cluster.secretKey }}: {{ $known }}
  {{- else }}
  {{ .Values.cluster.secretKey }}: {{ printf "key %s\ndigests %s\n" (randBytes 32 | sha256sum) (randBytes 32 | sha256sum) | b64enc }}
  {{- end }}
{{- end }}
