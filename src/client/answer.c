/* SPDX-License-Identifier: BSD-2-Clause */
/* Handles incoming datagrams: matches each reply to its request, and applies it. */
#include <stdlib.h>

#include "client/requester_impl.h"
#include "wire/list.h"

#define CHALLENGES_MAX         4 /* per batch: cookies do not expire that fast */
#define AUTH_TRIES             2 /* one retry: a duplicated datagram looks like a replay */
#define WATCH_DURATION_LEAST_S 2

/* How often a watch checks that its server is alive, if there may be servers to fail over to. */
#define WATCH_CHECK_US (10 * US_PER_S)

/* ---- LOOKUP ---- */

static void on_providers(struct requester *r, struct batch *b, uint32_t, const struct msg *m)
{
	struct span rest = m->providers.sections;
	struct section section;

	while (section_next(&rest, &section)) {
		if (section.index >= b->count || !b->requests[section.index])
			continue;
		pages_take(r, batch_remove(b, section.index), &section);
	}
	if (b->live == 0)
		batch_free(r, b);
}

/* ---- ANNOUNCE, WITHDRAW, WATCH ---- */

/* Keeps the best status, as several servers may reply, or one server twice. */
static void take_status(struct request *q, uint8_t status, uint32_t ttl_s)
{
	if (q->status < DHT_NOT_IN_TIME && q->status <= status)
		return;
	q->status = status;
	q->granted_s = ttl_s;
}

/* Whether the DONE reply has a status for each hash of the batch. */
static bool is_whole(struct batch *b, const struct msg_done *done)
{
	if (done->statuses.len != b->count)
		b->complaint = DHT_ERR_PROTOCOL;
	return done->statuses.len == b->count;
}

/* Handles DONE. If some hashes timed out, the finished ones wait too: the retry must have the same
 * hashes and the same TXID, so that the server recognises the request and resumes it. */
static void on_done(struct requester *r, struct batch *b, uint32_t server, const struct msg *m)
{
	bool late = false;

	if (!is_whole(b, &m->done))
		return;
	for (size_t i = 0; i < b->count; i++) {
		struct request *q = b->requests[i];
		take_status(q, m->done.statuses.p[i], m->done.ttl_s);
		if (m->done.statuses.p[i] == DHT_REFUSED)
			r->refusal = m->done.ttl_s ? DHT_REFUSAL_BLOCKED : DHT_REFUSAL_ADDRESS;
		if (ip_is_unspecified(&q->ip))
			r->own_ip = m->done.has_ip ? m->done.ip : (struct ip){};
		late |= q->status == DHT_NOT_IN_TIME && !q->cancelled;
	}
	if (!late)
		batch_settle(r, b);
	else if (b->state == BATCH_FLYING && server == b->server)
		batch_late(r, b);
}

/* Fails the requests that the server refused to watch. Those that timed out are retried with the
 * next renewal. So are those that may only lack room because of our own former port; returns
 * whether there are any such. */
static bool end_unwatched(struct requester *r, struct batch *b, const struct msg_done *done)
{
	bool waits = false;

	for (size_t i = 0; i < b->count; i++) {
		uint8_t status = done->statuses.p[i];
		if (!b->requests[i] || status == DHT_STORED || status == DHT_BELOW_QUORUM ||
			status == DHT_NOT_IN_TIME)
			continue;
		if (status == DHT_FULL && port_has_leftovers(r)) {
			waits = true;
			continue;
		}
		struct request *q = batch_remove(b, i);
		q->status = status;
		request_end(r, q, batch_error_of(status));
	}
	return waits;
}

static void on_watch_done(
	struct requester *r, struct batch *b, uint32_t server, const struct msg *m)
{
	uint64_t now_us = r->now.mono_us, half_us = m->done.ttl_s * US_PER_S / 2;

	if (!is_whole(b, &m->done))
		return;
	bool waits = end_unwatched(r, b, &m->done);
	if (b->live == 0) {
		batch_free(r, b);
		return;
	}
	if (half_us < WATCH_DURATION_LEAST_S * US_PER_S / 2)
		half_us = WATCH_DURATION_LEAST_S * US_PER_S / 2;
	bool others = r->server_count > 1 || r->learning;
	bool check = others && WATCH_CHECK_US < half_us;
	bool compare = !b->granted || b->granted_by != server || b->missed ||
	               now_us - b->compared_us >= half_us;
	uint64_t rest_us = check ? WATCH_CHECK_US : half_us;
	b->server = server;
	batch_grant(r, b, now_us + (waits && WATCH_PAUSE_US < rest_us ? WATCH_PAUSE_US : rest_us));
	if (!compare && !waits)
		return;
	b->compared_us = now_us;
	for (size_t i = 0; i < b->count; i++)
		if (b->requests[i] && !b->requests[i]->cancelled)
			watching_granted(r, b->requests[i], b->missed);
	b->missed = waits;
}

static void on_event(struct requester *r, struct batch *b, uint32_t server, const struct msg *m)
{
	struct seen seen = {.server = server, .seq = m->event.seq};
	struct span hash = m->event.hash;

	memcpy(seen.txid, b->txid, sizeof(seen.txid));
	if (r->seen_count < SEENS_MAX)
		r->seens[(r->seen_first + r->seen_count++) % SEENS_MAX] = seen;
	for (size_t i = 0; i < b->count; i++) {
		struct request *q = b->requests[i];
		if (q && !q->cancelled && request_is_for(q, hash))
			watching_event(r, q, server, &m->event);
	}
}

/* ---- PING, SERVERS ---- */

static void on_pong(struct requester *r, struct batch *b, uint32_t, const struct msg *m)
{
	struct request *q = batch_remove(b, 0);
	size_t len = m->pong.name.len;

	q->info = calloc(1, sizeof(*q->info));
	if (q->info) {
		q->info->protocol_version = m->pong.version;
		q->info->members = m->pong.members;
		q->info->uptime_s = m->pong.uptime_s;
		if (len >= sizeof(q->info->name))
			len = sizeof(q->info->name) - 1;
		if (len)
			memcpy(q->info->name, m->pong.name.p, len);
	}
	request_end(r, q, q->info ? 0 : DHT_ERR_MEMORY);
	batch_free(r, b);
}

static void on_server_list(struct requester *r, struct batch *b, uint32_t, const struct msg *m)
{
	struct request *q = batch_remove(b, 0);
	struct span rest = m->server_list.servers;
	struct addr one;
	int err = 0;

	while (err == 0 && server_next(&rest, &one)) {
		struct dht_provider p = provider_of(&one.ip, one.port, 0);
		err = providers_add(&q->found, &p);
	}
	err = err ? err : providers_unique(&q->found, &r->rng);
	/* The first server stays first, because it is the one that was asked. */
	if (q->found.count > 0)
		providers_sort(q->found.items + 1, q->found.count - 1);
	request_end(r, q, err);
	batch_free(r, b);
}

static void on_learned(struct requester *r, struct batch *b, uint32_t server, const struct msg *m)
{
	servers_learn(r, server, m->server_list.servers);
	request_end(r, batch_remove(b, 0), 0);
	batch_free(r, b);
}

/* ---- Any request ---- */

static void on_challenge(struct requester *r, struct batch *b, uint32_t from, const struct msg *m)
{
	struct server *server = &r->servers[from];

	server->has_cookie = true;
	memcpy(server->cookie, m->challenge.cookie, sizeof(server->cookie));
	if (b->challenges == CHALLENGES_MAX) {
		b->complaint = DHT_ERR_PROTOCOL;
		return;
	}
	b->challenges++;
	if (from == b->server)
		batch_set(r, b, BATCH_DUE, 0);
	else
		hedge_queue(r, b, from);
}

static void on_auth_failed(struct requester *r, struct batch *b)
{
	if (++b->auth_failures < AUTH_TRIES && r->key_name_len)
		batch_set(r, b, BATCH_DUE, 0);
	else
		batch_fail(r, b, DHT_ERR_AUTH_FAILED);
}

static void on_error(struct requester *r, struct batch *b, const struct msg *m)
{
	switch (m->error.code) {
	case ERROR_REFUSED: batch_fail(r, b, DHT_ERR_REFUSED); break;
	case ERROR_AUTH_NEEDED: batch_fail(r, b, DHT_ERR_AUTH_NEEDED); break;
	case ERROR_AUTH_FAILED: on_auth_failed(r, b); break;
	case ERROR_RATE_LIMITED: batch_rate_limited(r, b); break;
	case ERROR_SHUTTING_DOWN: batch_refused(r, b, DHT_ERR_SHUTTING_DOWN); break;
	default: batch_fail(r, b, DHT_ERR_PROTOCOL);
	}
}

/* ---- Matching replies to batches ---- */

typedef void answer_fn(struct requester *r, struct batch *b, uint32_t server, const struct msg *m);

/* The reply type and its handler for each kind of request. take is NULL if no reply is expected. */
static const struct {
	enum msg_type type;
	answer_fn *take;
} good[REQUEST_KINDS] = {
	[REQUEST_GET] = {MSG_PROVIDERS, on_providers},
	[REQUEST_PUT] = {MSG_DONE, on_done},
	[REQUEST_DROP] = {MSG_DONE, on_done},
	[REQUEST_PING] = {MSG_PONG, on_pong},
	[REQUEST_SERVERS] = {MSG_SERVER_LIST, on_server_list},
	[REQUEST_LEARN] = {MSG_SERVER_LIST, on_learned},
	[REQUEST_WATCH] = {MSG_DONE, on_watch_done},
};

/* Handles a reply, which may be late. A successful reply is accepted from any server that got the
 * batch; an error only from the batch's current server, and a challenge from a hedge's too. */
static void take_answer(struct requester *r, struct batch *b, uint32_t server, const struct msg *m)
{
	bool current = server == b->server;
	bool hedge = b->state == BATCH_FLYING && (b->hedged >> server & 1);

	if (current || m->type != MSG_ERROR)
		servers_heard(r, server);
	if (m->type == MSG_EVENT && b->kind == REQUEST_WATCH) {
		if (server == (b->granted ? b->granted_by : b->server))
			on_event(r, b, server, m);
	} else if (b->state == BATCH_RESTING) {
		if (current && m->type == MSG_ERROR && m->error.code == ERROR_SHUTTING_DOWN)
			batch_ended(r, b);
	} else if (good[b->kind].take && m->type == good[b->kind].type) {
		batch_heard(r, b, server);
		servers_ask(r, server);
		good[b->kind].take(r, b, server, m);
	} else if (m->type == MSG_CHALLENGE && (current || hedge)) {
		on_challenge(r, b, server, m);
	} else if (m->type == MSG_ERROR && current) {
		on_error(r, b, m);
	}
}

void requester_input(struct requester *r, const struct requester_time *now,
	struct requester_path path, const struct addr *from, const uint8_t *bytes, size_t len)
{
	struct msg m;
	bool has_txid;

	r->now = *now;
	enum msg_reason reason = msg_decode(bytes, len, PLANE_CLIENT, &m, &has_txid);
	if (path.slot != 0) {
		if (reason == MSG_GOOD && m.type == MSG_HAVE)
			plain_have(r, path, from, &m.have);
		return;
	}
	struct batch *b = has_txid ? batch_find(r, m.txid) : NULL;
	int server = b && !b->plain ? batch_asked(r, b, from) : -1;
	if (server < 0)
		return;
	port_heard(r);
	/* A former port has another subscription, with its own sequence numbers. */
	if (b->kind == REQUEST_WATCH && path.generation != r->slots[0].generation)
		return;
	if (reason == MSG_GOOD)
		take_answer(r, b, (uint32_t)server, &m);
	else
		b->complaint = DHT_ERR_PROTOCOL;
}
