#!/busybox sh
# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh
#
# The guest's first program: it starts an NFS server, and runs /command. When it ends, so does the
# guest. guest.py says what the folders are.
set -e
export PATH=/usr/sbin:/usr/bin:/packages/usr/sbin TMPDIR=/disk BUILDDIR=/build
export DHT_ISOLATED=guest # the settings, state and network of the host's dht are not here

/busybox mkdir -p /proc /sys /dev /run /disk /var/lib/nfs/v4recovery
/busybox mount -t proc none /proc
/busybox mount -t sysfs none /sys
/busybox mount -t devtmpfs none /dev
for module in /modules/*; do /busybox insmod "$module"; done
for name in packages tests build usr; do
	/busybox mkdir -p /$name
	/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=262144 $name /$name
done
mount -t ext4 /dev/vda /disk
ip link set lo up

mount -t nfsd none /proc/fs/nfsd
: >/var/lib/nfs/etab
rpc.mountd --no-nfs-version 3
rpc.nfsd --no-nfs-version 3 --grace-time 10 --host 127.0.0.1

status=0
sh /command || status=$?
echo "the guest's command has ended with status $status"
sleep 1 # for the serial port
