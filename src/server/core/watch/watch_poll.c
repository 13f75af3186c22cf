/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "core/watch/watch_impl.h"

#define GIVEN_UP_LAST 3  /* a subscription ends after this many consecutive timeouts */
#define CHORES_MAX    64 /* the most items of each cleanup while the lock is held */

void post_add(struct watch *w, struct topic *t, const struct watch_change *c, bool for_clients,
	struct spares *spares)
{
	bool for_servers = c->origin == WATCH_OWN_TABLE && t->servers != 0;
	struct post *p = spares->post;

	if (!for_clients && !for_servers)
		return;
	if (!p) {
		w->given_up++;
		return;
	}
	if (w->post_count >= WATCH_EVENTS_MAX) {
		post_free(w, container_of(w->posts.next, struct post, in_queue));
		w->given_up++;
	}
	spares->post = NULL;
	*p = (struct post){
		.topic = t,
		.ip = c->record->ip,
		.port = c->record->port,
		.kind = (uint8_t)c->kind,
		.for_clients = for_clients,
		.for_servers = for_servers,
		.version = c->record->version,
		.expiry_ms = c->record->expiry_ms,
		.joined = w->joined,
	};
	t->users++;
	w->post_count++;
	link_init(&p->in_queue);
	link_append(&w->posts, &p->in_queue);
}

void watch_post(struct watch *w, const struct table_key *key, const struct watch_change *c)
{
	struct spares spares = {
		.post = malloc(sizeof(*spares.post)), .known = malloc(sizeof(*spares.known))};

	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	if (t && c->kind == EVENT_APPEARED)
		link_move_all(&w->fired, &t->wants);
	if (t)
		post_add(w, t, c, known_change(w, t, c, &spares), &spares);
	watch_unlock(w);
	spares_free(&spares);
}

void watch_fire(struct watch *w, const struct table_key *key)
{
	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	if (t)
		link_move_all(&w->fired, &t->wants);
	watch_unlock(w);
}

/* One round of polling. */
struct round {
	struct event *spare; /* preallocated for a new event; NULL if used or out of memory */
	struct watch_due *out;
	uint64_t now_ms;
};

static uint64_t wait_ms(unsigned tries)
{
	return (uint64_t)WATCH_EVENT_RETRY_MS << (tries - 1);
}

/* Sends or retransmits the event, and queues it to wait for the acknowledgement (SEEN). */
static void event_send(struct watch *w, struct event *e, const struct round *r)
{
	e->tries++;
	e->due_ms = r->now_ms + wait_ms(e->tries);
	link_remove(&e->in_queue);
	link_append(&w->sent[e->tries - 1], &e->in_queue);
	*r->out = (struct watch_due){
		.kind = WATCH_EVENT,
		.flow = e->sub->flow,
		.hash = e->hash,
		.seq = e->seq,
		.event = e->kind,
		.ip = e->ip,
		.port = e->port,
		.expiry_ms = e->expiry_ms,
		.version = e->version,
	};
	memcpy(r->out->txid, e->sub->txid, MSG_TXID_LEN);
}

/* Drops the oldest unacknowledged event, to make space for a new one. */
static void give_up_oldest(struct watch *w)
{
	for (size_t i = WATCH_EVENT_TRIES; i-- > 0;) {
		struct event *e = watch_first_sent(w, i);
		if (e) {
			event_free(w, e);
			w->given_up++;
			return;
		}
	}
}

static void event_make(
	struct watch *w, struct event *e, const struct post *p, struct subscription *sub)
{
	*e = (struct event){
		.sub = sub,
		.hash = p->topic->hash,
		.ip = p->ip,
		.port = p->port,
		.kind = p->kind,
		.seq = ++sub->seq,
		.expiry_ms = p->expiry_ms,
		.version = p->version,
	};
	link_init(&e->in_queue);
	link_init(&e->in_sub);
	link_append(&sub->events, &e->in_sub);
	hmap_add(&w->events, &e->by_seq, event_fingerprint(w, sub, e->seq));
	w->event_count++;
}

/* Returns the next subscriber that must get p, the oldest queued change, or NULL when all have
 * it. */
static struct watcher *walk_on(struct watch *w, const struct post *p)
{
	struct link *at = w->walk ? w->walk : p->topic->members.next;

	if (at == &p->topic->members)
		return NULL;
	struct watcher *x = container_of(at, struct watcher, in_topic);
	if (x->joined > p->joined)
		return NULL;
	w->walk = at->next;
	return x;
}

static bool take_posted(struct watch *w, struct round *r)
{
	for (int i = 0; i < CHORES_MAX && r->spare && !link_alone(&w->posts); i++) {
		struct post *p = container_of(w->posts.next, struct post, in_queue);
		struct watcher *x = walk_on(w, p);
		if (!x) {
			post_free(w, p);
			continue;
		}
		if (!(is_server(&x->flow) ? p->for_servers : p->for_clients))
			continue;
		if (w->event_count >= WATCH_EVENTS_MAX)
			give_up_oldest(w);
		event_make(w, r->spare, p, x->sub);
		event_send(w, r->spare, r);
		r->spare = NULL;
		return true;
	}
	return false;
}

static bool take_again(struct watch *w, struct round *r)
{
	for (size_t i = 0; i + 1 < WATCH_EVENT_TRIES; i++) {
		struct event *e = watch_first_sent(w, i);
		if (e && e->due_ms <= r->now_ms) {
			event_send(w, e, r);
			return true;
		}
	}
	return false;
}

static bool take_fired(struct watch *w, struct round *r)
{
	if (link_alone(&w->fired))
		return false;
	struct watcher *x = container_of(w->fired.next, struct watcher, in_topic);
	*r->out = (struct watch_due){
		.kind = WATCH_HAVE,
		.flow = x->flow,
		.hash = x->topic->hash,
		.room = x->room,
		.until_ms = x->end.key,
	};
	watcher_free(w, x);
	return true;
}

/* Removes expired watchers, and events whose last try has timed out. Nothing is sent for these. */
static void do_chores(struct watch *w, uint64_t now_ms)
{
	for (int i = 0; i < CHORES_MAX; i++) {
		struct heap_node *end = heap_first(&w->ends);
		if (!end || end->key > now_ms)
			break;
		watcher_free(w, container_of(end, struct watcher, end));
	}
	for (int i = 0; i < CHORES_MAX; i++) {
		struct event *e = watch_first_sent(w, WATCH_EVENT_TRIES - 1);
		if (!e || e->due_ms > now_ms)
			break;
		struct subscription *sub = e->sub;
		/* Only events since the last renewal count towards ending the subscription.
		 * Sequence numbers may wrap. */
		bool counts = sub->seq - e->seq < sub->seq - sub->renewed_seq;
		event_free(w, e);
		w->given_up++;
		if (counts && ++sub->given_up >= GIVEN_UP_LAST)
			sub_end(w, sub);
	}
}

void watch_close(struct watch *w)
{
	spin_lock(&w->lock);
	w->closing = true;
	watch_unlock(w);
}

void watch_missed(struct watch *w, const struct table_key *key)
{
	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	if (t && t->clients && t->since && t->knowledge == KNOWS_EVENTS &&
		link_alone(&t->in_broken))
		link_append(&w->broken, &t->in_broken);
	watch_unlock(w);
}

static void end_sub(struct watch *w, struct subscription *sub, struct watch_due *out)
{
	*out = (struct watch_due){.kind = WATCH_ENDED, .flow = sub->flow};
	memcpy(out->txid, sub->txid, MSG_TXID_LEN);
	sub_end(w, sub);
}

static bool take_broken(struct watch *w, struct round *r)
{
	if (link_alone(&w->broken))
		return false;
	struct topic *t = container_of(w->broken.next, struct topic, in_broken);
	for (struct link *l = t->members.next; l != &t->members; l = l->next) {
		struct subscription *sub = container_of(l, struct watcher, in_topic)->sub;
		if (is_server(&sub->flow))
			continue;
		end_sub(w, sub, r->out);
		return true;
	}
	link_remove(&t->in_broken);
	return false;
}

/* Ends one subscription because the server stops. Its client has to subscribe again, and then
 * learns of the changes that it missed. */
static bool end_one(struct watch *w, struct watch_due *out)
{
	for (int i = 0; i < CHORES_MAX && !link_alone(&w->posts); i++)
		post_free(w, container_of(w->posts.next, struct post, in_queue));
	for (int i = 0; i < CHORES_MAX && heap_first(&w->ends); i++) {
		struct watcher *x = container_of(heap_first(&w->ends), struct watcher, end);
		if (x->sub && !is_server(&x->flow)) {
			end_sub(w, x->sub, out);
			return true;
		}
		watcher_free(w, x);
	}
	return false;
}

/* Finds one datagram to send. The queues are served round-robin, so that none starves. */
static bool poll_one(struct watch *w, struct round *r)
{
	static bool (*const takers[])(struct watch *w, struct round *r) = {
		take_fired, take_again, take_posted, take_broken};
	const unsigned kinds = countof(takers);

	if (w->closing)
		return end_one(w, r->out);
	do_chores(w, r->now_ms);
	for (unsigned i = 0; i < kinds; i++)
		if (takers[w->turn++ % kinds](w, r))
			return true;
	return false;
}

size_t watch_poll(struct watch *w, struct watch_due *out, size_t max, uint64_t now_ms)
{
	struct round r = {.now_ms = now_ms};
	size_t n = 0;

	for (size_t i = 0; i < 2 * max && n < max && watch_deadline(w) <= now_ms; i++) {
		if (!r.spare)
			r.spare = malloc(sizeof(*r.spare));
		r.out = &out[n];
		spin_lock(&w->lock);
		n += poll_one(w, &r);
		watch_unlock(w);
	}
	free(r.spare);
	return n;
}
