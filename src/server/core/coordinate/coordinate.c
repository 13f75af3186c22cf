/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/coordinate.h"

#include <stdlib.h>

#include "core/coordinate/op.h"

struct coordinator *coordinator_new(struct lane *l, uint64_t random)
{
	struct coordinator *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->lane = l;
	rng_init(&c->rng, random);
	link_init(&c->open);
	link_init(&c->answering);
	link_init(&c->lingering);
	link_init(&c->ready);
	for (size_t i = 0; i < RING_SLOTS; i++) {
		link_init(&c->queues[i].ready);
		link_init(&c->queues[i].legs);
	}
	heap_init(&c->due, c->due_slots, OPS_MAX);
	hmap_init(&c->fingerprints, c->fingerprint_chains, OP_FINGERPRINTS);
	hmap_init(&c->ids, c->id_chains, LEGS_MAX);
	return c;
}

void coordinator_free(struct coordinator *c)
{
	if (!c)
		return;
	link_move_all(&c->open, &c->answering);
	link_move_all(&c->open, &c->lingering);
	while (!link_alone(&c->open))
		op_free(c, container_of(c->open.next, struct op, place));
	free(c);
}

bool coordinator_again(struct request *rq, uint64_t fingerprint)
{
	struct coordinator *c = rq->lane->coordinator;
	struct hmap_node *n = c ? hmap_first(&c->fingerprints, fingerprint) : NULL;

	if (!n)
		return false;
	struct op *op = container_of(n, struct op, by_fingerprint);
	stats_inc(&rq->lane->stats, STATS_REPEATS);
	if (request_proof(rq) > op->client.proof)
		op->client.proof = request_proof(rq);
	if (op->state == OP_OPEN && !op_is_read(op))
		write_asked_again(c, op, rq);
	/* The op has replied already, but not with full success, or the retry would not get here.
	 * Reply again, with the current status. */
	if (op->state == OP_LINGERING) {
		op->client.flow.came_us = rq->flow->came_us;
		op_answer_soon(c, op);
		op_schedule(c, op);
	}
	return true;
}

static uint64_t leg_id_of(const struct peer_msg *answer)
{
	if (answer->type == PEER_STORED)
		return answer->stored.id;
	return answer->type == PEER_FETCHED ? answer->fetched.id : answer->peers.id;
}

bool coordinator_take(
	struct coordinator *c, const struct now *now, const struct packet *pkt, struct span message)
{
	const struct view *v = atomic_load(&c->lane->server->view);
	struct peer_msg m;

	if (peer_decode(message, &m) != MSG_GOOD || !v)
		return false;
	if (m.type != PEER_STORED && m.type != PEER_FETCHED && m.type != PEER_PEERS)
		return false;
	bool read = m.type != PEER_STORED;
	struct hmap_node *n = hmap_first(&c->ids, leg_id_of(&m));
	struct leg *leg = n ? container_of(n, struct leg, by_id) : NULL;
	bool asked = leg && addr_equal(&leg->peer, &pkt->id) && op_is_read(leg->op) == read;
	if (asked && m.type == PEER_FETCHED && m.fetched.index < leg->count)
		read_fetched(c, v, leg, &m.fetched, pkt, now);
	else if (asked && m.type == PEER_PEERS && leg->op->swarms && m.peers.index < leg->count)
		read_peers(c, v, leg, &m.peers, pkt, now);
	else if (asked && !read && m.stored.statuses.len == leg->count)
		write_stored(c, v, leg, &m.stored, now);
	else
		op_count(c, STATS_CLUSTER_STRAYS);
	return true;
}

static void hurry_all(struct coordinator *c, const struct link *ring)
{
	for (struct link *at = ring->next; at != ring; at = at->next)
		heap_set(&c->due, &container_of(at, struct op, place)->due, 0);
}

/* When the members have changed, makes all ops due, so that they adapt to the new view. */
static void follow_view(struct coordinator *c, const struct view *v)
{
	if (c->epoch == v->epoch)
		return;
	c->epoch = v->epoch;
	hurry_all(c, &c->open);
	hurry_all(c, &c->answering);
	hurry_all(c, &c->lingering);
}

static void run_due(struct coordinator *c, const struct view *v, const struct now *now)
{
	for (int i = 0; i < OP_PER_TICK; i++) {
		struct heap_node *first = heap_first(&c->due);
		if (!first || first->key > now->mono_us)
			return;
		struct op *op = container_of(first, struct op, due);
		if (op_is_read(op))
			read_run(c, v, op, now);
		else
			write_run(c, v, op, now);
	}
}

/* Sends the replies of the ops that are ready, oldest first. Each datagram uses up one of the
 * budget mail->left. */
static void answer_ready(struct coordinator *c, const struct view *v, const struct now *now,
	struct mail *mail, struct outbox *out)
{
	while (!link_alone(&c->answering)) {
		struct op *op = container_of(c->answering.next, struct op, place);
		size_t before = out->count;
		if (op_answer_room(op) > mail_room(mail))
			return;
		op_answer(c, v, op, now, out);
		mail->left -= out->count - before;
	}
}

void coordinator_tick(
	struct coordinator *c, const struct now *now, struct mail *mail, struct outbox *out)
{
	const struct view *v = atomic_load(&c->lane->server->view);

	if (!v)
		return;
	follow_view(c, v);
	run_due(c, v, now);
	answer_ready(c, v, now, mail, out);
	op_send(c, v, now, mail);
}

uint64_t coordinator_deadline(const struct coordinator *c)
{
	const struct view *v = atomic_load(&c->lane->server->view);
	const struct heap_node *first = heap_first(&c->due);
	bool has_new_view = first && v && v->epoch != c->epoch;

	if (has_new_view || !link_alone(&c->ready) || !link_alone(&c->answering))
		return 0;
	return first ? first->key : NEVER;
}

bool coordinator_is_waited_for(const struct coordinator *c)
{
	return !link_alone(&c->open) || !link_alone(&c->answering);
}

void coordinator_finish(struct coordinator *c, const struct now *now)
{
	for (struct link *at = c->open.next; at != &c->open; at = at->next) {
		struct op *op = container_of(at, struct op, place);
		if (op_is_read(op))
			continue;
		op->end_us = now->mono_us;
		op_schedule(c, op);
	}
}
