/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks which providers the subscribers of a hash know, and notifies them only of changes to that
 * set. So a change that several owners report is sent once. A change that no owner reported is
 * noticed when this server compares the set with the owners' records.
 */
#include <stdlib.h>

#include "core/table/version.h"
#include "core/watch/watch_impl.h"

/* How long owners may disagree about a provider that has just changed. */
#define UNSETTLED_MS 5000

/* How long the new owners of a hash may take to receive its records. */
#define ARRIVING_MS 10000

/* How far the clock that made a version may have been behind ours. */
#define BEHIND_MS 60000

static struct known *known_at(const struct link *in_topic)
{
	return container_of((struct link *)in_topic, struct known, in_topic);
}

static struct known *known_find(const struct topic *t, const struct ip *ip, uint16_t port)
{
	for (const struct link *l = t->known.next; l != &t->known; l = l->next)
		if (known_at(l)->port == port && ip_equal(&known_at(l)->ip, ip))
			return known_at(l);
	return NULL;
}

static void known_free(struct watch *w, struct topic *t, struct known *k)
{
	link_remove(&k->in_topic);
	t->known_count--;
	w->known_count--;
	free_later(w, &k->in_topic);
}

void known_forget(struct watch *w, struct topic *t)
{
	while (!link_alone(&t->known))
		known_free(w, t, known_at(t->known.next));
	t->knowledge = KNOWS_EVENTS;
}

/* Frees an entry by forgetting the provider that has been gone for the longest. */
static void forget_gone_provider(struct watch *w, struct topic *t)
{
	for (struct link *l = t->known.next; l != &t->known; l = l->next) {
		if (known_at(l)->there)
			continue;
		known_free(w, t, known_at(l));
		return;
	}
}

/* Adds an entry for a new provider. At a limit, stops tracking this hash's providers and returns
 * NULL. */
static struct known *known_add(struct watch *w, struct topic *t, struct spares *spares)
{
	struct known *k = spares->known;

	if (t->known_count == WATCH_KNOWN_HASH)
		forget_gone_provider(w, t);
	if (!k || t->known_count == WATCH_KNOWN_HASH || w->known_count == WATCH_KNOWN_MAX) {
		known_forget(w, t);
		return NULL;
	}
	spares->known = NULL;
	*k = (struct known){};
	link_init(&k->in_topic);
	t->known_count++;
	w->known_count++;
	return k;
}

static void known_set(struct topic *t, struct known *k, const struct watch_change *c, bool there)
{
	k->ip = c->record->ip;
	k->port = c->record->port;
	k->there = there;
	k->version = c->record->version;
	k->expiry_ms = c->record->expiry_ms;
	k->changed_ms = c->now_ms;
	k->not_at = k->gone_for = 0;
	link_remove(&k->in_topic);
	link_append(&t->known, &k->in_topic);
}

/* Whether the record r is no newer than the entry k. there: r reports that the provider is
 * present. */
static bool is_old(const struct known *k, const struct record *r, bool there)
{
	uint64_t known = version_order(k->version), said = version_order(r->version);

	/* When a record expires, the event has the record's own version. So a removal with an equal
	 * version is not old. */
	return there ? said <= known : said < known;
}

bool known_change(
	struct watch *w, struct topic *t, const struct watch_change *c, struct spares *spares)
{
	bool there = c->kind == EVENT_APPEARED, copy = c->origin == WATCH_COPY;

	if (t->clients == 0)
		return false;
	if (t->knowledge == KNOWS_EVENTS)
		return !copy && !c->again;
	struct known *k = known_find(t, &c->record->ip, c->record->port);
	if (k && is_old(k, c->record, there))
		return false;
	bool differs = !k || k->there != there;
	/* Do not report a record that is older than the watch, nor the removal of one that the
	 * clients never knew. */
	bool is_news = !copy || k || (there && t->since && c->record->version >= t->since);
	if (!k)
		k = known_add(w, t, spares);
	if (!k)
		return !copy && !c->again;
	known_set(t, k, c, there);
	return differs && is_news;
}

bool watch_know(struct watch *w, const struct table_key *key)
{
	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	bool begins = t && t->clients != 0 && t->knowledge == KNOWS_EVENTS && t->since == 0;
	if (begins)
		t->knowledge = KNOWS_ALL;
	watch_unlock(w);
	return begins;
}

void watch_know_not(struct watch *w, const struct table_key *key)
{
	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	if (t)
		known_forget(w, t);
	watch_unlock(w);
}

void watch_promise(struct watch *w, const struct table_key *key, uint64_t wall_ms)
{
	spin_lock(&w->lock);
	struct topic *t = topic_find(w, key->hash);
	if (t && t->since == 0)
		t->since = version_at(wall_ms > BEHIND_MS ? wall_ms - BEHIND_MS : 1);
	watch_unlock(w);
}

struct watch_look watch_look(struct watch *w, const struct table_key *key)
{
	struct watch_look look = {};

	spin_lock(&w->lock);
	const struct topic *t = topic_find(w, key->hash);
	if (t) {
		look.by_client = !link_alone(&t->wants) || t->clients != 0;
		look.known = t->knowledge == KNOWS_ALL;
		for (const struct link *l = t->known.next; l != &t->known; l = l->next)
			look.known_there |= known_at(l)->there;
	}
	watch_unlock(w);
	return look;
}

/* ---- Providers that have gone ---- */

static bool is_in(const struct watch_page *page, const struct known *k)
{
	for (size_t i = 0; i < page->count; i++) {
		const struct record *r = &page->records[i];
		if (r->port == k->port && ip_equal(&r->ip, &k->ip))
			return !version_is_withdrawal(r->version);
	}
	return false;
}

/* Records that this owner lacks the provider k, and returns whether enough owners agree that it is
 * gone. If so, *gone is the record to report. */
static bool has_gone(struct known *k, const struct watch_page *page, struct record *gone)
{
	if (k->changed_ms + UNSETTLED_MS > page->now_ms)
		return false;
	if (!k->not_at)
		k->missed_ms = page->now_ms;
	k->not_at |= page->owner;
	k->gone_for |= page->is_complete ? page->owner : 0;
	bool is_sure = (uint32_t)__builtin_popcountll(k->gone_for) >= page->enough;
	bool is_nowhere = (uint32_t)__builtin_popcountll(k->not_at) >= page->owners &&
	                  k->missed_ms + ARRIVING_MS <= page->now_ms;
	*gone = (struct record){
		.ip = k->ip, .port = k->port, .version = k->version, .expiry_ms = k->expiry_ms};
	/* Another server may still have the record and bring it back. Use a version that lets it
	 * reappear. */
	if (!is_sure)
		gone->version = version_tombstone_before(k->version);
	return is_sure || is_nowhere;
}

/* Notifies the clients of one provider that is gone. Returns false if there is none. *clear is then
 * false if the page lacks a provider that is not yet certainly gone. */
static bool tell_one(struct watch *w, struct topic *t, const struct watch_page *page,
	struct spares *spares, bool *clear)
{
	struct record gone;

	*clear = true;
	for (struct link *l = t->known.next; l != &t->known; l = l->next) {
		struct known *k = known_at(l);
		if (!k->there)
			continue;
		if (is_in(page, k)) {
			k->not_at = k->gone_for = 0;
			continue;
		}
		if (!has_gone(k, page, &gone)) {
			*clear = false;
			continue;
		}
		struct watch_change c = {
			.kind = k->expiry_ms <= page->now_ms ? EVENT_EXPIRED : EVENT_WITHDRAWN,
			.origin = WATCH_OTHER_SERVER,
			.record = &gone,
			.now_ms = page->now_ms,
		};
		known_set(t, k, &c, false);
		post_add(w, t, &c, true, spares);
		return true;
	}
	return false;
}

bool watch_compare(struct watch *w, const struct table_key *key, const struct watch_page *page)
{
	bool more = true, clear = true;

	while (more) {
		struct spares spares = {.post = malloc(sizeof(*spares.post))};
		spin_lock(&w->lock);
		struct topic *t = topic_find(w, key->hash);
		more = t && t->knowledge == KNOWS_ALL && tell_one(w, t, page, &spares, &clear);
		watch_unlock(w);
		spares_free(&spares);
	}
	return clear;
}
