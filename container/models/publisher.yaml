# Shares the folder "shared" of your volume claim "models", so that you can publish from there. It
# goes into the namespace of the chart, whose release is named dht here.
apiVersion: v1
kind: Pod
metadata: { name: publisher }
spec:
  automountServiceAccountToken: false
  securityContext: { runAsUser: 8470, runAsGroup: 8470, fsGroup: 8470, fsGroupChangePolicy: OnRootMismatch }
  containers:
  - name: share
    image: registry.example/dht:0.5.0
    command: [/usr/bin/dht, share, /models/shared, --wait-for-servers]
    args: ["--listen=[$(POD_IP)]:8480", --to=0.0.0.0/0, "--to=::/0", --key-file=/run/secrets/dht/share.key]
    env:
    - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
    - { name: HOME, value: /models } # for the cache of hashes
    readinessProbe: { exec: { command: [/usr/bin/dht, mirror, status] }, timeoutSeconds: 6 }
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    volumeMounts:
    - { name: models, mountPath: /models }
    - { name: config, mountPath: /etc/dht, readOnly: true }
    - { name: keys, mountPath: /run/secrets/dht, readOnly: true }
  volumes:
  - { name: models, persistentVolumeClaim: { claimName: models } }
  - { name: config, configMap: { name: dht } }
  - name: keys
    secret:
      secretName: dht-keys
      defaultMode: 288 # 0440
      items: [{ key: share.key, path: share.key }, { key: client.key, path: client.key }]
