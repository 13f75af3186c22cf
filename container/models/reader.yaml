# Pods that read the channel llama from their node, through the claim of volume.yaml. They need
# neither dht nor a key, and pass the Pod Security level "restricted".
apiVersion: apps/v1
kind: Deployment
metadata: { name: reader }
spec:
  replicas: 2
  selector: { matchLabels: { app: reader } }
  template:
    metadata: { labels: { app: reader } }
    spec:
      securityContext: { runAsUser: 65534, runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      tolerations: [{ key: gpu, operator: Exists }]
      topologySpreadConstraints:
      - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
          labelSelector: { matchLabels: { app: reader } } }
      containers:
      - name: app
        image: busybox
        # In place of your server. It resolves the link once for each release, and so never mixes two.
        command:
        - sh
        - -c
        - |
          while sleep 1; do
            release=$(readlink /model/current) && [ "$release" != "$loaded" ] || continue
            sha256sum "/model/$release"/* && loaded=$release
          done
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        volumeMounts: [{ name: model, mountPath: /model, readOnly: true }]
      volumes:
      - { name: model, persistentVolumeClaim: { claimName: llama, readOnly: true } }
