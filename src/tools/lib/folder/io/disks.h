/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * disks: reads files ahead for the hasher, without filling a disk's queue.
 *
 * Files that are read in turn would make a rotating disk seek for each block, so they are ordered
 * from the kernel in stretches of 4 MiB. The whole process has one stretch on order at each device,
 * because a read by another program waits behind all that is on order. Small files and files in the
 * page cache do not wait for their turn. A device that stalls holds up no other device.
 */
#ifndef DHT_FOLDER_IO_DISKS_H
#define DHT_FOLDER_IO_DISKS_H

#include <pthread.h>
#include <stdint.h>
#include <sys/types.h>

/* An open file. The caller sets the first three fields, and the others start as zeros. */
struct disk_file {
	int fd;
	dev_t device;
	uint64_t size;
	uint64_t ahead;    /* it is cached or ordered up to this offset */
	struct disk *disk; /* NULL until a stretch was missing from the cache */
};

/* Call it before each read at offset `at`. The file is read ahead by at most `share` bytes.
 * `threads` is the number of threads that read files. It may wait for the disk. */
void disks_read_ahead(struct disk_file *f, uint64_t at, uint64_t share, unsigned threads);

/* Closes the file, if it is open. */
void disks_close(struct disk_file *f);

/* Returns the lock under which the threads take turns at this device. */
pthread_mutex_t *disks_lock_of(dev_t device);

#endif
