/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * providers: the providers of one hash as they come in, page by page.
 *
 * The last page of a range of cursors reaches into the next range, so the same provider can be on
 * two pages. The list is limited to PROVIDERS_MAX, far above what any server stores, so that a
 * server cannot make it grow without end.
 */
#ifndef DHT_CLIENT_PROVIDERS_H
#define DHT_CLIENT_PROVIDERS_H

#include <stddef.h>

#include "base/rng.h"
#include "client/dht.h"

#define PROVIDERS_MAX (1u << 20)

struct providers {
	struct dht_provider *items;
	size_t count, capacity;
};

/* 0, DHT_ERR_MEMORY, or DHT_ERR_PROTOCOL when there are PROVIDERS_MAX already. */
int providers_add(struct providers *p, const struct dht_provider *one);

/* Compares by address, then port; the result is below, at or above 0. */
int provider_compare(const struct dht_provider *a, const struct dht_provider *b);

void providers_sort(struct dht_provider *items, size_t count);

/* Of providers with equal address and port, keeps the one that lives longest, in the position of
 * the first. Returns 0 or DHT_ERR_MEMORY. */
int providers_unique(struct providers *p, struct rng *rng);

/* Shuffles the list, so that not everybody goes to the same provider first. */
void providers_mix(struct providers *p, struct rng *rng);

/* Empties the list and frees its memory. */
void providers_fini(struct providers *p);

#endif
