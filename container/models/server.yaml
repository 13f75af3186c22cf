# Pods that load the channel llama once, through the claim of volume.yaml. On a new node they wait for
# the first release. They pass the Pod Security level "restricted".
apiVersion: apps/v1
kind: Deployment
metadata: { name: server }
spec:
  replicas: 2
  selector: { matchLabels: { app: server } }
  template:
    metadata: { labels: { app: server } }
    spec:
      securityContext: { runAsUser: 65534, runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      tolerations: [{ key: gpu, operator: Exists }]
      topologySpreadConstraints:
      - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
          labelSelector: { matchLabels: { app: server } } }
      initContainers:
      - name: wait
        image: busybox
        command: [sh, -c, 'until [ -L /channel/current ]; do sleep 1; done']
        volumeMounts: [{ name: model, mountPath: /channel, readOnly: true }]
        securityContext: &unprivileged { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      containers:
      - name: app
        image: busybox
        command: [sh, -ec, 'sha256sum /model/*; while sleep 1; do :; done'] # in place of your server
        volumeMounts: [{ name: model, mountPath: /model, subPath: current, readOnly: true }]
        securityContext: *unprivileged
      volumes:
      - { name: model, persistentVolumeClaim: { claimName: llama, readOnly: true } }
