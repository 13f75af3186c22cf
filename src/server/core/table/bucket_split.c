/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/table/bucket_split.h"

#include <assert.h>
#include <string.h>

uint64_t element_hash(const struct packed *e, enum family f)
{
	struct ip ip = packed_ip(e, f);

	return provider_hash64(&ip, e->port);
}

static bool ranks_before(const struct ranked *a, const struct ranked *b, enum family f)
{
	if (a->hash != b->hash)
		return a->hash < b->hash;
	int order = memcmp(a->e->ip, b->e->ip, family_ip_len(f));
	return order ? order < 0 : a->e->port < b->e->port;
}

void rank_in(struct ranked *ranked, uint32_t n, struct ranked new, enum family f)
{
	for (; n > 0 && ranks_before(&new, &ranked[n - 1], f); n--)
		ranked[n] = ranked[n - 1];
	ranked[n] = new;
}

uint32_t bucket_rank(
	const struct bucket *bucket, enum family f, struct ranked out[static BUCKET_MAX])
{
	uint32_t n = bucket->count;

	for (uint32_t i = 0; i < n; i++) {
		const struct packed *e = bucket_at(bucket, f, i);
		rank_in(out, i, (struct ranked){.hash = element_hash(e, f), .e = e}, f);
	}
	return n;
}

void hand_pick_up(struct hand *hand, const struct bucket *bucket, enum family f)
{
	for (uint32_t i = 0; i < bucket->count; i++) {
		const struct packed *e = bucket_at(bucket, f, i);
		hand->hash[hand->n] = element_hash(e, f);
		hand->p[hand->n++] = element_get(e, f);
	}
}

void hand_deal(const struct hand *hand, struct bucket *low, struct bucket *high, enum family f,
	uint64_t from)
{
	*low = *high = (struct bucket){.earliest = EXPIRY_NONE};
	for (uint32_t i = 0; i < hand->n; i++)
		bucket_push(hand->hash[i] < from ? low : high, f, &hand->p[i]);
}

uint32_t hand_count_below(const struct hand *hand, uint64_t hash)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < hand->n; i++)
		n += hand->hash[i] < hash;
	return n;
}

uint64_t cut_between(uint64_t a, uint64_t b)
{
	uint64_t upper = a > b ? a : b;

	return is_alike(a, b) ? upper : upper >> PROVIDER_HASH_REST << PROVIDER_HASH_REST;
}

static bool may_cut(uint64_t a, uint64_t b, bool alike)
{
	return a != b && is_alike(a, b) == alike;
}

/* Finds the split point nearest to the middle of the sorted hashes. `alike` says whether to split
 * between two neighbours that are alike (bucket_split.h) or between two that are not. Returns 0 if
 * there is no such point. */
static uint64_t cut_sorted(const uint64_t *sorted, uint32_t n, bool alike)
{
	for (uint32_t off = 0; off <= n / 2; off++) {
		uint32_t left = n / 2 - off, right = n / 2 + off;
		if (left > 0 && may_cut(sorted[left - 1], sorted[left], alike))
			return cut_between(sorted[left - 1], sorted[left]);
		if (right < n && may_cut(sorted[right - 1], sorted[right], alike))
			return cut_between(sorted[right - 1], sorted[right]);
	}
	return 0;
}

uint64_t hand_cut(const struct hand *hand)
{
	uint64_t sorted[2 * BUCKET_MAX];
	uint32_t n = hand->n;

	assert(n > 1);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t at = i;
		for (; at > 0 && hand->hash[i] < sorted[at - 1]; at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = hand->hash[i];
	}
	uint64_t from = cut_sorted(sorted, n, false);
	return from ? from : cut_sorted(sorted, n, true);
}
