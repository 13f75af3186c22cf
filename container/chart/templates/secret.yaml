{{- if .Values.existingSecret }}
{{- $old := lookup "v1" "Secret" .Release.Namespace .Values.existingSecret }}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $old }}
{{- if and (eq $owner .Release.Name) (eq .Values.existingSecret (print (include "dht.name" .) "-keys")) }}
{{- fail "existingSecret names the chart's own Secret, which Helm would delete: copy it under another name" }}
{{- end }}
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "dht.secret" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
data: {{- include "dht.keys" . | nindent 2 }}
{{- end }}
