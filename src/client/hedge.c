/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Hedged lookups: a lookup that has no answer after a short delay goes to another server too, and
 * the first answer counts.
 *
 *     sent ──delay──▶ a second server ──delay──▶ a third ── … ──▶ the try's timeout
 *
 * A hedge is no retry. The batch stays at its server, and neither its timeout nor the window
 * changes. Writes are never hedged: a copy that another server carries out late could undo a later
 * change. Nor does a hedge move them, as another server may see us under another address.
 *
 * Lookups make a detour to the server whose hedge has won. The detour is short, because one lost
 * datagram says little, and the winner may have left the cluster. It lasts for one timeout, and
 * twice as long each time that the preferred server is still silent afterwards.
 *
 * A budget keeps hedges from multiplying the load on a cluster that is slow as a whole. A hedge
 * costs HEDGE_COST, each answered lookup earns 1, and a hedge that wins is refunded. The budget
 * starts full, with enough for one window of lookups.
 */
#include "client/requester_impl.h"

#define HEDGE_COST    128
#define HEDGES_MAX    2 /* for one batch */
#define DETOUR_MAX_US (10 * US_PER_S)

static uint32_t full_budget(const struct requester *r)
{
	return (r->window + HEDGES_MAX) * HEDGE_COST;
}

/* Whether the batch may be sent to a further server. If some of its hashes were answered, its
 * server is alive. */
static bool may_hedge(const struct requester *r, const struct batch *b)
{
	return r->hedge_ms != 0 && b->kind == REQUEST_GET && !b->plain && !b->pinned &&
	       b->hedges < HEDGES_MAX && b->hedges + 1U < b->tries_max && !batch_has_gaps(b);
}

static uint32_t doubt_of(const struct requester *r, uint32_t i)
{
	return r->servers[i].silent + (servers_outdated(r, i) ? UINT8_MAX + 1U : 0);
}

/* Returns a server that has not got the batch and has not failed recently, or b's own server if
 * there is none. It takes the least silent one, and a current one before any other. Among equals
 * the caller's servers come first, but a second hedge goes to the last that was learned: the older
 * ones may all have been replaced. */
static uint32_t hedge_server(const struct requester *r, const struct batch *b)
{
	uint32_t start = b->server < r->own_count ? b->server : 0, best = b->server;

	for (uint32_t k = 0; k < r->server_count; k++) {
		uint32_t i = k < r->own_count ? (start + k) % r->own_count : k;
		bool wins_tie = b->hedges > 0 && i >= r->own_count;
		if (b->asked >> i & 1 || servers_avoided(r, i))
			continue;
		if (best == b->server || doubt_of(r, i) < doubt_of(r, best) + wins_tie)
			best = i;
	}
	return best;
}

uint64_t hedge_deadline(const struct requester *r, const struct batch *b)
{
	uint64_t delay_us = r->hedge_ms * US_PER_MS;

	if (r->server_count == 1 || !may_hedge(r, b))
		return b->timeout_us;
	if (delay_us < 2 * r->lookup_us)
		delay_us = 2 * r->lookup_us;
	return r->now.mono_us + delay_us < b->timeout_us ? r->now.mono_us + delay_us
	                                                 : b->timeout_us;
}

void hedge_queue(struct requester *r, struct batch *b, uint32_t server)
{
	b->asked |= UINT64_C(1) << server;
	b->hedged |= UINT64_C(1) << server;
	b->hedge_to = server;
	if (link_alone(&b->hedge_link))
		link_append(&r->hedges, &b->hedge_link);
}

void hedge_due(struct requester *r, struct batch *b)
{
	uint32_t server = hedge_server(r, b);

	if (server == b->server || !may_hedge(r, b) || r->hold_us != 0 ||
		r->hedge_spent + HEDGE_COST > full_budget(r)) {
		batch_set(r, b, BATCH_FLYING, b->timeout_us);
		return;
	}
	r->hedge_spent += HEDGE_COST;
	b->hedges++;
	batch_set(r, b, BATCH_FLYING, hedge_deadline(r, b));
	hedge_queue(r, b, server);
}

bool hedge_output(struct requester *r, uint8_t *bytes, struct requester_datagram *out)
{
	while (!link_alone(&r->hedges)) {
		struct batch *b = container_of(r->hedges.next, struct batch, hedge_link);
		link_remove(&b->hedge_link);
		if (batch_has_gaps(b))
			continue;
		*out = (struct requester_datagram){
			.len = compose_batch(r, b, b->hedge_to, bytes),
			.server = b->hedge_to,
			.path.generation = r->slots[0].generation,
		};
		b->sent_count++;
		return true;
	}
	return false;
}

bool hedge_went_to(const struct batch *b, uint32_t server)
{
	return server != b->server && (b->hedged >> server & 1);
}

static void count_silent(struct requester *r, const struct batch *b, uint32_t heard)
{
	for (uint32_t i = 0; i < r->server_count; i++)
		if (i != heard && (b->asked >> i & 1) && r->servers[i].silent < UINT8_MAX)
			r->servers[i].silent++;
}

static void make_detour(struct requester *r, uint32_t server)
{
	uint64_t us = r->detour_us ? 2 * r->detour_us : r->timeout_ms * US_PER_MS;

	r->detour = server;
	if (r->now.mono_us < r->detour_until_us)
		return;
	r->detour_us = us < DETOUR_MAX_US ? us : DETOUR_MAX_US;
	r->detour_until_us = r->now.mono_us + r->detour_us;
}

void hedge_heard(struct requester *r, const struct batch *b, uint32_t server)
{
	uint64_t took_us = r->now.mono_us - b->sent_us;
	uint32_t earned = hedge_went_to(b, server) ? HEDGE_COST : 1;

	/* An answer may take several datagrams. Only the first one counts. */
	if (batch_has_gaps(b))
		return;
	r->hedge_spent -= earned < r->hedge_spent ? earned : r->hedge_spent;
	if (b->hedged)
		count_silent(r, b, server);
	if (hedge_went_to(b, server) && server != r->preferred)
		make_detour(r, server);
	/* After a retry it is not known which datagram was answered (Karn's algorithm). */
	if (server == b->server && b->tries == 1)
		r->lookup_us = r->lookup_us ? (7 * r->lookup_us + took_us) / 8 : took_us;
}
