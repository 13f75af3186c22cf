/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/announcer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define GATHER_MS  50   /* a hash waits this long for others to share a datagram with */
#define GATHER_MAX 1008 /* unless this many are waiting: 28 datagrams of 36 */

/* A hash does not wait if no others are expected. When files trickle in, that would take a datagram
 * for each. So it happens at most once in GATHER_MS, after a burst of this many. */
#define AT_ONCE_BURST 4

/* The servers' names are resolved again after this long without a reply: while announcements time
 * out, and while there are only libdht's checks, which get a reply every 20 s. */
#define FAILING_MS 5000
#define SILENT_MS  45000

/* An address that has gone, and the set that withdraws the hashes from it. */
struct leaving {
	struct leaving *next;
	struct dht_keep *set;
	uint8_t ip[16];
	uint16_t port;
};

/* ---- The queue ---- */

void announcer_changed(struct announcer *a, uint32_t content)
{
	struct content *c = &a->contents->items[content];

	if (c->queued)
		return;
	c->queued = true;
	c->next = 0;
	if (a->first)
		a->contents->items[a->last].next = content;
	else
		a->first = content;
	a->last = content;
	a->queued++;
}

static struct dht_hash hash_of(const struct content *c)
{
	struct dht_hash hash = {.len = CONTENTS_HASH_LEN};

	memcpy(hash.bytes, c->sha256, CONTENTS_HASH_LEN);
	return hash;
}

/* Adds the queue's first hash to the set or removes it, and frees it if it is unused. Returns false
 * when out of memory; it then stays in the queue. */
static bool take_first(struct announcer *a)
{
	uint32_t i = a->first;
	struct content *c = &a->contents->items[i];
	struct dht_hash hash = hash_of(c);
	bool is_offered = contents_is_offered(c), wanted = a->set && is_offered && !a->stopping;

	if (wanted != c->kept && (wanted ? dht_keep_add : dht_keep_remove)(a->set, &hash, 1) != 0)
		return false;
	a->withheld -= c->withheld;
	c->withheld = c->files && !is_offered;
	a->withheld += c->withheld;
	c->kept = wanted;
	c->sent |= wanted;
	c->queued = false;
	a->first = c->next;
	a->queued--;
	if (!c->files && !c->sent) {
		pthread_mutex_lock(a->lock);
		contents_remove(a->contents, i);
		pthread_mutex_unlock(a->lock);
	}
	return true;
}

/* ---- What libdht reports ---- */

static void set_there(struct announcer *a, uint32_t i, bool there)
{
	struct content *c = &a->contents->items[i];

	if (c->there == there)
		return;
	a->there = there ? a->there + 1 : a->there - 1;
	c->there = there;
}

static void on_result(
	void *announcer, const struct dht_hash *hash, enum dht_keep_event event, uint8_t status)
{
	struct announcer *a = announcer;
	struct dht_keep_state now;

	if (event == DHT_KEEP_LOST) {
		a->lost(a->arg);
		return;
	}
	uint32_t i = contents_find(a->contents, hash->bytes);
	dht_keep_state(a->set, &now);
	a->error = now.error;
	if (now.ttl_s > 0 && (a->ttl_s == 0 || now.ttl_s < a->ttl_s))
		a->ttl_s = now.ttl_s;
	if (event == DHT_KEEP_PUT) {
		set_there(a, i, status <= DHT_BELOW_QUORUM);
	} else if (status < DHT_NOT_IN_TIME) { /* otherwise libdht tries again */
		set_there(a, i, false);
		a->contents->items[i].sent = false;
		announcer_changed(a, i);
	}
}

/* ---- The caller's side ---- */

static bool open_set(struct announcer *a, const struct dht_put_options *places, size_t count,
	struct dht_keep **out)
{
	if (dht_keep_open(a->dht, places, count, out) != 0)
		return false;
	dht_keep_spread(*out);
	dht_keep_set_callback(*out, on_result, a);
	return true;
}

bool announcer_init(struct announcer *a, const struct dht_put_options *places, size_t count)
{
	return !a->dht || open_set(a, places, count, &a->set);
}

/* Takes *at out of its list, and frees it. */
static void drop_leaving(struct leaving **at)
{
	struct leaving *l = *at;

	*at = l->next;
	dht_keep_close(l->set);
	free(l);
}

void announcer_fini(struct announcer *a)
{
	dht_keep_close(a->set);
	while (a->leaving)
		drop_leaving(&a->leaving);
}

/* Repeats in a new set what the old one was doing, or has it withdraw all of that. */
static bool fill_set(const struct announcer *a, struct dht_keep *set, bool withdraw)
{
	for (uint32_t i = 1; i < a->contents->end; i++) {
		const struct content *c = &a->contents->items[i];
		struct dht_hash hash = hash_of(c);
		if (c->sent &&
			(c->kept && !withdraw ? dht_keep_add : dht_keep_remove)(set, &hash, 1) != 0)
			return false;
	}
	return true;
}

static bool add_leaving(struct announcer *a, const struct dht_put_options *gone)
{
	struct leaving *l = malloc(sizeof(*l));

	if (!l)
		return false;
	*l = (struct leaving){.next = a->leaving, .port = gone->port};
	memcpy(l->ip, gone->ip, sizeof(l->ip));
	a->leaving = l;
	return dht_keep_open(a->dht, gone, 1, &l->set) == 0 && fill_set(a, l->set, true);
}

/* Stops withdrawing an address that has come back: a retry would undo its announcements. */
static void cancel_leaving(struct announcer *a, const struct dht_put_options *place)
{
	for (struct leaving **at = &a->leaving; *at; at = &(*at)->next) {
		if ((*at)->port == place->port && memcmp((*at)->ip, place->ip, 16) == 0) {
			drop_leaving(at);
			return;
		}
	}
}

bool announcer_move(struct announcer *a, const struct folders_move *move)
{
	const struct leaving *earlier = a->leaving;
	struct dht_keep *set = NULL;
	bool ok = move->place_count == 0 ||
	          (open_set(a, move->places, move->place_count, &set) && fill_set(a, set, false));

	for (size_t i = 0; ok && i < move->gone_count; i++)
		ok = add_leaving(a, &move->gone[i]);
	if (!ok) {
		dht_keep_close(set);
		while (a->leaving != earlier)
			drop_leaving(&a->leaving);
		return false;
	}
	for (size_t i = 0; i < move->place_count; i++)
		cancel_leaving(a, &move->places[i]);
	dht_keep_close(a->set);
	a->set = set;
	a->ttl_s = 0;
	a->error = 0;
	for (uint32_t i = 1; i < a->contents->end; i++) {
		struct content *c = &a->contents->items[i];
		if (c->files || c->sent)
			announcer_changed(a, i);
		if (set)
			continue;
		set_there(a, i, false);
		c->kept = c->sent = false;
	}
	return true;
}

static size_t pending_in(const struct dht_keep *set)
{
	struct dht_keep_state now = {};

	if (set)
		dht_keep_state(set, &now);
	return now.pending;
}

static bool must_gather(const struct announcer *a, uint64_t now_ms)
{
	if (a->queued >= GATHER_MAX || a->stopping || now_ms >= a->since_ms + GATHER_MS)
		return false;
	return a->expects_more || a->paid_ms > now_ms + (AT_ONCE_BURST - 1) * GATHER_MS;
}

bool announcer_run(struct announcer *a, uint64_t now_ms)
{
	for (struct leaving **at = &a->leaving; *at;) {
		struct dht_keep_state now;
		dht_keep_state((*at)->set, &now);
		if (now.pending + now.failed == 0)
			drop_leaving(at);
		else
			at = &(*at)->next;
	}
	if (a->error == DHT_ERR_TIMEOUT || a->error == DHT_ERR_UNREACHABLE)
		(void)dht_look_up_again(a->dht, FAILING_MS);
	else if (a->there > 0)
		(void)dht_look_up_again(a->dht, SILENT_MS);
	if (a->first && a->since_ms == 0)
		a->since_ms = now_ms;
	if (!a->first || must_gather(a, now_ms))
		return true;
	a->paid_ms = MIN(MAX(a->paid_ms, now_ms) + GATHER_MS, now_ms + AT_ONCE_BURST * GATHER_MS);
	a->since_ms = 0;
	while (a->first)
		if (!take_first(a))
			return false;
	return true;
}

uint64_t announcer_due_ms(const struct announcer *a)
{
	return a->first ? a->since_ms + GATHER_MS : UINT64_MAX;
}

void announcer_stop(struct announcer *a)
{
	a->stopping = true;
	for (uint32_t i = 1; i < a->contents->end; i++)
		if (a->contents->items[i].kept)
			announcer_changed(a, i);
}

uint8_t announcer_status(const struct announcer *a, uint32_t content)
{
	const struct content *c = &a->contents->items[content];
	struct dht_hash hash = hash_of(c);
	uint8_t status = DHT_NO_ANSWER;

	if (c->kept)
		dht_keep_has(a->set, &hash, &status);
	return status;
}

bool announcer_idle(const struct announcer *a)
{
	for (const struct leaving *l = a->leaving; l; l = l->next)
		if (pending_in(l->set) > 0)
			return false;
	return !a->first && pending_in(a->set) == 0;
}
