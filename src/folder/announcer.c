/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/announcer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS_ASKED  2  /* at most this many groups of hashes are in flight */
#define GATHER_MS     50 /* a hash waits this long for others to share a datagram with */
#define RETRY_MS      5000
#define UNKNOWN_TTL_S 1800  /* assumed if the reply has no TTL: the server's usual default */
#define FAILED_TTL_S  60    /* assumed after an error, so that the retry comes soon */
#define MARGIN_MS     10000 /* renew at least this early, to leave time for retries */

static bool copy_places(struct announcer *a, const struct dht_put_options *places, size_t count)
{
	uint8_t *ip;

	a->places = calloc(count, sizeof(*a->places) + 16);
	if (!a->places)
		return false;
	ip = (uint8_t *)&a->places[count];
	for (size_t i = 0; i < count; i++, ip += 16) {
		a->places[i] = places[i];
		if (places[i].ip)
			a->places[i].ip = memcpy(ip, places[i].ip, 16);
	}
	a->place_count = count;
	return true;
}

bool announcer_init(struct announcer *a, const struct dht_put_options *places, size_t count)
{
	static const struct dht_put_options sender;

	if (!copy_places(a, count > 0 ? places : &sender, count > 0 ? count : 1))
		return false;
	a->flight_count = (uint32_t)(GROUPS_ASKED * ANNOUNCER_GROUP * a->place_count);
	a->flights = calloc(a->flight_count, sizeof(*a->flights));
	if (!a->flights)
		return false;
	for (uint32_t i = 0; i < a->flight_count; i++)
		a->flights[i] = (struct announcer_flight){.announcer = a, .next = i + 1};
	return true;
}

void announcer_fini(struct announcer *a)
{
	for (uint32_t i = 0; i < a->flight_count && a->asked > 0; i++)
		dht_cancel(a->dht, a->flights[i].request);
	free(a->flights);
	free(a->places);
	free(a->groups);
}

/* ---- The queue ---- */

static void enqueue(struct announcer *a, uint32_t i)
{
	struct content *c = &a->contents->items[i];

	if (c->queued)
		return;
	c->queued = true;
	c->next = 0;
	if (a->first)
		a->contents->items[a->last].next = i;
	else
		a->first = i;
	a->last = i;
	a->queued++;
}

static uint32_t dequeue(struct announcer *a)
{
	struct content *c = &a->contents->items[a->first];
	uint32_t i = a->first;

	a->first = c->next;
	a->queued--;
	c->queued = false;
	return i;
}

void announcer_changed(struct announcer *a, uint32_t content)
{
	struct content *c = &a->contents->items[content];

	if (c->asked > 0)
		c->again = true;
	else
		enqueue(a, content);
}

/* ---- Renewals ---- */

/* Returns the time from an announcement to its renewal. The renewal is due a tenth of the TTL
 * before the record expires, or earlier if that would leave no time for retries. */
static uint64_t interval_ms(uint32_t ttl_s)
{
	uint64_t ttl_ms = (uint64_t)(ttl_s ? ttl_s : UNKNOWN_TTL_S) * 1000;
	uint64_t margin_ms = ttl_ms / 10 > MARGIN_MS ? ttl_ms / 10 : MARGIN_MS;

	return ttl_ms - (margin_ms < ttl_ms / 2 ? margin_ms : ttl_ms / 2);
}

/* Returns the time until a group's first renewal, which is a fraction of the interval. The
 * fractions follow the golden ratio, which spreads any number of groups evenly over the
 * interval. */
static uint64_t in_turn_ms(size_t group, uint64_t interval)
{
	uint32_t part = (uint32_t)group * UINT32_C(2654435769);

	return interval - (interval * part >> 32);
}

static void renew_in_time(struct announcer *a, uint32_t i, uint32_t ttl_s)
{
	size_t number = i / ANNOUNCER_GROUP;
	struct announcer_group *g = &a->groups[number];
	uint64_t interval = interval_ms(ttl_s);
	uint64_t due_ms = a->now_ms + (g->in_turn ? interval : in_turn_ms(number, interval));

	if (g->due_ms == 0 || due_ms < g->due_ms)
		g->due_ms = due_ms;
}

static void renew_group(struct announcer *a, size_t number)
{
	uint32_t i = (uint32_t)number * ANNOUNCER_GROUP, end = i + ANNOUNCER_GROUP;

	a->groups[number] = (struct announcer_group){.in_turn = true};
	for (; i < end && i < a->contents->end; i++) {
		if (!a->contents->items[i].files)
			continue;
		a->contents->items[i].renew = true;
		announcer_changed(a, i);
	}
}

static bool make_groups(struct announcer *a)
{
	size_t count = a->contents->end / ANNOUNCER_GROUP + 1;

	if (count <= a->group_count)
		return true;
	struct announcer_group *groups = reallocarray(a->groups, count * 2, sizeof(*groups));
	if (!groups)
		return false;
	memset(groups + a->group_count, 0, (count * 2 - a->group_count) * sizeof(*groups));
	a->groups = groups;
	a->group_count = count * 2;
	return true;
}

/* ---- Requests ---- */

static void set_there(struct announcer *a, struct content *c, bool there)
{
	a->there += there - c->there;
	c->there = there;
}

/* Records the outcome once all requests for a hash have completed. */
static void settle(struct announcer *a, uint32_t i)
{
	struct content *c = &a->contents->items[i];
	bool done = c->status <= DHT_BELOW_QUORUM;
	bool silent = c->status == DHT_NO_ANSWER || c->status == DHT_NOT_IN_TIME;
	bool was_there = c->there;

	if (silent)
		a->hold_ms = a->now_ms + RETRY_MS;
	if (!c->dropped)
		set_there(a, c, done);
	else if (!silent)
		set_there(a, c, false);
	if (c->dropped)
		c->sent = silent;
	else
		c->renew = false;
	if (a->told && c->there != was_there)
		a->told(a->arg, i);
	/* Queue the hash again if it has changed meanwhile, if the request timed out, or if neither
	 * a file nor the directory has it, so that prepare() frees it. */
	if (c->again || (silent && !a->stopping) || (!c->files && !c->sent))
		enqueue(a, i);
	c->again = false;
}

static void end_one(struct announcer *a, uint32_t i, int error, uint8_t status)
{
	struct content *c = &a->contents->items[i];
	uint32_t ttl_s = c->dropped || error ? 0 : dht_granted_ttl_s(a->dht);

	if (error)
		a->error = error;
	if (status > c->status)
		c->status = status;
	if (ttl_s > 0 && (a->ttl_s == 0 || ttl_s < a->ttl_s))
		a->ttl_s = ttl_s;
	if (!c->dropped)
		renew_in_time(a, i, error ? FAILED_TTL_S : ttl_s);
	if (--c->asked == 0)
		settle(a, i);
}

static void landed(void *flight, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *answer)
{
	struct announcer_flight *f = flight;
	struct announcer *a = f->announcer;

	(void)hash;
	(void)answer;
	f->request = NULL;
	f->next = a->free;
	a->free = (uint32_t)(f - a->flights);
	a->asked--;
	if (error != DHT_ERR_CANCELLED) /* cancelled: the caller is closing libdht's handle */
		end_one(a, f->content, error, status);
}

static void start(struct announcer *a, uint32_t i, const struct dht_put_options *place)
{
	const struct content *c = &a->contents->items[i];
	struct announcer_flight *f = &a->flights[a->free];
	struct dht_hash hash = {.len = CONTENTS_HASH_LEN};

	memcpy(hash.bytes, c->sha256, CONTENTS_HASH_LEN);
	f->content = i;
	f->request = c->dropped ? dht_start_drop(a->dht, &hash, place, landed, f)
	                        : dht_start_put(a->dht, &hash, place, landed, f);
	if (f->request) {
		a->free = f->next;
		a->asked++;
	} else {
		/* EINVAL: the protocol's base messages have no way to withdraw a hash. */
		end_one(a, i, DHT_ERR_MEMORY, errno == EINVAL ? DHT_REFUSED : DHT_NO_ANSWER);
	}
}

/* Decides whether a hash from the queue has to be announced or withdrawn. Returns false if it needs
 * no request, and then frees it if it is unused. */
static bool prepare(struct announcer *a, uint32_t i)
{
	struct content *c = &a->contents->items[i];
	bool wanted = contents_is_offered(c) && !a->stopping;

	if (a->dht && (wanted ? !c->there || c->renew : c->sent)) {
		c->dropped = !wanted;
		c->sent = true;
		c->status = DHT_STORED;
		c->asked = (uint16_t)a->place_count;
		return true;
	}
	if (!c->files && !c->sent) {
		pthread_mutex_lock(a->lock);
		contents_remove(a->contents, i);
		pthread_mutex_unlock(a->lock);
	}
	return false;
}

/* Starts the requests for up to one group of hashes. They are ordered by provider address, because
 * only requests for the same address can share a datagram. */
static void start_some(struct announcer *a)
{
	uint32_t some[ANNOUNCER_GROUP];
	size_t count = 0;

	while (a->first && count < ANNOUNCER_GROUP) {
		some[count] = dequeue(a);
		count += prepare(a, some[count]);
	}
	for (size_t k = 0; k < a->place_count; k++)
		for (size_t i = 0; i < count; i++)
			start(a, some[i], &a->places[k]);
}

/* Whether to delay the queued hashes, so that more of them go into one batch. */
static bool gather(struct announcer *a)
{
	if (!a->first)
		a->since_ms = 0;
	else if (a->since_ms == 0)
		a->since_ms = a->now_ms;
	return a->queued < ANNOUNCER_GROUP && !a->stopping && a->now_ms < a->since_ms + GATHER_MS;
}

bool announcer_run(struct announcer *a, uint64_t now_ms)
{
	a->now_ms = now_ms;
	if (a->there + a->withheld == a->contents->count)
		a->error = 0;
	if (!make_groups(a))
		return false;
	for (size_t i = 0; i < a->group_count; i++)
		if (a->groups[i].due_ms != 0 && a->groups[i].due_ms <= now_ms && !a->stopping)
			renew_group(a, i);
	if (a->hold_ms > now_ms || gather(a))
		return true;
	if (a->hold_ms != 0 && a->dht)
		(void)dht_look_up_again(a->dht, 0);
	a->hold_ms = 0;
	while (a->first && a->hold_ms == 0 &&
		a->asked + ANNOUNCER_GROUP * a->place_count <= a->flight_count)
		start_some(a);
	a->since_ms = 0;
	return true;
}

uint64_t announcer_due_ms(const struct announcer *a)
{
	uint64_t due_ms = UINT64_MAX;

	if (a->first && a->hold_ms > a->now_ms)
		due_ms = a->hold_ms;
	else if (a->first && a->asked + ANNOUNCER_GROUP * a->place_count <= a->flight_count)
		due_ms = a->since_ms + GATHER_MS;
	for (size_t i = 0; i < a->group_count; i++)
		if (a->groups[i].due_ms != 0 && a->groups[i].due_ms < due_ms)
			due_ms = a->groups[i].due_ms;
	return due_ms;
}

void announcer_stop(struct announcer *a)
{
	a->stopping = true;
	a->hold_ms = 0;
	for (uint32_t i = 1; i < a->contents->end; i++)
		if (a->contents->items[i].sent)
			announcer_changed(a, i);
}

uint8_t announcer_status(const struct announcer *a, uint32_t content)
{
	const struct content *c = &a->contents->items[content];

	return c->sent && c->asked == 0 ? c->status : DHT_NO_ANSWER;
}

bool announcer_idle(const struct announcer *a)
{
	return a->asked == 0 && (!a->first || a->hold_ms != 0);
}
