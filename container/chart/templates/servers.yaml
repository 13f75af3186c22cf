{{- $servers := .Values.servers -}}
{{- $settings := dict "listen.workers" 2 "storage.mode" "off" "cluster.forget_after" "30s" -}}
{{- include "dht.flatten" (list $settings "" $servers.settings) -}}
# The servers have no identity and no disk. A new one copies the records from the others, and if all
# are lost, the nodes announce their layers again.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "dht.name" . }}-servers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
spec:
  replicas: {{ $servers.replicas }}
  selector:
    matchLabels: {{- include "dht.selector" . | nindent 6 }}
      app.kubernetes.io/component: server
  # An upgrade gives each new server time to copy the records before an old one stops. It does not
  # wait for a healthy cluster, which dead nodes or new keys could put off for ever.
  minReadySeconds: 10
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  template:
    metadata:
      labels: {{- include "dht.podLabels" (list . "server" $servers.podLabels) | nindent 8 }}
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
        {{- include "dht.keysChecksum" . | nindent 8 }}
        {{- with $servers.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "dht.pod" . | nindent 6 }}
      priorityClassName: {{ $servers.priorityClassName | quote }}
      nodeSelector: {{ toJson $servers.nodeSelector }}
      tolerations: {{ toJson $servers.tolerations }}
      {{- if $servers.affinity }}
      affinity: {{ toJson $servers.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
          - weight: {{ $weight }}
            podAffinityTerm:
              topologyKey: {{ $key }}
              labelSelector:
                matchLabels: {{- include "dht.selector" $ | nindent 18 }}
                  app.kubernetes.io/component: server
          {{- end }}
      {{- end }}
      securityContext: {{- include "dht.user" . | nindent 8 }}
      containers:
      - name: server
        {{- include "dht.image" . | nindent 8 }}
        args:
        - --set=listen.address=$(POD_IP)
        - --set=cluster.seeds={{ include "dht.servers" . }}
        - --set=cluster.key_file=/run/secrets/dht/cluster.key
        - --set=clients.keys_file=/run/secrets/dht/client.key
        - --set=clients.require_auth=true
        {{- if include "dht.metrics" . }}
        - --set=metrics.listen=[$(POD_IP)]:{{ .Values.metrics.serverPort }}
        {{- end }}
        {{- range $name, $value := $settings }}
        {{- $text := kindIs "float64" $value | ternary (toJson $value) (join "," $value) }}
        - {{ printf "--set=%s=%s" $name $text | quote }}
        {{- end }}
        env:
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        ports:
        - { name: client, containerPort: 8470, protocol: UDP }
        - { name: peer, containerPort: 8471, protocol: UDP }
        - { name: keepalive, containerPort: 8469, protocol: UDP }
        {{- if include "dht.metrics" . }}
        - { name: metrics, containerPort: {{ .Values.metrics.serverPort }} }
        {{- end }}
        startupProbe:
          exec: { command: [/usr/bin/dhtctl, wait, -t, 2s] }
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 30
        livenessProbe:
          exec: { command: [/usr/bin/dhtctl, wait, -t, 2s] }
          timeoutSeconds: 5
          terminationGracePeriodSeconds: 1
        resources: {{ toJson $servers.resources }}
        securityContext: {{- include "dht.unprivileged" . | nindent 10 }}
        volumeMounts:
        - { name: keys, mountPath: /run/secrets/dht, readOnly: true }
        - { name: run, mountPath: /run }
      volumes:
      - {{ include "dht.keysVolume" (list . "cluster.key" "client.key") | indent 8 | trim }}
      - { name: run, emptyDir: {} }
---
# Its name resolves to the servers' own addresses, for the servers and for the nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dht.name" . }}-servers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
spec:
  clusterIP: None
  selector: {{- include "dht.selector" . | nindent 4 }}
    app.kubernetes.io/component: server
  ports:
  - { name: client, port: 8470, protocol: UDP }
  {{- if include "dht.metrics" . }}
  - { name: metrics, port: {{ .Values.metrics.serverPort }} }
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dht.name" . }}-servers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dht.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "dht.selector" . | nindent 6 }}
      app.kubernetes.io/component: server
