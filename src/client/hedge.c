/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Hedged lookups: a lookup that has no answer after a short delay goes to another server too, and
 * the first answer counts.
 *
 *     sent ──delay──▶ a second server ──delay──▶ a third ── … ──▶ the try's timeout
 *
 * A hedge is no retry. The batch stays at its server, and neither its timeout nor the window
 * changes. The server that answers first becomes the preferred one, also for writes. Writes are
 * never hedged: a copy that another server carries out late could undo a later change.
 *
 * A budget keeps hedges from multiplying the load on a cluster that is slow as a whole. A hedge
 * costs HEDGE_COST, each answered lookup earns 1, and a hedge that wins is refunded. The budget
 * starts full, with enough for one window of lookups.
 */
#include "client/state.h"

#define HEDGE_COST 128
#define HEDGES_MAX 2 /* for one batch */

static uint32_t full_budget(const struct requester *r)
{
	return (r->window + HEDGES_MAX) * HEDGE_COST;
}

/* Whether the batch may be sent to a further server. If some of its hashes were answered, its
 * server is alive. The cursor of a later page belongs to one server. */
static bool may_hedge(const struct requester *r, const struct batch *b)
{
	return r->hedge_ms != 0 && b->kind == REQUEST_GET && !b->plain && !b->pinned &&
	       b->hedges < HEDGES_MAX && b->hedges + 1U < b->tries_max && !batch_has_gaps(b) &&
	       b->requests[0]->cursor == 0;
}

/* Returns a server that has not got the batch and has not failed recently, or b's own server if
 * there is none. The caller's servers come before the learned ones. */
static uint32_t hedge_server(const struct requester *r, const struct batch *b)
{
	uint32_t start = b->server < r->own_count ? b->server : 0;

	for (uint32_t k = 0; k < r->server_count; k++) {
		uint32_t i = k < r->own_count ? (start + k) % r->own_count : k;
		if (!(b->asked >> i & 1) && !servers_avoided(r, i))
			return i;
	}
	return b->server;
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
		};
		b->sent_count++;
		return true;
	}
	return false;
}

void hedge_heard(struct requester *r, const struct batch *b, uint32_t server)
{
	uint64_t took_us = r->now.mono_us - b->sent_us;
	uint32_t earned = server != b->server && (b->hedged >> server & 1) ? HEDGE_COST : 1;

	/* An answer may take several datagrams. Only the first one counts. */
	if (batch_has_gaps(b))
		return;
	r->hedge_spent -= earned < r->hedge_spent ? earned : r->hedge_spent;
	/* After a retry it is not known which datagram was answered (Karn's algorithm). */
	if (server == b->server && b->tries == 1)
		r->lookup_us = r->lookup_us ? (7 * r->lookup_us + took_us) / 8 : took_us;
}
