/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/op.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/state/apply.h"
#include "wire/tracker.h"

bool found_add(struct coordinator *c, struct op_hash *h, const struct record *r)
{
	struct found *f = c->found < FOUND_MAX ? malloc(sizeof(*f)) : NULL;

	if (!f) {
		op_count(c, STATS_CLUSTER_OPS_CUT);
		return false;
	}
	*f = (struct found){.next = h->found, .record = *r};
	h->found = f;
	c->found++;
	return true;
}

void found_drop(struct coordinator *c, struct op_hash *h)
{
	while (h->found) {
		struct found *f = h->found;
		h->found = f->next;
		free(f);
		c->found--;
	}
}

static bool is_among(const uint8_t *peers, size_t count, const uint8_t *peer, size_t len)
{
	for (size_t i = 0; i < count; i++)
		if (memcmp(peers + i * len, peer, len) == 0)
			return true;
	return false;
}

/* An owner chooses peers at random, so its reply to a retry may repeat some. Duplicates are
 * skipped. */
void swarm_add(struct coordinator *c, struct op *op, struct span peers)
{
	size_t len = tracker_peer_len(ip_is_v4(&op->client.flow.remote.ip));
	size_t max = op->client.tracker.peers, earlier_ones = op->peer_count;

	if (peers.len == 0 || max == 0)
		return;
	if (!op->peers)
		op->peers = malloc(max * len);
	if (!op->peers) {
		op_count(c, STATS_CLUSTER_OPS_CUT);
		return;
	}
	for (size_t at = 0; at + len <= peers.len && op->peer_count < max; at += len)
		if (!is_among(op->peers, earlier_ones, peers.p + at, len))
			memcpy(op->peers + op->peer_count++ * len, peers.p + at, len);
}

/* Makes room by giving up the oldest op for which no client waits any longer. */
static bool evict(struct coordinator *c)
{
	if (link_alone(&c->lingering))
		return false;
	op_free(c, container_of(c->lingering.next, struct op, place));
	op_count(c, STATS_CLUSTER_OPS_CUT);
	return true;
}

static bool has_room(const struct coordinator *c, size_t hashes)
{
	return c->ops < OPS_MAX && c->hashes + hashes <= HASHES_MAX;
}

/* Whether reads have more than so many eighths of the ops, or of their hashes. */
static bool reads_exceed(const struct coordinator *c, uint32_t eighths)
{
	return c->reads > eighths * READS_WAITING || c->read_hashes > eighths * (HASHES_MAX / 8);
}

bool op_few_wait(const struct coordinator *c)
{
	return !reads_exceed(c, 1);
}

bool op_crowds_out(const struct coordinator *c, const struct op *op)
{
	unsigned hits = 0;

	for (unsigned i = 0; i < op->count; i++)
		hits += (op->hashes[i].flags & READ_DONE) != 0;
	return hits < op->count && reads_exceed(c, hits ? 6 : 4);
}

struct op *op_new(struct coordinator *c, const struct client *client,
	const struct hash_list *hashes, const struct now *now)
{
	struct table_key keys[OP_HASHES];
	struct op *op = NULL;

	while (!has_room(c, hashes->count) && evict(c))
		;
	if (has_room(c, hashes->count))
		op = calloc(1, sizeof(*op) + hashes->count * sizeof(op->hashes[0]));
	if (!op) {
		op_count(c, STATS_CLUSTER_OPS_REFUSED);
		return NULL;
	}
	op->client = *client;
	op->state = OP_OPEN;
	op->salt = (uint32_t)rng_u64(&c->rng);
	op->start_us = now->mono_us;
	op->end_us = now->mono_us + (op_is_read(op) ? OP_READ_MS : OP_WRITE_MS) * UINT64_C(1000);
	op->again_us = NEVER;
	link_init(&op->legs);
	link_append(&c->open, &op->place);
	op->count = (uint8_t)lane_keys_of(c->lane, hashes->items, keys);
	for (unsigned i = 0; i < op->count; i++) {
		struct op_hash *h = &op->hashes[i];
		h->h = keys[i].h;
		h->partition = (uint16_t)keys[i].partition;
		h->hash = hash_of(keys[i].hash);
	}
	c->ops++;
	c->hashes += op->count;
	c->reads += op_is_read(op);
	c->read_hashes += op_is_read(op) ? op->count : 0;
	return op;
}

void leg_free(struct coordinator *c, struct leg *leg)
{
	link_remove(&leg->in_queue);
	link_remove(&leg->in_op);
	hmap_remove(&c->ids, &leg->by_id);
	free(leg);
	c->legs--;
}

/* Leaves hash i of a write to repair. Repair starts from this server's own copy, so a server that
 * is no owner keeps the tombstone of a withdrawal, until all owners have confirmed it. It keeps no
 * announcement: that would take the room of records that it owns. */
static void leave_to_repair(struct coordinator *c, const struct op *op, unsigned i)
{
	struct server *s = c->lane->server;
	struct table_key key = op_key(&op->hashes[i]);

	marks_set(&s->uneven, key.partition);
	if (op->hashes[i].flags & WRITE_KEPT || op->client.type != MSG_WITHDRAW)
		return;
	if (lane_apply_from(c->lane, &key, &op->record, op->origin, op->start_us / 1000) >= 0)
		marks_set(&s->imported, key.partition);
}

/* An owner that has not confirmed a write may lack the change without knowing it. */
static void note_uneven(struct coordinator *c, const struct op *op)
{
	for (const struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		for (unsigned i = 0; i < op->count; i++)
			if (leg->of[i] & LEG_WAITS)
				leave_to_repair(c, op, i);
}

void op_free(struct coordinator *c, struct op *op)
{
	if (!op_is_read(op))
		note_uneven(c, op);
	while (!link_alone(&op->legs))
		leg_free(c, leg_first(op));
	for (unsigned i = 0; i < op->count; i++)
		found_drop(c, &op->hashes[i]);
	if (op->has_fingerprint)
		hmap_remove(&c->fingerprints, &op->by_fingerprint);
	heap_remove(&c->due, &op->due);
	link_remove(&op->place);
	c->ops--;
	c->hashes -= op->count;
	c->reads -= op_is_read(op);
	c->read_hashes -= op_is_read(op) ? op->count : 0;
	free(op->peers);
	free(op);
}

void op_set_fingerprint(struct coordinator *c, struct op *op, uint64_t fingerprint)
{
	assert(!op->has_fingerprint);
	op->has_fingerprint = true;
	hmap_add(&c->fingerprints, &op->by_fingerprint, fingerprint);
}

/* Moves an op to the list for its new state. */
static void op_enter(struct op *op, enum op_state state, struct link *ring)
{
	link_remove(&op->place);
	link_append(ring, &op->place);
	op->state = state;
}

void op_answer_soon(struct coordinator *c, struct op *op)
{
	if (op->state != OP_ANSWERING)
		op_enter(op, OP_ANSWERING, &c->answering);
}

void op_linger(struct coordinator *c, struct op *op, uint64_t now_us)
{
	op_enter(op, OP_LINGERING, &c->lingering);
	op->end_us = now_us + OP_LINGER_MS * UINT64_C(1000);
}

void op_schedule(struct coordinator *c, struct op *op)
{
	bool answering = op->state == OP_ANSWERING;
	uint64_t due_us = earlier(answering ? NEVER : op->end_us, op->again_us);

	for (const struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		due_us = earlier(due_us, leg->due_us);
	if (due_us == NEVER || (answering && op_is_read(op)))
		heap_remove(&c->due, &op->due);
	else
		heap_set(&c->due, &op->due, due_us);
}

/* Makes an empty leg to a member. Returns NULL at the limit of legs. */
static struct leg *leg_new(
	struct coordinator *c, struct op *op, const struct view *v, uint16_t slot)
{
	/* At the limit, give up writes that only wait for their last replicas, but never the op
	 * that needs the leg. */
	while (c->legs == LEGS_MAX && c->lingering.next != &op->place && evict(c))
		;
	struct leg *leg = c->legs < LEGS_MAX ? calloc(1, sizeof(*leg) + op->count) : NULL;
	if (!leg) {
		op_count(c, STATS_CLUSTER_OPS_CUT);
		return NULL;
	}
	leg->op = op;
	leg->peer = v->members[slot].id;
	leg->slot = slot;
	leg->due_us = NEVER;
	c->legs++;
	link_append(&op->legs, &leg->in_op);
	link_init(&leg->in_queue);
	hmap_add(&c->ids, &leg->by_id, rng_u64(&c->rng));
	leg_queue(c, leg);
	return leg;
}

size_t op_inside(const struct coordinator *c)
{
	const struct policy *policy = atomic_load(&c->lane->server->policy);
	size_t datagram = policy->max_datagram < PACKET_MAX ? policy->max_datagram : PACKET_MAX;

	return datagram - SEAL_OVERHEAD;
}

static bool leg_has_room(const struct coordinator *c, const struct leg *leg, size_t len)
{
	const struct op *op = leg->op;

	/* Leave space for a STORE's header, which is longer than that of FETCH or SWARM. */
	if (leg->tries > 0 || leg->over || leg->bytes + len + PEER_STORE_HEAD > op_inside(c))
		return false;
	return !op_is_read(op) || leg->count < op->leg_hashes;
}

bool op_ask(struct coordinator *c, const struct view *v, struct op *op, uint16_t slot, unsigned i)
{
	size_t len = 1 + (size_t)op->hashes[i].hash.len;
	struct leg *leg = leg_first(op);

	while (leg && !(leg->slot == slot && leg_is_to(leg, v) && leg_has_room(c, leg, len)))
		leg = leg_after(op, leg);
	if (!leg)
		leg = leg_new(c, op, v, slot);
	if (!leg)
		return false;
	leg->of[i] = LEG_ASKS | LEG_WAITS;
	leg->count++;
	leg->bytes = (uint16_t)(leg->bytes + len);
	return true;
}

bool op_has_asked(const struct op *op, const struct view *v, uint16_t slot, unsigned i)
{
	for (const struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		if (leg->slot == slot && leg->of[i] && leg_is_to(leg, v))
			return true;
	return false;
}

void leg_queue(struct coordinator *c, struct leg *leg)
{
	struct leg_queue *q = &c->queues[leg->slot];

	if (!link_alone(&leg->in_queue))
		return;
	leg->due_us = NEVER;
	link_append(&q->legs, &leg->in_queue);
	if (link_alone(&q->ready))
		link_append(&c->ready, &q->ready);
}

/* Replies arrive in the order of the hashes, so an unanswered hash is most likely at the end:
 * search from there. */
bool leg_waits(const struct leg *leg)
{
	for (unsigned i = leg->op->count; i-- > 0;)
		if (leg->of[i] & LEG_WAITS)
			return true;
	return false;
}

void leg_end(struct leg *leg)
{
	link_remove(&leg->in_queue);
	leg->over = true;
	leg->due_us = NEVER;
}

void leg_end_if_done(struct leg *leg)
{
	if (!leg_waits(leg))
		leg_end(leg);
}

void leg_heard(struct coordinator *c, struct leg *leg, uint64_t now_us)
{
	if (!leg->heard && leg->tries == 1)
		rtt_answered(&c->rtt, leg->slot, &leg->peer, now_us - leg->sent_us);
	leg->heard = true;
}

/* A leg has timed out. At its first timeout a read asks another server instead (a hedged request).
 * Otherwise the leg is sent again, up to OP_TRIES times. */
static void leg_is_due(
	struct coordinator *c, const struct view *v, struct leg *leg, const struct now *now)
{
	bool first = !leg->overdue;

	leg->due_us = NEVER;
	leg->overdue = true;
	if (first && !leg->heard)
		rtt_missed(&c->rtt, leg->slot, &leg->peer, now->mono_us);
	if (op_is_read(leg->op) && read_hedge(c, v, leg, now) && first && !leg->over) {
		leg->due_us = now->mono_us + RTT_TIMEOUT_MAX_US;
	} else if (leg->tries < OP_TRIES && !leg->over) {
		op_count(c, STATS_CLUSTER_RETRIES);
		leg_queue(c, leg);
	} else {
		leg->over = true;
	}
}

void legs_run(struct coordinator *c, const struct view *v, struct op *op, const struct now *now)
{
	for (struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		if (leg->due_us <= now->mono_us)
			leg_is_due(c, v, leg, now);
}
