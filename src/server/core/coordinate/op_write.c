/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/coordinate/op.h"

#include "base/err.h"
#include "core/coordinate/latest.h"
#include "core/reply/change.h"
#include "core/reply/save.h"
#include "core/state/apply.h"

#define PENDING (-1)

/* Counts the owners of one hash. */
struct tally {
	uint32_t alive; /* owners that can be reached, this server included */
	uint32_t kept, full;
};

static void tally_legs(
	const struct op *op, const struct view *v, uint16_t slot, unsigned i, struct tally *t)
{
	for (const struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg)) {
		if (leg->slot != slot || !leg_is_to(leg, v))
			continue;
		t->kept += (leg->of[i] & LEG_KEPT) != 0;
		t->full += (leg->of[i] & LEG_FULL) != 0;
	}
}

/* Counts the owners of hash i. own: our own copy counts. */
static struct tally tally_of(const struct view *v, const struct op *op, unsigned i, bool own)
{
	const struct op_hash *h = &op->hashes[i];
	const uint16_t *row = view_row(v, h->partition);
	struct tally t = {};

	for (unsigned at = 0; at < v->replicas && row[at] != RING_NONE; at++) {
		if (row[at] == v->self) {
			t.alive++;
			t.kept += own && (h->flags & WRITE_KEPT);
			t.full += (h->flags & WRITE_FULL) != 0;
		} else if (view_can_ask(v, row[at])) {
			t.alive++;
			tally_legs(op, v, row[at], i, &t);
		}
	}
	return t;
}

/* How many copies a write needs: the write quorum, or the number of known members if that is
 * smaller. Members that are down count, and so does a seed that was never reached. A starting
 * server that knows no other one yet needs two, because no other server would find its copy. */
static uint32_t needed(const struct view *v)
{
	uint32_t quorum = v->write_quorum;

	if (!v->bootstrapped)
		return quorum < 2 && v->known < 2 ? 2 : quorum;
	return quorum < v->expected ? quorum : v->expected;
}

/* A starting server may take itself for an owner only because it has not heard of the real ones. No
 * lookup would find its copy. But a quorum of one is chosen so that no other server is awaited. */
static bool own_copy_counts(const struct view *v)
{
	return v->bootstrapped || v->write_quorum == 1;
}

/* Returns the write's status for hash i: an enum msg_status, or PENDING while it is undecided. */
static int status_of(const struct view *v, const struct op *op, unsigned i, bool own)
{
	if (op->hashes[i].blocked)
		return STATUS_REFUSED;
	struct tally t = tally_of(v, op, i, own && own_copy_counts(v));
	uint32_t need = needed(v);
	uint32_t can = need < t.alive ? need : t.alive;

	if (t.kept != 0 && t.kept >= need)
		return STATUS_STORED;
	/* A server that is still starting may yet find more owners before the deadline. */
	if (t.kept != 0 && t.kept >= can)
		return v->bootstrapped ? STATUS_BELOW_QUORUM : PENDING;
	return t.alive - t.full < can ? STATUS_FULL : PENDING;
}

enum msg_status write_status(const struct view *v, const struct op *op, unsigned i, bool own)
{
	int status = status_of(v, op, i, own);

	if (status != PENDING)
		return (enum msg_status)status;
	return !v->bootstrapped && tally_of(v, op, i, own).kept ? STATUS_BELOW_QUORUM
	                                                        : STATUS_NOT_IN_TIME;
}

static bool all_decided(const struct coordinator *c, const struct view *v, const struct op *op)
{
	bool own = lane_may_save(c->lane, &op->changed);

	for (unsigned i = 0; i < op->count; i++)
		if (status_of(v, op, i, own) == PENDING)
			return false;
	return true;
}

static bool all_over(const struct op *op)
{
	for (const struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		if (!leg->over)
			return false;
	return true;
}

/* Queues the reply, or frees the op, if it is ready for that. A server that is still starting keeps
 * the op after the reply, to send the change to owners that it finds later. */
static void settle_write(struct coordinator *c, const struct view *v, struct op *op)
{
	if (op->state == OP_OPEN && all_decided(c, v, op))
		op_answer_soon(c, op);
	if (op->state == OP_LINGERING && v->bootstrapped && all_over(op))
		op_free(c, op);
	else
		op_schedule(c, op);
}

/* Adds legs for all owners that have none yet. Returns false at the limit of legs. */
static bool plan(struct coordinator *c, const struct view *v, struct op *op)
{
	for (unsigned i = 0; i < op->count; i++) {
		const uint16_t *row = view_row(v, op->hashes[i].partition);
		if (op->hashes[i].blocked)
			continue;
		for (unsigned at = 0; at < v->replicas && row[at] != RING_NONE; at++)
			if (view_can_ask(v, row[at]) && !op_has_asked(op, v, row[at], i) &&
				!op_ask(c, v, op, row[at], i))
				return false;
	}
	return true;
}

static uint64_t fingerprint_of(const struct op *op, const struct op_hash *h)
{
	const struct record *r = &op->record;
	uint64_t provider = rng_mix(load_be64(r->ip.b) + r->port) ^ load_be64(r->ip.b + 8);

	return rng_mix(h->h + rng_mix(provider));
}

/* The version of the change of this hash and the op's provider that arrived last at this server; 0
 * if that is not known any more. */
static uint64_t latest_of(const struct coordinator *c, const struct op *op, const struct op_hash *h)
{
	return latest_get(c->lane->server->latest, fingerprint_of(op, h));
}

static void set_latest(struct coordinator *c, const struct op *op, const struct op_hash *h)
{
	latest_set(c->lane->server->latest, fingerprint_of(op, h), op->record.version);
}

/* Whether another change of one of the op's records may have arrived at this server since. */
static bool is_overtaken(const struct coordinator *c, const struct op *op)
{
	for (unsigned i = 0; i < op->count; i++)
		if (latest_of(c, op, &op->hashes[i]) != op->record.version)
			return true;
	return false;
}

/* Whether the version `newer` is from such a change. An owner that has it counts towards the quorum
 * for the hashes that were changed again: the write was stored and then overwritten. */
static bool is_successor(const struct coordinator *c, const struct op *op, uint64_t newer)
{
	for (unsigned i = 0; i < op->count; i++)
		if (version_tombstone(latest_of(c, op, &op->hashes[i])) == version_tombstone(newer))
			return true;
	return false;
}

static bool has_successor(const struct coordinator *c, const struct op *op, const struct op_hash *h)
{
	return latest_of(c, op, h) > op->record.version;
}

/* Whether an owner that has the version `newer` must not count towards the quorum. That version may
 * come from a clock that is ahead, and the client would not learn that its change was lost. */
static bool is_outbid(const struct op *op, uint64_t newer, const struct now *now)
{
	return lane_version_ahead(newer, now) ||
	       (op->state == OP_OPEN && now->mono_us >= op->asks_until_us);
}

/* Applies the write for one hash to our own table. Returns the table's version if that is newer,
 * else 0. Our copy then does not count towards the quorum if is_outbid() says so. */
static uint64_t apply_own(
	struct coordinator *c, const struct op *op, struct op_hash *h, const struct now *now)
{
	uint64_t now_ms = now_mono_ms(now);
	struct table_key key = op_key(h);
	const struct record *r = &op->record;
	int change = lane_apply_from(c->lane, &key, r, op->origin, now_ms);

	h->flags = (uint16_t)(h->flags & ~(WRITE_KEPT | WRITE_FULL));
	if (change != DHT_EBUSY)
		h->flags |= change < 0 ? WRITE_FULL : WRITE_KEPT;
	if (change != TABLE_UNCHANGED)
		return 0;
	uint64_t there = version_order(
		table_version(c->lane->server->table, &key, &r->ip, r->port, now_ms));
	if (there <= r->version)
		return 0;
	bool overwritten = version_tombstone(there) == version_tombstone(latest_of(c, op, h));
	if (!overwritten && (is_outbid(op, there, now) || is_overtaken(c, op)))
		h->flags = (uint16_t)(h->flags & ~WRITE_KEPT);
	return there;
}

/* Applies the write to our table, for all hashes that we own and have not stored yet. Returns the
 * highest version that has beaten it, or 0. */
static uint64_t apply_all_own(
	struct coordinator *c, const struct view *v, struct op *op, const struct now *now)
{
	uint64_t newest = 0;
	bool changed = false;

	for (unsigned i = 0; i < op->count; i++) {
		struct op_hash *h = &op->hashes[i];
		if (h->flags & WRITE_KEPT || h->blocked || !view_owns(v, h->partition, v->self))
			continue;
		uint64_t newer = apply_own(c, op, h, now);
		changed = true;
		if (newer > newest)
			newest = newer;
	}
	/* Start the disk write now, so that it overlaps the wait for other servers. */
	if (changed)
		op->changed = lane_save_point(c->lane, now);
	return newest;
}

/*
 * Whether to retry the write with a version above `newer`, which an owner already has. That version
 * may be from an earlier request, at a server whose clock is slightly ahead. If it won, the client
 * would be told 'stored' for a change that was lost.
 *
 * While the client still waits for this server, the two requests are concurrent, so this write may
 * win. Once the client has its reply, or may have failed over, `newer` may be from its next
 * request, and must stay. So must a change that has arrived at this server after this one.
 */
static bool must_pass(
	const struct coordinator *c, const struct op *op, uint64_t newer, const struct now *now)
{
	bool waited_for = now->mono_us < op->asks_until_us &&
	                  (op->client.type == MSG_PUT || op->state == OP_OPEN);

	return waited_for && op->stamps < OP_COPIES && !lane_version_ahead(newer, now) &&
	       version_order(newer) > version_order(op->record.version) && !is_overtaken(c, op);
}

/* Sends a leg again as if for the first time. Answers to the earlier message no longer count. */
static void leg_again(struct coordinator *c, struct leg *leg)
{
	hmap_remove(&c->ids, &leg->by_id);
	hmap_add(&c->ids, &leg->by_id, rng_u64(&c->rng));
	leg->tries = 0;
	leg->heard = leg->overdue = leg->over = false;
	leg_queue(c, leg);
}

static void stamp(struct coordinator *c, struct op *op, const struct now *now)
{
	uint64_t version = version_next(&c->lane->server->clock, now->wall_ms);

	if (op->client.type == MSG_WITHDRAW)
		version = version_withdrawal(version);
	else if (version_is_leecher(op->record.version))
		version = version_leecher(version);
	op->record.version = version;
	op->stamps++;
	op->outbid = 0;
	op_count(c, STATS_CLUSTER_RESTAMPED);
	for (unsigned i = 0; i < op->count; i++) {
		op->hashes[i].flags = 0;
		set_latest(c, op, &op->hashes[i]);
	}
	for (struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg)) {
		for (unsigned i = 0; i < op->count; i++)
			leg->of[i] = leg->of[i] ? LEG_ASKS | LEG_WAITS : 0;
		leg_again(c, leg);
	}
}

/* Applies the write to the hashes that we own, and retries with a higher version if must_pass()
 * says so. */
static void write_own(
	struct coordinator *c, const struct view *v, struct op *op, const struct now *now)
{
	uint64_t newer = apply_all_own(c, v, op, now);

	while (newer && must_pass(c, op, newer, now)) {
		version_observe(&c->lane->server->clock, newer);
		stamp(c, op, now);
		newer = apply_all_own(c, v, op, now);
	}
	if (newer > op->outbid)
		op->outbid = newer;
}

static void note_asked(struct op *op, const struct request *rq)
{
	if (!change_is_late(rq))
		op->asks_until_us = rq->now->mono_us + UINT64_C(1000) * OP_ASKS_MS;
}

void write_asked_again(struct coordinator *c, struct op *op, const struct request *rq)
{
	note_asked(op, rq);
	for (unsigned i = 0; i < op->count; i++)
		if (latest_of(c, op, &op->hashes[i]) == 0)
			set_latest(c, op, &op->hashes[i]);
	if (op->outbid)
		heap_set(&c->due, &op->due, 0);
}

bool coordinator_write(struct request *rq, const struct view *v, const struct change *change,
	uint64_t fingerprint, op_answer_fn *answer)
{
	struct coordinator *c = rq->lane->coordinator;
	struct client client = request_client(rq);
	struct op *op = change_is_over(rq, change) ? NULL
	                                           : op_new(c, &client, &change->hashes, rq->now);

	if (!op)
		return false;
	note_asked(op, rq);
	op->answer = answer;
	op->epoch = v->epoch;
	op->record = change->record;
	op->tells_ip = rq->about != NULL;
	op->ttl_s = change->ttl_s;
	op->origin = change->origin;
	for (unsigned i = 0; hash_filter_is_set(&rq->policy->filter) && i < op->count; i++) {
		struct table_key key = op_key(&op->hashes[i]);
		op->hashes[i].blocked = change_is_blocked(c->lane, &op->record, &key);
	}
	if (!plan(c, v, op)) {
		op_free(c, op);
		op_count(c, STATS_CLUSTER_OPS_REFUSED);
		return false;
	}
	op_count(c, STATS_CLUSTER_FORWARDED);
	for (unsigned i = 0; i < op->count; i++)
		set_latest(c, op, &op->hashes[i]);
	if (rq->msg.type == MSG_PUT)
		op_linger(c, op, rq->now->mono_us);
	else
		op_set_fingerprint(c, op, fingerprint);
	write_own(c, v, op, rq->now);
	settle_write(c, v, op);
	return true;
}

/* Records an owner's status for hash i. `outbid`: the owner has reported a newer version, and must
 * not count towards the quorum (is_outbid()). */
static void take_status(struct leg *leg, unsigned i, uint8_t status, bool outbid)
{
	/* The peer says that it does not own the partition, but our view says that it does. Keep
	 * waiting: one of us will soon get a newer view. */
	if (status == PEER_STORE_NOT_OWNER)
		return;
	leg->of[i] &= (uint8_t)~LEG_WAITS;
	if (status == PEER_STORE_KEPT || (status == PEER_STORE_NEWER && !outbid))
		leg->of[i] |= LEG_KEPT;
	if (status == PEER_STORE_FULL)
		leg->of[i] |= LEG_FULL;
}

void write_stored(struct coordinator *c, const struct view *v, struct leg *leg,
	const struct peer_stored *stored, const struct now *now)
{
	struct op *op = leg->op;
	bool ahead = lane_version_ahead(stored->newer, now);

	leg_heard(c, leg, now->mono_us);
	if (stored->newer && !ahead) {
		version_observe(&c->lane->server->clock, stored->newer);
		if (must_pass(c, op, stored->newer, now)) {
			stamp(c, op, now);
			write_own(c, v, op, now);
			settle_write(c, v, op);
			return;
		}
		if (stored->newer > op->outbid)
			op->outbid = stored->newer;
	}
	bool outbid = is_outbid(op, stored->newer, now);
	bool yields = stored->newer && op->state == OP_OPEN && is_overtaken(c, op);
	bool successor = yields && is_successor(c, op, stored->newer);
	for (unsigned i = 0, n = 0; i < op->count; i++) {
		if (!leg->of[i])
			continue;
		uint8_t status = stored->statuses.p[n++];
		/* If the write yields, but the owner lacks its successor, the leg asks again. */
		if (!yields || status != PEER_STORE_NEWER)
			take_status(leg, i, status, outbid);
		else if (successor && has_successor(c, op, &op->hashes[i]))
			take_status(leg, i, status, false);
	}
	leg_end_if_done(leg);
	settle_write(c, v, op);
}

/* Checks that our own copies are still there. Between two views this server may have lost the
 * partition, and dropped them. */
static void doubt_own(struct coordinator *c, struct op *op, const struct now *now)
{
	for (unsigned i = 0; i < op->count; i++) {
		struct op_hash *h = &op->hashes[i];
		struct table_key key = op_key(h);
		uint64_t there = table_version(c->lane->server->table, &key, &op->record.ip,
			op->record.port, now_mono_ms(now));
		if (version_order(there) < op->record.version)
			h->flags = (uint16_t)(h->flags & ~WRITE_KEPT);
	}
}

/* Adapts a leg to the new owners. A server that no longer owns a hash may drop it; repair copies it
 * to the new owners. A server that owns it again may have dropped it, and is asked once more. */
static void follow_owners(struct coordinator *c, const struct view *v, struct leg *leg)
{
	bool there = view_can_ask(v, leg->slot) && leg_is_to(leg, v), again = false;

	for (unsigned i = 0; i < leg->op->count; i++) {
		if (!leg->of[i])
			continue;
		if (!there || !view_owns(v, leg->op->hashes[i].partition, leg->slot)) {
			leg->of[i] &= (uint8_t)~(LEG_WAITS | LEG_KEPT);
		} else if (leg->of[i] == LEG_ASKS) {
			leg->of[i] |= LEG_WAITS;
			again = true;
		}
	}
	if (again)
		leg_again(c, leg);
	else
		leg_end_if_done(leg);
}

/* Adapts the op to a new view. */
static void follow_view(
	struct coordinator *c, const struct view *v, struct op *op, const struct now *now)
{
	op->epoch = v->epoch;
	for (struct leg *leg = leg_first(op); leg; leg = leg_after(op, leg))
		follow_owners(c, v, leg);
	/* If the limit of legs leaves an owner out, repair copies the change to it later. */
	(void)plan(c, v, op);
	doubt_own(c, op, now);
	write_own(c, v, op, now);
}

void write_run(struct coordinator *c, const struct view *v, struct op *op, const struct now *now)
{
	if (op->epoch != v->epoch)
		follow_view(c, v, op, now);
	if (op->outbid && must_pass(c, op, op->outbid, now)) {
		version_observe(&c->lane->server->clock, op->outbid);
		stamp(c, op, now);
		write_own(c, v, op, now);
	}
	legs_run(c, v, op, now);
	if (op->state == OP_LINGERING && now->mono_us >= op->end_us) {
		op_free(c, op);
		return;
	}
	if (op->state == OP_OPEN && now->mono_us >= op->end_us)
		op_answer_soon(c, op);
	settle_write(c, v, op);
}
