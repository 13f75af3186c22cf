apiVersion: v2
name: dht
description: Nodes get container images from each other, and the registry sends one copy
type: application
version: 1.5.0
appVersion: 1.5.0
kubeVersion: ">= 1.27.0-0"
keywords: [containerd, registry, mirror, peer-to-peer]
