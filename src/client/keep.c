/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/keep.h"

#include <stdlib.h>
#include <string.h>

#include "client/keep_impl.h"

#define START_REQUESTS KEEP_GROUP /* started together, so that they fill datagrams */
#define RETRY_US       (5 * SECOND_US)
#define REFUSED_US     (60 * SECOND_US) /* backoff after a server has refused a hash */

/* The requests in flight for one hash: one for each address that it is announced for. */
struct flight {
	struct link link;
	struct dht_keep *keep;
	uint64_t started_us;
	uint32_t slot;
	uint16_t left;  /* requests that have not ended */
	uint8_t status; /* the worst so far */
	bool change;    /* an addition or removal, counted in dht_keep.pending */
	struct dht_request requests[];
};

struct dht_keep *keep_new(struct link *sets, struct requester *r, bool can_withdraw,
	const struct dht_put_options *places, size_t place_count)
{
	struct dht_keep *k = calloc(1, sizeof(*k) + place_count * sizeof(k->places[0]));
	uint8_t key[KEYED_KEY_LEN], seed[8];

	if (!k)
		return NULL;
	k->requester = r;
	k->can_withdraw = can_withdraw;
	k->renew_us = k->retry_us = k->check.due_us = NEVER_US;
	k->place_count = place_count;
	for (size_t i = 0; i < place_count; i++) {
		k->places[i].options = places[i];
		if (places[i].ip)
			k->places[i].options.ip = memcpy(k->places[i].ip, places[i].ip, 16);
	}
	requester_derive(r, key, sizeof(key));
	hashset_init(&k->hashes, key);
	requester_derive(r, seed, sizeof(seed));
	rng_init(&k->rng, load_be64(seed));
	link_init(&k->flights);
	link_append(sets, &k->link);
	return k;
}

void dht_keep_close(struct dht_keep *k)
{
	struct link *next;

	if (!k)
		return;
	for (struct link *l = k->flights.next; l != &k->flights; l = next) {
		struct flight *f = container_of(l, struct flight, link);
		next = l->next;
		for (size_t i = 0; i < k->place_count; i++)
			if (f->requests[i].request)
				requester_cancel(k->requester, f->requests[i].request);
		free(f);
	}
	keep_check_stop(k);
	hashset_fini(&k->hashes);
	free(k->groups);
	link_remove(&k->link);
	free(k);
}

void keeps_close(struct link *sets)
{
	struct link *next;

	for (struct link *l = sets->next; l != sets; l = next) {
		next = l->next;
		dht_keep_close(container_of(l, struct dht_keep, link));
	}
}

void dht_keep_spread(struct dht_keep *k)
{
	k->spread = true;
}

void dht_keep_set_callback(struct dht_keep *k, dht_keep_callback *callback, void *arg)
{
	k->callback = callback;
	k->callback_arg = arg;
}

/* ---- Changes ---- */

static void enqueue(struct dht_keep *k, uint32_t slot)
{
	struct hashset_entry *e = hashset_at(&k->hashes, slot);

	e->flags |= QUEUED;
	e->next = 0;
	if (k->first)
		hashset_at(&k->hashes, k->last)->next = slot;
	else
		k->first = slot;
	k->last = slot;
}

static void change(struct dht_keep *k, uint32_t slot, bool wanted)
{
	struct hashset_entry *e = hashset_at(&k->hashes, slot);
	bool was = e->flags & WANTED;

	if (wanted && was && !(e->flags & FAILED))
		return;
	k->wanted = k->wanted + wanted - was;
	k->pending += !(e->flags & CHANGED);
	e->flags = (uint8_t)((e->flags & ~WANTED) | (wanted ? WANTED : 0) | CHANGED);
	e->status = DHT_NO_ANSWER;
	if (!(e->flags & (QUEUED | FLYING)))
		enqueue(k, slot);
}

static int change_all(struct dht_keep *k, const struct dht_hash *hashes, size_t n, bool wanted)
{
	if (!handle_hashes_ok(hashes, n))
		return DHT_ERR_ARGUMENT;
	for (size_t i = 0; i < n; i++) {
		uint32_t slot = keep_reserve_group(k) ? hashset_insert(&k->hashes, &hashes[i]) : 0;
		if (slot == 0)
			return DHT_ERR_MEMORY;
		change(k, slot, wanted);
	}
	return 0;
}

int dht_keep_add(struct dht_keep *k, const struct dht_hash *hashes, size_t n)
{
	return change_all(k, hashes, n, true);
}

int dht_keep_remove(struct dht_keep *k, const struct dht_hash *hashes, size_t n)
{
	return change_all(k, hashes, n, false);
}

void dht_keep_clear(struct dht_keep *k)
{
	for (uint32_t slot = 1; slot < k->hashes.end; slot++)
		if (hashset_at(&k->hashes, slot)->len != 0)
			change(k, slot, false);
}

bool dht_keep_has(const struct dht_keep *k, const struct dht_hash *hash, uint8_t *status)
{
	uint32_t slot = handle_hashes_ok(hash, 1) ? hashset_find(&k->hashes, hash) : 0;
	const struct hashset_entry *e = slot ? hashset_at(&k->hashes, slot) : NULL;

	if (status)
		*status = e ? e->status : DHT_STORED;
	return e && (e->flags & WANTED);
}

void dht_keep_state(const struct dht_keep *k, struct dht_keep_state *out)
{
	*out = (struct dht_keep_state){
		.hashes = k->wanted,
		.leaving = k->hashes.count - k->wanted,
		.pending = k->pending,
		.failed = k->failed,
		.ttl_s = k->ttl_s,
		.error = k->failed > 0 ? k->error : 0,
	};
}

/* ---- Outcomes ---- */

static void set_failed(struct dht_keep *k, struct hashset_entry *e, bool failed)
{
	k->failed = k->failed + failed - ((e->flags & FAILED) != 0);
	e->flags = (uint8_t)((e->flags & ~FAILED) | (failed ? FAILED : 0));
}

/* Records the result of a hash's requests, and schedules a retry if they failed. A withdrawal that
 * was refused or below quorum is not retried: the hash stays until the next sweep, only so that its
 * status can be read. */
static void settle(struct dht_keep *k, uint32_t slot, uint8_t status)
{
	struct hashset_entry *e = hashset_at(&k->hashes, slot);
	bool wanted = e->flags & WANTED, silent = status >= DHT_NOT_IN_TIME;
	bool done = wanted ? status <= DHT_BELOW_QUORUM : status == DHT_STORED;
	struct dht_hash hash = entry_hash(e);

	e->status = status;
	set_failed(k, e, wanted ? !done : silent);
	if (!done) {
		not_after(&k->retry_us, k->now_us + (silent ? RETRY_US : REFUSED_US));
		not_after(&k->retry_us, k->now_us + keep_interval_us(k, k->ttl_s));
	} else if (!wanted) {
		hashset_remove(&k->hashes, slot);
	}
	if (k->callback)
		k->callback(k->callback_arg, &hash, wanted ? DHT_KEEP_PUT : DHT_KEEP_DROP, status);
}

static void end_request(struct flight *f, int error, uint8_t status)
{
	f->keep->flying--;
	f->left--;
	if (error)
		f->keep->error = error;
	if (status > f->status)
		f->status = status;
}

/* Frees f, the state of one hash's requests in flight, once all of them have ended. */
static void land(struct flight *f)
{
	struct dht_keep *k = f->keep;
	struct hashset_entry *e = hashset_at(&k->hashes, f->slot);

	if (f->left > 0)
		return;
	e->flags &= (uint8_t)~FLYING;
	k->pending -= f->change;
	if (e->flags & CHANGED)
		enqueue(k, f->slot);
	else
		settle(k, f->slot, f->status);
	link_remove(&f->link);
	free(f);
}

static void on_dropped(struct dht_request *q, const struct outcome *o)
{
	struct flight *f = q->arg;
	bool silence = o->error == DHT_ERR_TIMEOUT || o->error == DHT_ERR_UNREACHABLE;

	q->request = NULL;
	if (silence && requester_heard_us(f->keep->requester) < f->started_us)
		f->keep->outage = true;
	end_request(f, o->error, o->status);
	land(f);
}

static void on_put(struct dht_request *q, const struct outcome *o)
{
	const struct flight *f = q->arg;
	struct dht_keep *k = f->keep;

	if (o->error == 0) {
		keep_renew_in_time(k, f->slot, f->started_us, o->ttl_s);
		keep_check_start(k, o->ttl_s);
		k->ttl_s = o->ttl_s;
	}
	on_dropped(q, o);
}

/* ---- Requests ---- */

/* Whether the running scan of the set has to send requests for the hash in this slot. Frees the
 * slot if its hash was removed. */
static bool sweeps(struct dht_keep *k, uint32_t slot)
{
	const struct hashset_entry *e = hashset_at(&k->hashes, slot);

	if (e->len == 0 || (e->flags & (QUEUED | FLYING)))
		return false;
	if (e->flags & (WANTED | FAILED))
		return k->groups[slot / KEEP_GROUP].renewing || (e->flags & FAILED);
	hashset_remove(&k->hashes, slot);
	return false;
}

/* Returns the slot of the next hash that needs requests; 0: none. */
static uint32_t take_due(struct dht_keep *k)
{
	uint32_t slot = k->first;

	if (slot != 0) {
		struct hashset_entry *e = hashset_at(&k->hashes, slot);
		k->first = e->next;
		e->flags &= (uint8_t)~QUEUED;
		return slot;
	}
	while (k->sweep != 0 && k->sweep < k->hashes.end) {
		uint32_t group = k->sweep / KEEP_GROUP;
		if (!k->retrying && !k->groups[group].renewing)
			k->sweep = (group + 1) * KEEP_GROUP;
		else if (sweeps(k, slot = k->sweep++))
			return slot;
	}
	k->sweep = 0;
	return 0;
}

/* Records `status` as the result for the hash in this slot, without sending requests. */
static void skip(struct dht_keep *k, uint32_t slot, uint8_t status)
{
	struct hashset_entry *e = hashset_at(&k->hashes, slot);

	k->pending -= (e->flags & CHANGED) != 0;
	e->flags &= (uint8_t)~CHANGED;
	settle(k, slot, status);
}

/* Allocates the requests for the hash in this slot. Returns NULL if none can be sent. */
static struct flight *flight_new(struct dht_keep *k, uint32_t slot)
{
	struct hashset_entry *e = hashset_at(&k->hashes, slot);

	if (!(e->flags & WANTED) && !k->can_withdraw) {
		skip(k, slot, DHT_REFUSED);
		return NULL;
	}
	struct flight *f = malloc(sizeof(*f) + k->place_count * sizeof(f->requests[0]));
	if (!f) {
		k->error = DHT_ERR_MEMORY;
		skip(k, slot, DHT_NO_ANSWER);
		return NULL;
	}
	*f = (struct flight){
		.keep = k,
		.started_us = k->now_us,
		.slot = slot,
		.left = (uint16_t)k->place_count,
		.change = e->flags & CHANGED,
	};
	e->flags = (uint8_t)((e->flags & ~CHANGED) | FLYING);
	link_append(&k->flights, &f->link);
	k->flying += k->place_count;
	return f;
}

static void start_request(struct dht_keep *k, struct flight *f, size_t place)
{
	const struct hashset_entry *e = hashset_at(&k->hashes, f->slot);
	struct dht_request *q = &f->requests[place];
	struct dht_hash hash = entry_hash(e);
	struct request_spec spec = {
		.kind = e->flags & WANTED ? REQUEST_PUT : REQUEST_DROP,
		.hash = &hash,
		.put = &k->places[place].options,
		.server = -1,
		.user = q,
	};

	*q = (struct dht_request){.outcome = e->flags & WANTED ? on_put : on_dropped, .arg = f};
	q->request = requester_start(k->requester, &spec);
	if (!q->request)
		end_request(f, DHT_ERR_MEMORY, DHT_NO_ANSWER);
}

/* Starts the next requests, ordered by provider address, because only requests for the
 * same address can share a datagram. */
static void start_some(struct dht_keep *k)
{
	struct flight *some[START_REQUESTS];
	size_t count = 0;
	uint32_t slot;

	while (count < START_REQUESTS / k->place_count && (slot = take_due(k)) != 0) {
		some[count] = flight_new(k, slot);
		count += some[count] != NULL;
	}
	for (size_t place = 0; place < k->place_count; place++)
		for (size_t i = 0; i < count; i++)
			start_request(k, some[i], place);
	for (size_t i = 0; i < count; i++)
		land(some[i]); /* frees it if none of its requests could be started */
}

static bool may_start(const struct dht_keep *k)
{
	return (k->first != 0 || k->sweep != 0) && k->flying + START_REQUESTS <= KEEP_REQUESTS;
}

static uint64_t sweep_us(const struct dht_keep *k)
{
	if (k->sweep != 0)
		return NEVER_US;
	return k->renew_us < k->retry_us ? k->renew_us : k->retry_us;
}

static bool keep_run(struct dht_keep *k, uint64_t now_us)
{
	size_t flying = k->flying;
	uint32_t slot;

	k->now_us = now_us;
	while (k->outage && (slot = take_due(k)) != 0)
		skip(k, slot, DHT_NO_ANSWER);
	k->outage = false;
	if (sweep_us(k) <= now_us) {
		k->sweep = 1;
		k->retrying = k->retry_us <= now_us;
		if (k->retrying)
			k->retry_us = NEVER_US;
		keep_take_due_groups(k);
	}
	keep_check_run(k);
	while (may_start(k))
		start_some(k);
	return k->flying > flying;
}

bool keeps_run(struct link *sets, uint64_t now_us)
{
	bool started = false;

	for (struct link *l = sets->next; l != sets; l = l->next)
		started |= keep_run(container_of(l, struct dht_keep, link), now_us);
	return started;
}

uint64_t keeps_deadline(const struct link *sets)
{
	uint64_t deadline_us = NEVER_US;

	for (const struct link *l = sets->next; l != sets; l = l->next) {
		const struct dht_keep *k = container_of(l, struct dht_keep, link);
		not_after(&deadline_us, k->outage || may_start(k) ? 0 : sweep_us(k));
		not_after(&deadline_us, k->check.due_us);
	}
	return deadline_us;
}
