/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/reply/save.h"

#include <assert.h>
#include <string.h>

#include "core/reply/reply.h"

struct save_point lane_save_point(struct lane *l, const struct now *now)
{
	if (!l->pending_acks)
		return (struct save_point){};
	return pending_acks_point(l->pending_acks, &l->server->saving, now->mono_us);
}

/* Whether the changes made up to `since` are saved. If since->turn is 0, this is about all changes
 * so far. */
static enum saving_state state_since(const struct lane *l, const struct save_point *since)
{
	const struct saving *saving = &l->server->saving;
	enum saving_state state = since->turn ? saving_state(saving, since->ticket) : SAVING;

	return state == SAVING && saving_fails(saving) ? NOT_SAVED : state;
}

bool lane_may_save(const struct lane *l, const struct save_point *since)
{
	return !l->pending_acks || state_since(l, since) != NOT_SAVED;
}

/* The checkpointer writes changes in batches. The first batch that began after the newest change
 * normally contains it. If that batch was too small for all changes, another one is needed. */
bool lane_hurries(const struct lane *l)
{
	if (!l->pending_acks)
		return false;
	const struct save_point *newest = &l->pending_acks->newest;
	return newest->turn && saving_state(&l->server->saving, newest->ticket) == SAVING &&
	       !saving_has_begun(&l->server->saving, newest->ticket);
}

/* Changes 'stored' to a failure in the statuses of changes that could not be saved. */
static void refuse(struct lane *l, enum pending_ack_kind kind, uint8_t *statuses, size_t n)
{
	uint8_t last_done = kind == PENDING_DONE ? (uint8_t)STATUS_BELOW_QUORUM : PEER_STORE_NEWER;
	uint8_t undone = kind == PENDING_DONE ? (uint8_t)STATUS_NOT_IN_TIME : PEER_STORE_REFUSED;

	for (size_t i = 0; i < n; i++) {
		if (statuses[i] > last_done)
			continue;
		statuses[i] = undone;
		stats_inc(&l->stats, STATS_NOT_SAVED);
	}
}

/* Queues a reply until the changes made up to `since` are on the disk. Returns NULL if the reply
 * cannot wait. */
static struct pending_ack *begin(struct lane *l, enum pending_ack_kind kind,
	const struct flow *flow, const struct save_point *since)
{
	struct pending_ack *h = lane_may_save(l, since) ? pending_acks_add(l->pending_acks, since)
	                                                : NULL;

	if (!h)
		return NULL;
	h->kind = kind;
	h->flow = *flow;
	return h;
}

static bool promises(const uint8_t *statuses, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (statuses[i] <= STATUS_BELOW_QUORUM)
			return true;
	return false;
}

enum stats_id done_when_saved(struct request *rq, struct writer *w, uint8_t count,
	uint64_t fingerprint, enum stats_id outcome)
{
	struct lane *l = rq->lane;
	uint8_t *statuses = w->start + DONE_HEAD_LEN;

	if (l->pending_acks && promises(statuses, count)) {
		struct save_point since = rq->changed.turn ? rq->changed
		                                           : lane_save_point(l, rq->now);
		if (state_since(l, &since) == SAVED)
			return done_carried_out(rq, w, fingerprint, outcome);
		struct pending_ack *h = begin(l, PENDING_DONE, rq->flow, &since);
		if (h) {
			h->len = (uint16_t)done_finish(rq, w);
			assert(h->len <= sizeof(h->bytes));
			memcpy(h->bytes, w->start, h->len);
			h->statuses = count;
			h->id = fingerprint;
			return outcome;
		}
		refuse(l, PENDING_DONE, statuses, count);
		fingerprint = 0;
	}
	return done_carried_out(rq, w, fingerprint, outcome);
}

static void put_stored(struct mail *mail, const struct flow *flow, uint64_t id, uint64_t newer,
	struct span statuses)
{
	struct peer_msg answer = {
		.type = PEER_STORED, .stored = {.id = id, .newer = newer, .statuses = statuses}};

	mail_put(mail, flow, &answer);
}

void stored_when_saved(struct peer_request *rq, uint64_t newer, uint8_t *statuses, size_t n)
{
	struct lane *l = rq->lane;

	if (l->pending_acks) {
		struct save_point since = lane_save_point(l, rq->now);
		struct pending_ack *h = begin(l, PENDING_STORED, rq->flow, &since);
		if (h) {
			memcpy(h->bytes, statuses, n);
			h->statuses = (uint8_t)n;
			h->id = rq->msg.store.id;
			h->newer = newer;
			return;
		}
		refuse(l, PENDING_STORED, statuses, n);
	}
	put_stored(rq->mail, rq->flow, rq->msg.store.id, newer, (struct span){statuses, n});
}

static void release(struct lane *l, struct pending_ack *h, bool saved, const struct now *now,
	struct mail *mail, struct outbox *out)
{
	uint8_t *statuses = h->bytes + (h->kind == PENDING_DONE ? DONE_HEAD_LEN : 0);

	if (!saved)
		refuse(l, h->kind, statuses, h->statuses);
	if (h->kind == PENDING_STORED) {
		put_stored(mail, &h->flow, h->id, h->newer, (struct span){statuses, h->statuses});
		return;
	}
	if (saved && h->id)
		recent_add(l->server->carried_out, h->id, now_mono_ms(now));
	memcpy(outbox_room(out), h->bytes, h->len);
	outbox_push(out, &h->flow, h->len);
}

/* Returns SAVING while the reply must still wait, and then whether its change was saved. */
static enum saving_state state_of(struct lane *l, const struct pending_ack *h, uint64_t now_us)
{
	enum saving_state state = saving_state(&l->server->saving, h->since.ticket);

	if (state != SAVING)
		return state;
	if (now_us >= pending_acks_deadline_us(h)) {
		saving_is_late(&l->server->saving);
		return NOT_SAVED;
	}
	return l->finishing ? NOT_SAVED : SAVING;
}

size_t lane_release(
	struct lane *l, const struct now *now, struct mail *mail, struct outbox *out, size_t room)
{
	size_t first = out->count;

	while (l->pending_acks && out->count - first < room) {
		struct pending_ack *h = pending_acks_first(l->pending_acks);
		enum saving_state state = h ? state_of(l, h, now->mono_us) : SAVING;
		if (state == SAVING || (h->kind == PENDING_STORED && mail_room(mail) == 0))
			break;
		release(l, h, state == SAVED, now, mail, out);
		pending_acks_drop(l->pending_acks);
	}
	return out->count - first;
}

uint64_t lane_release_us(const struct lane *l)
{
	const struct pending_ack *h = l->pending_acks ? pending_acks_first(l->pending_acks) : NULL;

	if (!h)
		return UINT64_MAX;
	return l->finishing || saving_state(&l->server->saving, h->since.ticket) != SAVING
	               ? 0
	               : pending_acks_deadline_us(h);
}

bool lane_has_pending_acks(const struct lane *l)
{
	return l->pending_acks && pending_acks_first(l->pending_acks) != NULL;
}
