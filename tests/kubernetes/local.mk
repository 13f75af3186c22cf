# SPDX-License-Identifier: BSD-2-Clause
# Not part of `make check`: the stages kubernetes and helm of ./check run these.
EXTRA_DIST += \
	tests/kubernetes/bed.py \
	tests/kubernetes/cluster.py \
	tests/kubernetes/containerd2.py \
	tests/kubernetes/machine \
	tests/kubernetes/registry.py \
	tests/kubernetes/test_channels.py \
	tests/kubernetes/test_chart.py \
	tests/kubernetes/test_cluster.py \
	tests/kubernetes/test_helm.py \
	tests/kubernetes/test_images.py
