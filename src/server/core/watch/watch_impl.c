/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/watch/watch_impl.h"

#include <assert.h>
#include <string.h>

#include "base/err.h"
#include "base/keyed.h"

void free_later(struct watch *w, struct link *first)
{
	assert(link_alone(first));
	link_append(&w->to_free, first);
}

static uint64_t hash_fingerprint(const struct watch *w, struct span hash)
{
	return keyed_hash64(w->secret, hash.p, hash.len);
}

/* A fingerprint of a client's address and a number, and of a transaction id unless that is NULL. */
static uint64_t client_fingerprint(
	const struct watch *w, uint64_t number, const struct addr *remote, const uint8_t *txid)
{
	uint8_t data[8 + 16 + 2 + MSG_TXID_LEN] = {};

	store_be64(data, number);
	memcpy(data + 8, remote->ip.b, 16);
	store_be16(data + 24, remote->port);
	if (txid)
		memcpy(data + 26, txid, MSG_TXID_LEN);
	return keyed_hash64(w->secret, data, sizeof(data));
}

uint64_t event_fingerprint(const struct watch *w, const struct subscription *sub, uint32_t seq)
{
	return client_fingerprint(w, seq, &sub->flow.remote, sub->txid);
}

struct topic *topic_find(const struct watch *w, struct span hash)
{
	struct hmap_node *n = hmap_first(&w->topics, hash_fingerprint(w, hash));

	for (; n; n = hmap_next(n)) {
		struct topic *t = container_of(n, struct topic, by_hash);
		if (t->hash.len == hash.len && memcmp(t->hash.b, hash.p, hash.len) == 0)
			return t;
	}
	return NULL;
}

static struct topic *topic_get(struct watch *w, const struct table_key *key, struct spares *spares)
{
	struct topic *t = topic_find(w, key->hash);

	if (t)
		return t;
	t = spares->topic;
	spares->topic = NULL;
	t->hash = hash_of(key->hash);
	t->partition = key->partition;
	link_init(&t->free_link);
	link_init(&t->wants);
	link_init(&t->members);
	link_init(&t->known);
	link_init(&t->in_broken);
	hmap_add(&w->topics, &t->by_hash, hash_fingerprint(w, key->hash));
	atomic_fetch_add_explicit(&w->any[t->partition], 1, memory_order_relaxed);
	return t;
}

/* Drops a reference to the watched hash t, and frees it with the last one. */
static void topic_release(struct watch *w, struct topic *t)
{
	assert(t->users > 0);
	if (--t->users > 0)
		return;
	assert(link_alone(&t->wants) && link_alone(&t->members) && link_alone(&t->known));
	atomic_fetch_sub_explicit(&w->any[t->partition], 1, memory_order_relaxed);
	hmap_remove(&w->topics, &t->by_hash);
	link_remove(&t->in_broken);
	free_later(w, &t->free_link);
}

static struct watcher *watcher_from(
	struct hmap_node *n, const struct topic *t, const struct addr *remote)
{
	for (; n; n = hmap_next(n)) {
		struct watcher *x = container_of(n, struct watcher, by_address);
		if (x->topic == t && addr_equal(&x->flow.remote, remote))
			return x;
	}
	return NULL;
}

struct watcher *watcher_first(
	const struct watch *w, const struct topic *t, const struct addr *remote)
{
	uint64_t fingerprint = client_fingerprint(w, t->by_hash.fingerprint, remote, NULL);

	return watcher_from(hmap_first(&w->watchers, fingerprint), t, remote);
}

/* The client's next watcher of the same hash. */
struct watcher *watcher_next(const struct watcher *x)
{
	return watcher_from(hmap_next(&x->by_address), x->topic, &x->flow.remote);
}

static uint16_t source_of(const struct watch *w, const struct ip *ip)
{
	struct ip net = ip_source(ip);

	return (uint16_t)(keyed_hash64(w->secret, net.b, sizeof(net.b)) % WATCH_SOURCES);
}

/* Returns the limit for this kind of watcher. A quarter of the capacity is reserved for
 * subscriptions, whose clients have proven their address. */
static uint32_t share_of(uint32_t places, bool for_wants)
{
	return for_wants ? places / 4 * 3 : places;
}

int watcher_make(struct watch *w, const struct table_key *key, const struct flow *flow,
	uint64_t until_ms, bool for_wants, struct spares *spares, struct watcher **out)
{
	struct watcher *x = spares->watcher;
	uint16_t source = source_of(w, &flow->remote.ip);

	if (w->ends.count >= share_of(WATCH_MAX, for_wants))
		return DHT_EFULL;
	if (!is_server(flow) && w->sources[source] >= share_of(WATCH_MAX_SOURCE, for_wants))
		return DHT_EFULL;
	spares->watcher = NULL;
	x->topic = topic_get(w, key, spares);
	x->topic->users++;
	x->flow = *flow;
	x->source = source;
	if (!is_server(flow))
		w->sources[source]++;
	link_init(&x->in_topic);
	link_init(&x->in_sub);
	hmap_add(&w->watchers, &x->by_address,
		client_fingerprint(w, x->topic->by_hash.fingerprint, &flow->remote, NULL));
	heap_set(&w->ends, &x->end, until_ms);
	*out = x;
	return 0;
}

/* Updates a watched hash's counts of subscribers when one of them leaves. */
static void topic_leave(struct watch *w, struct topic *t, const struct flow *flow)
{
	if (is_server(flow)) {
		t->servers--;
	} else if (--t->clients == 0) {
		known_forget(w, t);
		t->since = 0;
	}
}

static void watcher_unlink(struct watch *w, struct watcher *x)
{
	if (w->walk == &x->in_topic)
		w->walk = x->in_topic.next;
	link_remove(&x->in_topic);
	link_remove(&x->in_sub);
	hmap_remove(&w->watchers, &x->by_address);
	heap_remove(&w->ends, &x->end);
	if (!is_server(&x->flow))
		w->sources[x->source]--;
	if (x->sub)
		topic_leave(w, x->topic, &x->flow);
	topic_release(w, x->topic);
	free_later(w, &x->in_topic);
}

void event_free(struct watch *w, struct event *e)
{
	link_remove(&e->in_queue);
	link_remove(&e->in_sub);
	hmap_remove(&w->events, &e->by_seq);
	w->event_count--;
	free_later(w, &e->in_queue);
}

void sub_end(struct watch *w, struct subscription *sub)
{
	while (!link_alone(&sub->members))
		watcher_unlink(w, container_of(sub->members.next, struct watcher, in_sub));
	while (!link_alone(&sub->events))
		event_free(w, container_of(sub->events.next, struct event, in_sub));
	hmap_remove(&w->subs, &sub->by_txid);
	free_later(w, &sub->free_link);
}

void watcher_free(struct watch *w, struct watcher *x)
{
	struct subscription *sub = x->sub;

	watcher_unlink(w, x);
	if (sub && link_alone(&sub->members))
		sub_end(w, sub);
}

struct subscription *sub_find(const struct watch *w, const struct addr *remote, const uint8_t *txid)
{
	struct hmap_node *n = hmap_first(&w->subs, client_fingerprint(w, 0, remote, txid));

	for (; n; n = hmap_next(n)) {
		struct subscription *sub = container_of(n, struct subscription, by_txid);
		if (addr_equal(&sub->flow.remote, remote) &&
			memcmp(sub->txid, txid, MSG_TXID_LEN) == 0)
			return sub;
	}
	return NULL;
}

struct subscription *sub_get(
	struct watch *w, const struct flow *flow, const uint8_t *txid, struct spares *spares)
{
	struct subscription *sub = sub_find(w, &flow->remote, txid);

	if (sub)
		return sub;
	sub = spares->sub;
	spares->sub = NULL;
	sub->flow = *flow;
	memcpy(sub->txid, txid, MSG_TXID_LEN);
	link_init(&sub->free_link);
	link_init(&sub->members);
	link_init(&sub->events);
	hmap_add(&w->subs, &sub->by_txid, client_fingerprint(w, 0, &flow->remote, txid));
	return sub;
}

void post_free(struct watch *w, struct post *p)
{
	if (w->posts.next == &p->in_queue)
		w->walk = NULL;
	link_remove(&p->in_queue);
	w->post_count--;
	topic_release(w, p->topic);
	free_later(w, &p->in_queue);
}
