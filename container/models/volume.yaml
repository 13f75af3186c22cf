# Lets the namespace apps read the channel llama, although it admits no hostPath volume. The cluster's
# administrator applies this, once for each namespace and channel.
apiVersion: v1
kind: PersistentVolume
metadata: { name: apps-llama }
spec:
  # On a new node, a pod waits until the follower has this folder.
  hostPath: { path: /var/lib/dht-node/channels/llama, type: Directory }
  # This brings the pods to the GPU nodes. All of those must match the channel's nodeSelector.
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: gpu, operator: In, values: [large] }] }]
  claimRef: { namespace: apps, name: llama }
  accessModes: [ReadOnlyMany]
  persistentVolumeReclaimPolicy: Retain
  capacity: { storage: 1Gi } # required, and no limit
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: llama, namespace: apps }
spec:
  volumeName: apps-llama
  storageClassName: ""
  accessModes: [ReadOnlyMany]
  resources: { requests: { storage: 1Gi } }
