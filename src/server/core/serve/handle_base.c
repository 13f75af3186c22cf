/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/err.h"
#include "core/reply/change.h"
#include "core/coordinate/coordinate.h"
#include "core/reply/reply.h"
#include "core/serve/handlers.h"
#include "core/subscribe/subscriptions.h"
#include "core/state/authority.h"
#include "wire/list.h"

enum stats_id handle_get(struct request *rq)
{
	struct table_key key = table_key_of(rq->msg.get.hash);
	const struct view *v = request_view(rq);
	enum sure sure = authority_sure(&rq->server->parts, v, key.partition);
	size_t room = have_room_unproven(rq);
	uint32_t total;
	size_t len = have_build(rq->lane, rq->out, &key, room, rq->now_ms, &total);
	size_t enough = sure == SURE_OF_SOME ? have_fit(have_room(rq)) : 0;

	if (!authority_still_sure(&rq->server->parts, v, key.partition, sure, total, enough)) {
		if (coordinator_get(rq, v, have_room(rq)))
			return STATS_REQUEST_GET;
		/* Too busy to ask other servers. Return the providers that this server has, but
		 * never an empty reply, which could be false. */
		if (total == 0)
			return STATS_DROP_BUSY;
	}
	/* Most hashes have few providers; only when they do not fit is it worth checking whether
	 * the source has proven its address. */
	if (total > have_fit(room) && request_proven(rq))
		len = have_build(
			rq->lane, rq->out, &key, rq->policy->max_datagram, rq->now_ms, &total);
	if (!rq->flow->own)
		stats_inc(&rq->lane->stats, total ? STATS_HITS : STATS_MISSES);
	outbox_push(rq->out, rq->flow, len);
	return STATS_REQUEST_GET;
}

enum stats_id handle_put(struct request *rq)
{
	const struct policy *policy = rq->policy;
	const struct msg_put *put = &rq->msg.put;

	if (!policy->base_put)
		return STATS_DROP_POLICY;
	enum stats_id refused = change_may_put(rq, &put->ip);
	if (refused != DISPATCH_NEXT)
		return refused;

	struct table_key key = table_key_of(put->hash);
	const struct view *v = request_view(rq);
	struct change change = {.record = {.ip = put->ip}, .ttl_s = policy->ttl_s};

	change_stamp(rq, &change);
	if (change_is_blocked(rq->lane, &change.record, &key))
		return STATS_DROP_BLOCKED;
	if (!v) {
		int done = change_here(rq, &change, &key);
		return done >= 0           ? STATS_REQUEST_PUT
		       : done == DHT_EBUSY ? STATS_DROP_BUSY
		                           : STATS_DROP_FULL;
	}
	uint8_t item[1 + HASH_MAX];
	change.hashes = hash_list_of(put->hash, item);
	return coordinator_write(rq, v, &change, 0, NULL) ? STATS_REQUEST_PUT : STATS_DROP_BUSY;
}

/*
 * The table is read again after the WANT is registered, because a provider that arrives just before
 * that would be missed. A provider that arrives later triggers the WANT, and the next lane that
 * polls for events sends the HAVE. If other servers are asked and have a provider, this lane's
 * coordinator sends the HAVE, unless the WANT was triggered first.
 */
int want_answer(struct lane *l, struct outbox *out, const struct table_key *key,
	const struct flow *flow, size_t room, uint64_t until_ms, const struct now *now)
{
	struct watch *watch = l->server->watch;
	const struct view *v = lane_view(l);
	/* An incomplete copy may have providers that were withdrawn. */
	bool own = authority_sure(&l->server->parts, v, key->partition) != SURE_OF_NOTHING;
	uint64_t now_ms = now_mono_ms(now);
	uint32_t total = 0;
	size_t len = own ? have_build(l, out, key, room, now_ms, &total) : 0;

	if (total) {
		if (watch_any(watch, key->partition))
			watch_unwant(watch, key, &flow->remote);
		outbox_push(out, flow, len);
		return 0;
	}
	int err = watch_want(watch, key, flow, room, until_ms);
	if (err)
		return err;
	/* lane_watches() counts its own failure. Even without the subscription, a PUT to this
	 * server triggers the WANT. */
	(void)lane_watches(l, key, false, now_ms);
	if (own)
		len = have_build(l, out, key, room, now_ms, &total);
	if (total) {
		if (watch_unwant(watch, key, &flow->remote))
			outbox_push(out, flow, len);
		return 0;
	}
	if (v && l->coordinator && !authority_denies_alone(&l->server->parts, v, key->partition))
		coordinator_want(l, v, key->hash, flow, room, now);
	return 0;
}

enum stats_id handle_want(struct request *rq)
{
	struct table_key key = table_key_of(rq->msg.want.hash);
	uint64_t until_ms = rq->now_ms + UINT64_C(1000) * rq->policy->want_ttl_s;
	int err = want_answer(rq->lane, rq->out, &key, rq->flow, have_room(rq), until_ms, rq->now);

	return err ? STATS_DROP_FULL : STATS_REQUEST_WANT;
}

enum stats_id handle_exit(struct request *rq)
{
	/* The password travels unencrypted, so anybody who has read it could use it: the source
	 * must be proven too. */
	return request_proven(rq) ? STATS_REQUEST_EXIT : STATS_DROP_EXIT_REFUSED;
}
