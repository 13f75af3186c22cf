/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/serve/server.h"
#include "wire/tracker.h"

#define BATCH 32

/* The offset of the first hash in each type of request. If `counted`, a length byte comes first;
 * otherwise the hash takes the rest of the datagram. */
static const struct place {
	uint8_t at; /* 0: it has none */
	bool counted;
} places[MSG_TYPE_COUNT] = {
	[MSG_GET] = {MSG_HEADER_LEN, false},
	[MSG_PUT] = {MSG_HEADER_LEN + 16, false},
	[MSG_WANT] = {MSG_HEADER_LEN, false},
	[MSG_LOOKUP] = {MSG_HEADER_LEN + MSG_TXID_LEN + 2 + 4 + 1, true},
	[MSG_ANNOUNCE] = {MSG_HEADER_LEN + MSG_TXID_LEN + 4 + 2 + 16 + 1, true},
	[MSG_WITHDRAW] = {MSG_HEADER_LEN + MSG_TXID_LEN + 2 + 16 + 1, true},
};

/* Finds the first hash of a datagram without validating it. A wrong guess only wastes a
 * prefetch. */
static bool first_hash(struct span d, struct span *hash)
{
	if (d.len == 0 || d.p[0] >= MSG_TYPE_COUNT || places[d.p[0]].at == 0)
		return false;
	const struct place *place = &places[d.p[0]];
	if (d.len <= place->at)
		return false;
	*hash = (struct span){.p = d.p + place->at, .len = d.len - place->at};
	if (place->counted) {
		size_t len = *hash->p++;
		if (len >= hash->len)
			return false;
		hash->len = len;
	}
	return hash_len_ok(hash->len);
}

/* Like first_hash(), for a BitTorrent client's datagram. */
static bool info_hash(struct span d, struct span *hash)
{
	if (d.len < TRACKER_SCRAPE_LEN + TRACKER_HASH_LEN)
		return false;
	*hash = (struct span){.p = d.p + TRACKER_SCRAPE_LEN, .len = TRACKER_HASH_LEN};
	return true;
}

void lane_prefetch(struct lane *l, bool tracker, const struct span *datagrams, size_t n)
{
	struct table_key keys[BATCH];
	size_t found = 0;
	struct span hash;

	for (size_t i = 0; i < n; i++) {
		if (!(tracker ? info_hash : first_hash)(datagrams[i], &hash))
			continue;
		keys[found++] = table_key_of(hash);
		if (found == BATCH) {
			lane_prefetch_keys(l, keys, found);
			found = 0;
		}
	}
	lane_prefetch_keys(l, keys, found);
}
