/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * slab: memory for large tables, in regions of 256 KiB. A slab is eight regions, mapped at once.
 *
 *     | region | region | region | … | region |metadata|     2 MiB, aligned to 2 MiB
 *
 * With this size and alignment, the system can back a slab with one "huge page". Then filling it
 * costs one page fault instead of 512, and scattered reads in a large table miss the TLB less
 * often. But a huge page takes all its memory at the first touch. So the first SLAB_SMALL slabs use
 * normal pages, which keeps small tables small.
 *
 * A region that was given back takes no memory, whatever happens to the others of its slab. (The
 * exception is the end of the last region, up to 64 KiB, which shares a page with the metadata.) A
 * slab without regions in use is unmapped.
 *
 * The lock is not held across a system call. All functions but slabs_fini() may be called from
 * several threads.
 */
#ifndef DHT_BASE_SLAB_H
#define DHT_BASE_SLAB_H

#include <stdint.h>

#include "base/spin.h"

#define SLAB_SIZE  (UINT32_C(2) << 20)
#define SLAB_SMALL 4

/* The bytes of a region that the caller can use. */
#define SLAB_REGION (256 * 1024 - 256)

struct slab;

/* A set of slabs. Initialize it with zeros. */
struct slabs {
	struct spin lock;
	uint32_t count;
	struct slab *open; /* slabs with a free region */
	struct slab *full; /* slabs without a free region */
};

/* Allocates a region, aligned to 64 bytes, its bytes undefined. NULL: there is no memory. */
uint8_t *slabs_take(struct slabs *s);
void slabs_give(struct slabs *s, uint8_t *region);

/* Unmaps all slabs, even those still in use. */
void slabs_fini(struct slabs *s);

#endif
