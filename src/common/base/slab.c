/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/slab.h"

#include <assert.h>
#include <stddef.h>
#include <sys/mman.h>

#define REGIONS (SLAB_SIZE / STRIDE)
#define STRIDE  (UINT32_C(256) * 1024)
#define ALL     ((1u << REGIONS) - 1)

/* The largest page size that we support. This many bytes at the end of a slab's last region are
 * never released, because their page may hold struct slab. */
#define PAGE_MAX (UINT32_C(64) * 1024)

/* A slab's metadata, stored in its last bytes. */
struct slab {
	struct slab *next, *before;
	uint32_t taken; /* a bit for each region */
	bool thinned;   /* a region was given back */
};

static_assert(
	sizeof(struct slab) <= STRIDE - SLAB_REGION, "struct slab must fit behind the last region");

static uint8_t *start_of(const struct slab *slab)
{
	return (uint8_t *)(uintptr_t)slab + sizeof(*slab) - SLAB_SIZE;
}

static struct slab *slab_of(uint8_t *region)
{
	uint8_t *start = region - (uintptr_t)region % SLAB_SIZE;

	return (struct slab *)(void *)(start + SLAB_SIZE - sizeof(struct slab));
}

static void link_in(struct slab **list, struct slab *slab)
{
	slab->before = NULL;
	slab->next = *list;
	if (*list)
		(*list)->before = slab;
	*list = slab;
}

static void link_out(struct slab **list, struct slab *slab)
{
	if (slab->next)
		slab->next->before = slab->before;
	if (slab->before)
		slab->before->next = slab->next;
	else
		*list = slab->next;
}

/* Maps twice the size, and unmaps what is before and behind the aligned part. Where there is a
 * choice it keeps the upper half: the system maps downwards, so the next slab will touch this one,
 * and the kernel counts neighbours as one mapping. A process may have 65,530 mappings. */
static uint8_t *map_aligned(void)
{
	size_t len = 2 * (size_t)SLAB_SIZE;
	uint8_t *p = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		return NULL;
	size_t behind = (uintptr_t)p % SLAB_SIZE, before = SLAB_SIZE - behind;
	munmap(p, before);
	if (behind)
		munmap(p + before + SLAB_SIZE, behind);
	return p + before;
}

static struct slab *slab_new(bool large)
{
	uint8_t *start = map_aligned();

	if (!start)
		return NULL;
	(void)madvise(start, SLAB_SIZE, large ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
	return slab_of(start);
}

/* Takes a region of the first slab that has one free; NULL when none has. Called with the lock. */
static uint8_t *take_region(struct slabs *s)
{
	struct slab *slab = s->open;

	if (!slab)
		return NULL;
	uint32_t i = (uint32_t)__builtin_ctz(~slab->taken);
	slab->taken |= 1u << i;
	if (slab->taken == ALL) {
		link_out(&s->open, slab);
		link_in(&s->full, slab);
	}
	return start_of(slab) + (size_t)i * STRIDE;
}

uint8_t *slabs_take(struct slabs *s)
{
	spin_lock(&s->lock);
	uint8_t *region = take_region(s);
	bool large = s->count >= SLAB_SMALL;
	spin_unlock(&s->lock);
	if (region)
		return region;
	/* Another thread may map a slab at the same time: later calls use its regions. */
	struct slab *slab = slab_new(large);
	if (!slab)
		return NULL;
	spin_lock(&s->lock);
	s->count++;
	link_in(&s->open, slab);
	region = take_region(s);
	spin_unlock(&s->lock);
	return region;
}

/* Releases a region's memory, except for the page with struct slab. Huge pages are turned off
 * first, or the kernel would merge the slab into a huge page and allocate all of it again. */
static void empty_region(struct slab *slab, uint8_t *region, bool thinned)
{
	bool last = (uintptr_t)region % SLAB_SIZE == SLAB_SIZE - STRIDE;

	if (!thinned)
		(void)madvise(start_of(slab), SLAB_SIZE, MADV_NOHUGEPAGE);
	(void)madvise(region, last ? STRIDE - PAGE_MAX : STRIDE, MADV_DONTNEED);
}

void slabs_give(struct slabs *s, uint8_t *region)
{
	struct slab *slab = slab_of(region);
	uint32_t bit = 1u << ((uintptr_t)region % SLAB_SIZE / STRIDE);

	spin_lock(&s->lock);
	bool thinned = slab->thinned;
	slab->thinned = true;
	spin_unlock(&s->lock);
	empty_region(slab, region, thinned);
	spin_lock(&s->lock);
	assert(slab->taken & bit);
	if (slab->taken == ALL) {
		link_out(&s->full, slab);
		link_in(&s->open, slab);
	}
	slab->taken &= ~bit;
	bool empty = slab->taken == 0;
	if (empty) {
		link_out(&s->open, slab);
		s->count--;
	}
	spin_unlock(&s->lock);
	if (empty)
		munmap(start_of(slab), SLAB_SIZE);
}

static void unmap_all(struct slab *slab)
{
	while (slab) {
		struct slab *next = slab->next;
		munmap(start_of(slab), SLAB_SIZE);
		slab = next;
	}
}

void slabs_fini(struct slabs *s)
{
	unmap_all(s->open);
	unmap_all(s->full);
	*s = (struct slabs){};
}
