{{- /*
Any address may connect, because the key decides who gets a byte. Any address may be a neighbour,
because only dht's own pods can announce one.
*/ -}}
{{- $anywhere := list "0.0.0.0/0" "::/0" -}}
{{- $settings := dict "to" $anywhere "neighbours" $anywhere -}}
{{- $_ := mergeOverwrite $settings .Values.share.settings -}}
{{- $_ := set $settings "folders" (list "/run/images/blobs" "/run/test") -}}
{{- $_ := set $settings "key_file" "/run/secrets/dht/share.key" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dht.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
data:
  client.ini: |
    [default]
    server = {{ include "dht.servers" . }}
    discover = yes
    key = /run/secrets/dht/client.key
  share.conf: |
    share: {
    {{- range $name, $value := $settings }}
      {{ $name }} = {{ toRawJson $value }};
    {{- end }}
    };
  test-file: {{ include "dht.testFile" . | quote }}
