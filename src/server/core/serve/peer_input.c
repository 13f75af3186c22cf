/* SPDX-License-Identifier: BSD-2-Clause */
#include <assert.h>
#include <string.h>

#include "core/coordinate/coordinate.h"
#include "core/seal/envelope.h"
#include "core/serve/handlers.h"
#include "core/subscribe/subscriptions.h"

static peer_handle_fn *const handlers[PEER_TYPE_END] = {
	[PEER_STORE] = peer_handle_store,
	[PEER_FETCH] = peer_handle_fetch,
	[PEER_SUBSCRIBE] = peer_handle_subscribe,
	[PEER_NOTED] = peer_handle_noted,
	[PEER_SWARM] = peer_handle_swarm,
	[PEER_STORE_PEER] = peer_handle_store,
	[PEER_PULL] = peer_handle_pull,
};

/* Whether a message is for the cluster's thread: for the membership or repair. */
static bool is_for_cluster(uint8_t type)
{
	return msg_is_between_servers(type) || (type >= PEER_BEAT && type <= PEER_REPORT) ||
	       (type >= PEER_COMPARE && type <= PEER_CONFIRM && type != PEER_PULL);
}

/* Handles one message; true when it is for the cluster's thread. */
static bool take_message(struct peer_request *rq, struct span message)
{
	uint8_t type = message.p[0];

	if (is_for_cluster(type))
		return true;
	if (type == PEER_PROVE || type == PEER_PROOF)
		return false;
	if (type < PEER_TYPE_END && handlers[type]) {
		if (peer_decode(message, &rq->msg) == MSG_GOOD)
			handlers[type](rq);
		else
			stats_inc(&rq->lane->stats, STATS_PEER_MALFORMED);
		return false;
	}
	/* The coordinator gets the remaining replies, and counts those that it has not asked
	 * for. */
	if (!subscriptions_take(rq->lane->subscriptions, rq->packet, rq->flow, message, rq->mail) &&
		!coordinator_take(rq->lane->coordinator, rq->now, rq->packet, message))
		stats_inc(&rq->lane->stats, STATS_PEER_MALFORMED);
	return false;
}

static bool take_packet(struct peer_request *rq)
{
	struct span rest = rq->packet->messages, message;
	bool for_cluster = false;

	while (peer_next(&rest, &message))
		for_cluster |= take_message(rq, message);
	if (rest.len != 0)
		stats_inc(&rq->lane->stats, STATS_PEER_MALFORMED);
	return for_cluster;
}

static void queued_packet_fill(struct queued_packet *p, const struct flow *flow, struct span bytes)
{
	assert(bytes.len <= sizeof(p->bytes));
	p->flow = *flow;
	p->len = bytes.len;
	memcpy(p->bytes, bytes.p, bytes.len);
}

bool lane_peer_input(struct lane *l, const struct now *now, const struct flow *flow, uint8_t *bytes,
	size_t len, struct outbox *out, struct queued_packet *queued)
{
	struct server *s = l->server;
	const struct view *view = atomic_load(&s->view);
	struct packet packet;

	assert(out->capacity - out->count >= LANE_OUT_MAX);
	if (!view || len > PACKET_MAX || !ip_is_unicast(&flow->remote.ip) || !flow->remote.port) {
		stats_inc(&l->stats, view ? STATS_PEER_LENGTH : STATS_PEER_NO_CLUSTER);
		return false;
	}
	queued->bare = seal_is_bare(s->seal, bytes, len);
	if (queued->bare) {
		queued_packet_fill(queued, flow, (struct span){bytes, len});
		return true;
	}

	struct mail mail = lane_mail(l, now, out, LANE_OUT_MAX);
	struct peer_request rq = {
		.lane = l,
		.server = s,
		.policy = atomic_load(&s->policy),
		.view = view,
		.now = now,
		.now_ms = now_mono_ms(now),
		.packet = &packet,
		.flow = flow,
		.mail = &mail,
	};
	bool for_cluster = envelope_open(s->seal, now, flow, bytes, len, &mail, &packet) &&
	                   take_packet(&rq);
	mail_flush(&mail);
	if (!for_cluster)
		return false;
	queued_packet_fill(queued, flow, packet.messages);
	queued->packet = packet;
	return true;
}
