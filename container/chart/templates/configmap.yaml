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
  test-file: {{ include "dht.testFile" . | quote }}
