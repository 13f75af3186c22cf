/* SPDX-License-Identifier: BSD-2-Clause */
#include "watch_check.h"

#include <assert.h>

#include "../../../common/base/heap_check.h"
#include "core/watch/watch_impl.h"

static size_t ring_count(const struct link *ring)
{
	size_t n = 0;

	for (const struct link *l = ring->next; l != ring; l = l->next) {
		assert(l->next->prev == l && l->prev->next == l);
		n++;
	}
	return n;
}

static void check_topic(const struct topic *t)
{
	size_t known = ring_count(&t->known), clients = 0;
	uint64_t joined = 0;

	assert(hash_len_ok(t->hash.len) && t->users != 0);
	for (const struct link *l = t->members.next; l != &t->members; l = l->next) {
		const struct watcher *x = container_of((struct link *)l, struct watcher, in_topic);
		assert(x->topic == t && x->sub && x->joined > joined);
		joined = x->joined;
		clients += !is_server(&x->flow);
	}
	assert(clients == t->clients && clients + t->servers == ring_count(&t->members));
	assert(known == t->known_count && known <= WATCH_KNOWN_HASH);
	assert(known == 0 || t->knowledge == KNOWS_ALL);
}

static size_t client_count(const struct watch *w)
{
	size_t n = 0;

	for (size_t i = 0; i < w->ends.count; i++)
		n += !is_server(&container_of(w->slots[i], struct watcher, end)->flow);
	return n;
}

void watch_check(struct watch *w)
{
	size_t waiting = 0, topics = 0, partitions = 0, sources = 0, sent = 0, known = 0;

	spin_lock(&w->lock);
	heap_check(&w->ends);
	for (size_t i = 0; i < WATCH_CHAINS; i++) {
		for (struct hmap_node *n = w->chains[0][i]; n; n = n->next) {
			const struct topic *t = container_of(n, struct topic, by_hash);
			check_topic(t);
			waiting += ring_count(&t->wants) + ring_count(&t->members);
			known += t->known_count;
			topics++;
		}
	}
	for (size_t i = 0; i < TABLE_PARTITIONS; i++)
		partitions += w->any[i];
	for (size_t i = 0; i < WATCH_SOURCES; i++)
		sources += w->sources[i];
	for (size_t i = 0; i < WATCH_EVENT_TRIES; i++)
		sent += ring_count(&w->sent[i]);
	assert(topics == partitions && known == w->known_count);
	assert(waiting + ring_count(&w->fired) == w->ends.count && sources == client_count(w));
	assert(sent == w->event_count && sent <= WATCH_EVENTS_MAX);
	assert(ring_count(&w->posts) == w->post_count && w->post_count <= WATCH_EVENTS_MAX);
	watch_unlock(w);
}
