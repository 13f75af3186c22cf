# SPDX-License-Identifier: BSD-2-Clause
# Real NFS in an emulated guest: ./check nfs.
EXTRA_DIST += \
	tests/nfs/guest.py \
	tests/nfs/init.sh \
	tests/nfs/test_nfs.py
