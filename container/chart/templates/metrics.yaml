{{- if include "dht.metrics" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dht.name" . }}-share
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
    app.kubernetes.io/component: share
spec:
  clusterIP: None
  selector: {{- include "dht.selector" . | nindent 4 }}
    app.kubernetes.io/component: share
  ports:
  - { name: metrics, port: {{ .Values.metrics.sharePort }} }
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "dht.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "dht.selector" . | nindent 6 }}
  endpoints:
  - port: metrics
    interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
