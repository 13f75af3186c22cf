/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/err.h"
#include "core/reply/change.h"
#include "core/reply/save.h"
#include "core/serve/handlers.h"
#include "core/state/apply.h"

/* Whether the table has a newer version than the record in the STORE. If so, raises *newer to at
 * least that version. */
static bool stood_in_the_way(struct peer_request *rq, const struct table_key *key, uint64_t *newer)
{
	const struct peer_store *m = &rq->msg.store;
	uint64_t there = version_order(
		table_version(rq->server->table, key, &m->ip, m->port, rq->now_ms));

	if (there <= version_order(m->version))
		return false;
	if (there > *newer)
		*newer = there;
	return true;
}

/* Whether the record has expired on arrival. To allow for clock skew, a record expires here
 * slightly earlier than at the sender, so that can happen with a short TTL. The sender must then
 * not count this server's copy. */
static bool record_is_over(const struct peer_request *rq, const struct record *r)
{
	return !version_is_withdrawal(r->version) && r->expiry_ms <= rq->now_ms;
}

/* An expired record still ends the older versions, which may have a longer TTL. Its own version is
 * left alone, because other servers may rightly keep that a moment longer. The tombstone is stored
 * only in place of an older version, and lasts as long as that would have. */
static void end_older(struct peer_request *rq, const struct table_key *key, const struct record *r)
{
	struct record tombstone = *r;

	tombstone.version = version_tombstone_before(r->version);
	(void)lane_apply_foreign(rq->lane, key, &tombstone, TABLE_CLIENT, rq->now);
}

static enum peer_store_status apply_one(struct peer_request *rq, const struct table_key *key,
	const struct record *r, uint64_t *newer)
{
	enum table_origin origin = rq->msg.type == PEER_STORE_PEER ? TABLE_PEER : TABLE_CLIENT;

	/* The hash is blocked here, but not at the sender. Report 'full': of the statuses that all
	 * versions know, only that one lets the sender reply to its client at once. */
	if (change_is_blocked(rq->lane, r, key))
		return PEER_STORE_FULL;
	if (record_is_over(rq, r)) {
		end_older(rq, key, r);
		return PEER_STORE_REFUSED;
	}
	int change = lane_apply_foreign(rq->lane, key, r, origin, rq->now);
	if (change == DHT_EINVAL || change == DHT_EBUSY)
		return PEER_STORE_REFUSED;
	if (change < 0)
		return PEER_STORE_FULL;
	if (!view_owns(rq->view, key->partition, rq->view->self))
		return PEER_STORE_NOT_OWNER;
	if (change == TABLE_UNCHANGED && stood_in_the_way(rq, key, newer))
		return PEER_STORE_NEWER;
	return PEER_STORE_KEPT;
}

/* A second copy of the same STORE changes nothing and gets the same answer. */
void peer_handle_store(struct peer_request *rq)
{
	const struct peer_store *m = &rq->msg.store;
	struct table_key keys[UINT8_MAX];
	uint8_t statuses[UINT8_MAX];
	uint64_t newer = 0;
	size_t n = lane_keys_of(rq->lane, m->hashes.items, keys);
	struct record r = {
		.ip = m->ip,
		.port = m->port,
		.version = m->version,
		.expiry_ms = packet_expiry_ms(rq->packet, m->life_ms),
	};

	for (size_t i = 0; i < n; i++)
		statuses[i] = (uint8_t)apply_one(rq, &keys[i], &r, &newer);
	stats_inc(&rq->lane->stats, STATS_CLUSTER_STORES_TAKEN);
	stored_when_saved(rq, newer, statuses, n);
}
