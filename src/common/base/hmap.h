/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hmap: a hash table of nodes that live inside the caller's structs, found by a 64-bit fingerprint.
 *
 * The number of chains is fixed, so nothing is ever rehashed. Where strangers choose the keys, the
 * fingerprint must be a keyed hash. Different things may have the same fingerprint: the caller
 * tells them apart. The memory is the caller's; nothing here allocates.
 */
#ifndef DHT_BASE_HMAP_H
#define DHT_BASE_HMAP_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

struct hmap_node {
	struct hmap_node *next;
	uint64_t fingerprint;
};

struct hmap {
	struct hmap_node **chains;
	size_t mask;
};

/* Borrows chains, an array of `count` NULL pointers. count is a power of two. */
static inline void hmap_init(struct hmap *m, struct hmap_node **chains, size_t count)
{
	assert(count != 0 && (count & (count - 1)) == 0);
	*m = (struct hmap){.chains = chains, .mask = count - 1};
}

static inline void hmap_add(struct hmap *m, struct hmap_node *n, uint64_t fingerprint)
{
	struct hmap_node **chain = &m->chains[fingerprint & m->mask];

	n->fingerprint = fingerprint;
	n->next = *chain;
	*chain = n;
}

/* Removes n, which must be in the table. */
static inline void hmap_remove(struct hmap *m, struct hmap_node *n)
{
	struct hmap_node **at = &m->chains[n->fingerprint & m->mask];

	while (*at != n) {
		assert(*at);
		at = &(*at)->next;
	}
	*at = n->next;
}

/* The first node from n on that has this fingerprint, NULL when there is none. */
static inline struct hmap_node *hmap_from(struct hmap_node *n, uint64_t fingerprint)
{
	while (n && n->fingerprint != fingerprint)
		n = n->next;
	return n;
}

static inline struct hmap_node *hmap_first(const struct hmap *m, uint64_t fingerprint)
{
	return hmap_from(m->chains[fingerprint & m->mask], fingerprint);
}

/* The next one with the same fingerprint as n. */
static inline struct hmap_node *hmap_next(const struct hmap_node *n)
{
	return hmap_from(n->next, n->fingerprint);
}

#endif
