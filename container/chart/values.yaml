# The values of dht's chart, with their defaults. Only the image is required. See README.md.

# The image that the Containerfile builds. One name works too: image: registry.example/dht:1.5.0
image:
  repository: ""
  tag: "" # or a digest; if empty, the chart's appVersion
imagePullPolicy: IfNotPresent
# Secrets for pulling that image, such as [{ name: my-registry }].
imagePullSecrets: []

# Where containerd keeps its files: one of the names under `platforms`, at the end of this file.
platform: standard
containerd:
  # If set, these two override the platform's paths: containerd's settings root and config_path.
  root: ""
  configPath: ""
  # Set this to /etc/docker/certs.d if containerd also reads certificates there. dht then checks that
  # its mirror hides none of them. Kubernetes creates the folder if it is missing, and leaves it.
  dockerCerts: ""

# The registries for whose images containerd asks dht, such as [docker.io, "registry.example:5000"].
# An empty list means all. Whatever is listed, each node offers all its layers to the others.
registries: []

# Channels that nodes keep in NODEFOLDER/channels/NAME. Each is NAME@KEY, as `dht publish` prints it,
# for all nodes that share; or it names its nodes among those:
#
#   - channel: llama@KEY
#     nodeSelector: { models: large } # also on a permanent node, if the others can scale to zero
#     tolerations: [{ key: nvidia.com/gpu, operator: Exists }] # if left out: share.tolerations
follow: []
# Each channel has a DaemonSet. Its pods take their other settings from `share`.
follower:
  keep: 2 # releases, with the current one
  # A release fails on a node where it would leave less of the disk free. A size such as 50G works
  # too. Keep it above the point at which the kubelet evicts pods: by default 10%, or 15% if the
  # images are on that disk.
  minFree: 17%
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { memory: 512Mi }

# dht's folder on each node, for the channels and the layers' hashes. helm uninstall leaves it.
nodeFolder: /var/lib/dht-node

# Helm generates the keys, and keeps them over an upgrade. Tools that run `helm template`, such as
# Argo CD, would generate new ones each time. For these, name a Secret of your own with cluster.key,
# share.key and client.key. After changing it, restart the DaemonSet and the Deployment.
existingSecret: ""

# One pod on each node shares the node's images, and is containerd's mirror.
share:
  # Settings of dht-share.conf(5), without "share.", such as upload_rate: 200M. The chart decides
  # on folders, listen, metrics, key_file and encryption.
  settings:
    wait_for_first: 2m
  # There is no CPU limit, because it would slow down every pull that passes through the node.
  resources:
    requests: { cpu: 100m, memory: 64Mi }
    limits: { memory: 512Mi }
  priorityClassName: system-node-critical
  nodeSelector: { kubernetes.io/os: linux }
  affinity: {}
  tolerations: [{ operator: Exists }]
  # How many pods an upgrade replaces at once. If those do not start, the others stay. Pods on dead
  # nodes count towards this. A node whose pod is being replaced pulls from the registry.
  maxUnavailable: 25%
  podLabels: {}
  podAnnotations: {}
  # Added to the pod's securityContext, such as seLinuxOptions.
  podSecurityContext: {}

# The second container of that pod writes containerd's hosts.toml files, and restores them when the
# pod ends.
mirror:
  # If false, name http://127.0.0.1:8480 in those files yourself, but only for registries without a
  # password: containerd would give it to any program at that port.
  enabled: true
  resources:
    requests: { cpu: 1m, memory: 8Mi }
    limits: { memory: 64Mi }

# The servers hold the directory in memory: which node has which layer.
servers:
  replicas: 3
  # Settings of dht.conf(5), such as log: { format: json }.
  settings: {}
  # Records may take half of the memory limit.
  resources:
    requests: { cpu: 50m, memory: 64Mi }
    limits: { memory: 512Mi }
  priorityClassName: system-cluster-critical
  nodeSelector: { kubernetes.io/os: linux }
  # If this is empty, the servers prefer different nodes and zones.
  affinity: {}
  # A server on a dead node is replaced after 20 s, instead of Kubernetes' five minutes.
  tolerations:
  - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 20 }
  - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 20 }
  - { key: CriticalAddonsOnly, operator: Exists }
  podLabels: {}
  podAnnotations: {}

# Metrics for Prometheus. Anybody who can reach these ports can read them.
metrics:
  enabled: false
  sharePort: 8481 # on each node's address
  serverPort: 9470
# A ServiceMonitor for the Prometheus Operator. It also enables the metrics.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

platforms:
  standard: &standard
    root: /var/lib/containerd
    configPath: /etc/containerd/certs.d
  aks: *standard
  eks:
    root: /var/lib/containerd
    configPath: /etc/containerd/certs.d
    dockerCerts: /etc/docker/certs.d
  gke:
    root: /var/lib/containerd
    configPath: /etc/containerd/hosts.d
  k3s:
    root: /var/lib/rancher/k3s/agent/containerd
    configPath: /var/lib/rancher/k3s/agent/etc/containerd/certs.d
  rke2:
    root: /var/lib/rancher/rke2/agent/containerd
    configPath: /var/lib/rancher/rke2/agent/etc/containerd/certs.d
