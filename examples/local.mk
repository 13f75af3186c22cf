# SPDX-License-Identifier: BSD-2-Clause
dist_examples_DATA += \
	examples/client.go \
	examples/client.js \
	examples/client.py \
	examples/client.rs \
	examples/client.sh \
	examples/keep.py
EXTRA_DIST += examples/ansible
