/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/providers.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

int providers_add(struct providers *p, const struct dht_provider *one)
{
	if (p->count == PROVIDERS_MAX)
		return DHT_ERR_PROTOCOL;
	if (p->count == p->capacity) {
		size_t capacity = p->capacity ? 2 * p->capacity : 4;
		void *items = realloc(p->items, capacity * sizeof(*p->items));
		if (!items)
			return DHT_ERR_MEMORY;
		p->items = items;
		p->capacity = capacity;
	}
	p->items[p->count++] = *one;
	return 0;
}

int provider_compare(const struct dht_provider *a, const struct dht_provider *b)
{
	int order = memcmp(a->ip, b->ip, sizeof(a->ip));

	return order ? order : (a->port > b->port) - (a->port < b->port);
}

static int compare_for_sort(const void *a, const void *b)
{
	return provider_compare(a, b);
}

void providers_sort(struct dht_provider *items, size_t count)
{
	if (count > 1)
		qsort(items, count, sizeof(*items), compare_for_sort);
}

int providers_unique(struct providers *p, struct rng *rng)
{
	if (p->count < 2)
		return 0;
	/* A hash set of the positions of those that are kept, counted from 1. Its key is random,
	 * because strangers choose the addresses. */
	size_t mask = (4u << (31 - __builtin_clz((unsigned)p->count))) - 1;
	uint32_t *slots = calloc(mask + 1, sizeof(*slots)), kept = 0;
	uint64_t key = rng_u64(rng);

	if (!slots)
		return DHT_ERR_MEMORY;
	for (const struct dht_provider *one = p->items; one < p->items + p->count; one++) {
		uint64_t hash = rng_mix(rng_mix(key ^ load_be64(one->ip)) ^ load_be64(one->ip + 8));
		size_t at = rng_mix(hash ^ one->port) & mask;
		while (slots[at] && provider_compare(&p->items[slots[at] - 1], one) != 0)
			at = (at + 1) & mask;
		if (!slots[at])
			slots[at] = ++kept;
		else if (p->items[slots[at] - 1].ttl_s >= one->ttl_s)
			continue;
		p->items[slots[at] - 1] = *one;
	}
	p->count = kept;
	free(slots);
	return 0;
}

void providers_mix(struct providers *p, struct rng *rng)
{
	for (size_t left = p->count; left > 1; left--) {
		size_t i = rng_below(rng, (uint32_t)left);
		struct dht_provider last = p->items[left - 1];
		p->items[left - 1] = p->items[i];
		p->items[i] = last;
	}
}

void providers_fini(struct providers *p)
{
	free(p->items);
	*p = (struct providers){};
}
