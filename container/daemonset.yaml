# A server on each node, under the node's address. Before it:
# kubectl get secret dht || dhtctl keygen | kubectl create secret generic dht \
#     --from-file=cluster.key=/dev/stdin
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: dht }
spec:
  selector: { matchLabels: { app: dht } }
  # An update gives each restarted server this time to catch up. It does not wait for a healthy
  # cluster, because one that has lost many nodes may never be healthy by itself.
  minReadySeconds: 15
  template:
    metadata: { labels: { app: dht } }
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
      - name: dht
        image: registry.example/dht
        args:
        - --set=listen.address=$(POD_IP)
        - --set=cluster.seeds=dht
        - --set=cluster.forget_after=5m
        - --set=cluster.key_file=/run/secrets/dht/cluster.key
        env:
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        securityContext: { runAsUser: 0, capabilities: { drop: [ALL] }, readOnlyRootFilesystem: true }
        startupProbe: { exec: { command: [dhtctl, wait, -t, 1s] }, failureThreshold: 60 }
        livenessProbe: { exec: { command: [dhtctl, wait, -t, 1s] }, timeoutSeconds: 3 }
        readinessProbe: { exec: { command: [dhtctl, wait, -t, 1s] }, timeoutSeconds: 3 }
        volumeMounts:
        - { name: run, mountPath: /run/dht }
        - { name: state, mountPath: /var/lib/dht }
        - { name: key, mountPath: /run/secrets/dht, readOnly: true }
      volumes:
      - { name: run, emptyDir: {} }
      - { name: state, hostPath: { path: /var/lib/dht, type: DirectoryOrCreate } }
      - { name: key, secret: { secretName: dht } }
---
apiVersion: v1
kind: Service
metadata: { name: dht }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: dht } }
