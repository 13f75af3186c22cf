# Gets a model's files, publishes them, and ends with the verdict. The script `publish` beside this
# file adds the arguments, and the names of the chart's ConfigMap and Secret. It runs the Job in the
# chart's namespace, dht.
# It needs Kubernetes 1.29 for the sidecar, and passes the Pod Security level "restricted".
apiVersion: batch/v1
kind: Job
metadata: { generateName: publish- }
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 7200
  ttlSecondsAfterFinished: 3600 # the volume stays that long too
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsUser: 8470
        runAsGroup: 8470
        runAsNonRoot: true
        fsGroup: 8470
        seccompProfile: { type: RuntimeDefault }
      initContainers:
      # Any program that fills /models/release will do; give it its credentials here. A release keeps
      # private files private, and safetensors writes such files. So chmod opens them to the pods.
      - name: get
        image: amazon/aws-cli
        command: [sh, -ec, 'aws s3 sync "$1" /models/release; chmod -R a+rX /models/release', get]
        env: [{ name: HOME, value: /models }]
        securityContext: &unprivileged { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        volumeMounts: [&models { name: models, mountPath: /models }]
      # Sends one copy of the files, and ends with the Job.
      - name: share
        restartPolicy: Always
        image: &dht registry.example/dht:1.5.0
        command: [/usr/bin/dht, share, /models/release, --wait-for-servers]
        args: ["--listen=[$(POD_IP)]:8480", --to=0.0.0.0/0, "--to=::/0", --key-file=/run/secrets/dht/share.key]
        env:
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        - { name: HOME, value: /models } # for the cache of hashes
        startupProbe: { tcpSocket: { port: 8480 }, periodSeconds: 1, failureThreshold: 300 }
        securityContext: *unprivileged
        volumeMounts:
        - *models
        - &config { name: config, mountPath: /etc/dht, readOnly: true }
        - &keys { name: keys, mountPath: /run/secrets/dht, readOnly: true }
      containers:
      - name: publish
        image: *dht
        command:
        - /usr/bin/dht
        - publish
        - --signing-key=/run/secrets/signing/signing.key
        - --key-file=/run/secrets/dht/share.key
        - --neighbours=0.0.0.0/0
        - --neighbours=::/0
        env: [{ name: HOME, value: /models }]
        securityContext: *unprivileged
        volumeMounts: [*models, *config, *keys, { name: signing, mountPath: /run/secrets/signing, readOnly: true }]
      volumes:
      # Not an emptyDir, which could fill the node's disk.
      - name: models
        ephemeral:
          volumeClaimTemplate:
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Gi } } }
      - { name: config, configMap: { name: dht } }
      - name: keys
        secret:
          secretName: dht-keys
          defaultMode: 288 # 0440
          items: [{ key: share.key, path: share.key }, { key: client.key, path: client.key }]
      - { name: signing, secret: { secretName: dht-signing, defaultMode: 288 } }
