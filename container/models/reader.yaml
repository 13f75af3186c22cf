# Pods that read the channel llama from their node. They need neither dht nor a key.
apiVersion: apps/v1
kind: Deployment
metadata: { name: reader }
spec:
  replicas: 4
  selector: { matchLabels: { app: reader } }
  template:
    metadata: { labels: { app: reader } }
    spec:
      securityContext: { runAsUser: 65534 }
      topologySpreadConstraints:
      - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule,
          labelSelector: { matchLabels: { app: reader } } }
      initContainers:
      - name: wait
        image: busybox
        command: [sh, -c, "until [ -e /model/current ]; do sleep 1; done"]
        volumeMounts: [{ name: model, mountPath: /model, readOnly: true }]
      containers:
      - name: app # your server; each path through "current" leads into one whole release
        image: busybox
        command: [sh, -c, "while sha256sum /model/current/*; do sleep 5; done"]
        volumeMounts: [{ name: model, mountPath: /model, readOnly: true }]
      volumes:
      # Not DirectoryOrCreate: dht could not write into a folder that Kubernetes has made.
      - { name: model, hostPath: { path: /var/lib/dht-node/channels/llama, type: Directory } }
