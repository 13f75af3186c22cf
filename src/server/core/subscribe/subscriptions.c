/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/subscribe/subscriptions.h"

#include <stdlib.h>

#include "base/keyed.h"
#include "core/state/authority.h"
#include "core/subscribe/subscriptions_impl.h"

/* When many entries are due at once, about this many are handled per millisecond. */
#define SPREAD 16

struct subscriptions *subscriptions_new(struct lane *l, uint64_t random)
{
	struct subscriptions *i = calloc(1, sizeof(*i));

	if (!i)
		return NULL;
	i->lane = l;
	rng_init(&i->rng, random);
	hmap_init(&i->map, i->chains, SUBSCRIPTION_CHAINS);
	heap_init(&i->heap, i->slots, SUBSCRIPTION_MAX);
	link_init(&i->waiting);
	return i;
}

static void entry_free(struct subscriptions *i, struct entry *e)
{
	hmap_remove(&i->map, &e->by_id);
	heap_remove(&i->heap, &e->due);
	free(e);
}

void subscriptions_free(struct subscriptions *i)
{
	if (!i)
		return;
	subscriptions_finish(i);
	while (i->heap.count > 0)
		entry_free(i, container_of(heap_first(&i->heap), struct entry, due));
	free(i);
}

/* Use a keyed hash. Clients choose the hashes and can compute key->h, so they could put all entries
 * into one bucket of the map. */
uint64_t entry_id_of(const struct subscriptions *i, const struct table_key *key)
{
	return keyed_hash64(i->lane->server->subscriptions_secret, key->hash.p, key->hash.len);
}

struct entry *entry_find(const struct subscriptions *i, uint64_t id)
{
	struct hmap_node *n = hmap_first(&i->map, id);

	return n ? container_of(n, struct entry, by_id) : NULL;
}

/* ---- Owners that notify this server ---- */

bool entry_is_told(const struct entry *e, const struct view *v)
{
	uint32_t own = view_owns(v, e->partition, v->self), there = own, told = own;
	uint32_t need = authority_read_quorum(v, e->partition);

	/* A server that has just started and has found no other server yet wrongly sees itself as
	 * the only owner. */
	if (!v->bootstrapped && v->known < 2)
		return false;
	for (uint32_t n = 0; n < e->owners; n++) {
		bool can = view_can_ask(v, e->row[n]);
		there += can;
		told += can && (e->noted & ~e->to_look) >> n & 1;
	}
	return told != 0 && told >= (need < there ? need : there);
}

static uint32_t index_of_owner(const struct entry *e, uint16_t slot)
{
	uint32_t n = 0;

	while (n < e->owners && e->row[n] != slot)
		n++;
	return n;
}

/* Updates the entry's owners from the view. Returns true if one of them lacks our subscription: it
 * is new, has restarted, or was declared dead. A server that owns the partition and has a complete
 * copy sees all changes itself, and subscribes nowhere. */
static bool follow(const struct subscriptions *i, struct entry *e, const struct view *v)
{
	const uint16_t *row = view_row(v, e->partition);
	struct entry old = *e;
	bool any_new = false;

	e->owners = 0;
	e->noted = e->to_ask = e->to_look = 0;
	if (authority_has_all(&i->lane->server->parts, v, e->partition))
		return false;
	for (uint32_t o = 0; o < v->replicas && o < SUBSCRIPTION_OWNERS && row[o] != RING_NONE;
		o++) {
		if (row[o] == v->self)
			continue;
		const struct view_member *m = &v->members[row[o]];
		uint64_t start = m->state == PEER_DEAD ? 0 : m->start;
		uint32_t was = index_of_owner(&old, row[o]), is = e->owners++;
		bool is_new = was == old.owners || old.start[was] != start;
		any_new |= is_new;
		e->row[is] = row[o];
		e->start[is] = start;
		e->to_ask |= (uint16_t)((is_new || old.to_ask >> was & 1) << is);
		e->to_look |= (uint16_t)((is_new || old.to_look >> was & 1) << is);
		e->noted |= (uint16_t)((!is_new && old.noted >> was & 1) << is);
	}
	return any_new;
}

/* Makes the entry due soon, so that its owners are asked; with jitter if there are many entries. */
static void hurry(struct subscriptions *i, struct entry *e, uint64_t now_ms)
{
	uint64_t at_ms = now_ms + rng_below(&i->rng, (uint32_t)(i->heap.count / SPREAD) + 1);

	e->tries = 0;
	if (at_ms < e->due.key)
		heap_set(&i->heap, &e->due, at_ms);
}

/* Calls follow(). If too few of the new owners notify this server yet, also records in the table of
 * watchers that events may have been missed. */
static bool entry_follow(struct subscriptions *i, struct entry *e, const struct view *v)
{
	if (!follow(i, e, v))
		return false;
	struct table_key key = entry_key(e);
	if (!entry_is_told(e, v))
		watch_missed(i->lane->server->watch, &key);
	return true;
}

void subscriptions_follow(struct subscriptions *i, const struct view *v, uint64_t now_ms)
{
	if (v->epoch == i->epoch)
		return;
	i->epoch = v->epoch;
	for (size_t n = 0; n < SUBSCRIPTION_CHAINS; n++) {
		for (struct hmap_node *node = i->chains[n]; node; node = node->next) {
			struct entry *e = container_of(node, struct entry, by_id);
			if (entry_follow(i, e, v))
				hurry(i, e, now_ms);
		}
	}
	i->heard = true;
}

/* ---- Entries ---- */

/* If this server owns the hash, compares what its own table has with what the clients know. */
static void look_at_own(struct subscriptions *i, const struct entry *e, uint64_t now_ms)
{
	const struct view *v = subscriptions_view(i);
	struct lane *l = i->lane;
	struct table_key key = entry_key(e);
	uint32_t next, total;

	if (!view_owns(v, e->partition, v->self))
		return;
	size_t count = table_page(
		l->server->table, &key, 0, WATCH_KNOWN_HASH, l->records, &next, &total, now_ms);
	(void)entry_compare(i, e, v->self, count, next,
		authority_has_all(&l->server->parts, v, e->partition), now_ms);
}

static uint16_t all_owners(const struct entry *e)
{
	return (uint16_t)((1u << e->owners) - 1);
}

static struct entry *entry_new(
	struct subscriptions *i, const struct table_key *key, bool events, uint64_t now_ms)
{
	size_t places = events ? SUBSCRIPTION_MAX : SUBSCRIPTION_MAX / 4 * 3;
	struct entry *e = i->heap.count < places ? calloc(1, sizeof(*e)) : NULL;

	if (!e) {
		stats_inc(&i->lane->stats, STATS_INTEREST_FULL);
		return NULL;
	}
	e->hash = hash_of(key->hash);
	e->partition = key->partition;
	e->renew_ms = now_ms + SUBSCRIPTION_RENEW_MS;
	e->watched = events;
	follow(i, e, subscriptions_view(i));
	hmap_add(&i->map, &e->by_id, entry_id_of(i, key));
	heap_set(&i->heap, &e->due, e->to_ask ? now_ms : e->renew_ms);
	return e;
}

bool subscriptions_add(
	struct subscriptions *i, const struct table_key *key, bool events, uint64_t now_ms)
{
	subscriptions_follow(i, subscriptions_view(i), now_ms);
	struct entry *e = entry_find(i, entry_id_of(i, key));
	if (!e)
		e = entry_new(i, key, events, now_ms);
	if (!e)
		return false;
	/* The first WATCH for a hash that only had WANTs: ask again the owners that refused to
	 * subscribe for a mere WANT. */
	if (events && !e->watched) {
		e->watched = true;
		e->to_ask |= (uint16_t)(all_owners(e) & ~e->noted);
		hurry(i, e, now_ms);
	}
	if (!events || !watch_know(i->lane->server->watch, key))
		return true;
	/* This is the first client that watches the hash. Read the current providers from all
	 * owners, as the baseline for later events. */
	look_at_own(i, e, now_ms);
	e->to_look = all_owners(e);
	if (e->to_look)
		hurry(i, e, now_ms);
	return true;
}

bool lane_watches(struct lane *l, const struct table_key *key, bool events, uint64_t now_ms)
{
	return !l->subscriptions || subscriptions_add(l->subscriptions, key, events, now_ms);
}

void entry_answered(struct subscriptions *i, struct entry *e)
{
	i->heard = true;
	if (!(e->to_ask | e->to_look))
		heap_set(&i->heap, &e->due, e->renew_ms);
}

void entry_ask(struct subscriptions *i, const struct entry *e, uint32_t place)
{
	if (i->ask_count < SUBSCRIPTION_ASKS)
		i->asks[i->ask_count++] = (struct ask){
			.entry = e->by_id.fingerprint,
			.slot = e->row[place],
			.place = (uint8_t)place,
		};
}

static uint64_t patience_ms(const struct entry *e)
{
	uint64_t ms = (uint64_t)SUBSCRIPTION_RETRY_MS << (e->tries < 16 ? e->tries : 16);

	return ms < SUBSCRIPTION_PAUSE_MS ? ms : SUBSCRIPTION_PAUSE_MS;
}

/* Schedules the renewal of the subscription at all owners. Also schedules a comparison of providers
 * with the next owner in rotation, or with all owners if the last comparison found a difference. */
static void renew(struct entry *e, uint64_t now_ms)
{
	e->renew_ms = now_ms + SUBSCRIPTION_RENEW_MS;
	e->tries = 0;
	e->to_ask = all_owners(e);
	if (e->doubt)
		e->to_look = all_owners(e);
	else if (e->owners)
		e->to_look |= (uint16_t)(1u << e->turn++ % e->owners);
	e->doubt = false;
}

/* Handles one entry that is due. */
static void attend(struct subscriptions *i, struct entry *e, const struct view *v, uint64_t now_ms)
{
	struct table_key key = entry_key(e);
	struct watch_look look = watch_look(i->lane->server->watch, &key);

	if (!look.by_client) {
		entry_free(i, e);
		return;
	}
	/* The owners to subscribe at can change without a new view, when our own copy stops being
	 * complete. */
	(void)entry_follow(i, e, v);
	if (now_ms >= e->renew_ms) {
		renew(e, now_ms);
		if (look.known)
			look_at_own(i, e, now_ms);
	}
	if (!look.known)
		e->to_look = 0;
	uint16_t to_ask = e->to_ask | e->to_look;
	for (uint32_t o = 0; o < e->owners; o++)
		if (to_ask >> o & 1 && view_can_ask(v, e->row[o]))
			entry_ask(i, e, o);
	i->heard |= to_ask == 0;
	uint64_t again_ms = to_ask ? now_ms + patience_ms(e) : e->renew_ms;
	e->tries++;
	heap_set(&i->heap, &e->due, again_ms < e->renew_ms ? again_ms : e->renew_ms);
}

static void attend_all(struct subscriptions *i, const struct view *v, uint64_t now_ms)
{
	while (i->ask_count + SUBSCRIPTION_OWNERS <= SUBSCRIPTION_ASKS) {
		struct heap_node *first = heap_first(&i->heap);
		if (!first || first->key > now_ms)
			return;
		attend(i, container_of(first, struct entry, due), v, now_ms);
	}
}

void subscriptions_tick(struct subscriptions *i, const struct now *now, struct mail *mail)
{
	const struct view *v = subscriptions_view(i);
	uint64_t now_ms = now_mono_ms(now);

	if (!v || (i->heap.count == 0 && link_alone(&i->waiting)))
		return;
	subscriptions_follow(i, v, now_ms);
	attend_all(i, v, now_ms);
	subscriptions_send(i, v, mail);
	subscriptions_answer(i, v, now, mail);
}

uint64_t subscriptions_deadline(const struct subscriptions *i)
{
	const struct view *v = subscriptions_view(i);
	const struct heap_node *first = heap_first(&i->heap);
	bool anybody_waits = subscriptions_is_waited_for(i);

	if (!first && !anybody_waits)
		return UINT64_MAX;
	if (i->ask_count != 0 || (v && v->epoch != i->epoch))
		return 0;
	if (anybody_waits && (i->heard || !first))
		return 0;
	if (!anybody_waits)
		return first->key * 1000;
	return earlier(first->key, container_of(i->waiting.next, struct waiting, link)->end_ms) *
	       1000;
}
