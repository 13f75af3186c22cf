# SPDX-License-Identifier: BSD-2-Clause
# Not part of `make check`: the stage kubernetes of ./check runs these.
EXTRA_DIST += \
	tests/kubernetes/bed.py \
	tests/kubernetes/cluster.py \
	tests/kubernetes/machine \
	tests/kubernetes/registry.py \
	tests/kubernetes/test_chart.py \
	tests/kubernetes/test_cluster.py
