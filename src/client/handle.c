/* SPDX-License-Identifier: BSD-2-Clause */
/* The handle, and the non-blocking calls. */
#include "client/handle.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "client/keep.h"
#include "client/profile.h"
#include "wire/msg.h"

#define HEDGE_PARTS      10 /* a lookup is hedged after this part of the timeout */
#define OPTION_TRIES_MAX 1000
#define WINDOW_DEFAULT   64
#define ROUNDS_MAX       8 /* rounds of sending and calling back in one dht_process() */

static uint64_t clock_us(clockid_t clock)
{
	struct timespec ts = {};

	clock_gettime(clock, &ts);
	return (uint64_t)ts.tv_sec * 1000000 + (uint64_t)ts.tv_nsec / 1000;
}

uint64_t handle_now_us(void)
{
	return clock_us(CLOCK_BOOTTIME);
}

static struct requester_time time_now(void)
{
	return (struct requester_time){
		.mono_us = handle_now_us(),
		.wall_s = clock_us(CLOCK_REALTIME) / 1000000,
	};
}

/* ---- Opening and closing ---- */

static uint32_t or_default(uint32_t value, uint32_t otherwise)
{
	return value ? value : otherwise;
}

static int check_options(const struct dht_options *o)
{
	size_t name_len = o->key_name ? strlen(o->key_name) : 0;
	bool name_ok = name_len <= REQUESTER_KEY_NAME_MAX && !o->key_name == (name_len == 0);

	if (!name_ok || !o->key != !o->key_name)
		return DHT_ERR_ARGUMENT;
	if (o->timeout_ms > TIMEOUT_MAX_MS || o->tries > OPTION_TRIES_MAX)
		return DHT_ERR_ARGUMENT;
	if (o->window > REQUESTER_WINDOW_MAX)
		return DHT_ERR_ARGUMENT;
	if (o->max_datagram != 0 &&
		(o->max_datagram < REQUESTER_DATAGRAM_MIN || o->max_datagram > MSG_DATAGRAM_MAX))
		return DHT_ERR_ARGUMENT;
	return 0;
}

static int make_requester(struct dht *d, const struct requester_config *config)
{
	uint8_t secret[REQUESTER_SECRET_LEN];

	if (getrandom(secret, sizeof(secret), 0) != sizeof(secret))
		return DHT_ERR_SYSTEM;
	d->requester = requester_new(config, secret);
	sodium_memzero(secret, sizeof(secret));
	return d->requester ? 0 : DHT_ERR_MEMORY;
}

static int open_handle(struct dht *d, const struct dht_options *o)
{
	const char *names = o->servers ? o->servers : "127.0.0.1";
	struct requester_server servers[REQUESTER_SERVERS_MAX] = {};
	struct requester_config config = {
		.servers = servers,
		.timeout_ms = or_default(o->timeout_ms, TIMEOUT_DEFAULT_MS),
		.hedge_ms = or_default(o->timeout_ms, TIMEOUT_DEFAULT_MS) / HEDGE_PARTS,
		.tries = or_default(o->tries, TRIES_DEFAULT),
		.window = or_default(o->window, WINDOW_DEFAULT),
		.base_only = o->base_only,
		.max_datagram = or_default(o->max_datagram, MSG_DATAGRAM_DEFAULT),
		.key_name = o->key_name,
		.key = o->key,
	};
	int n = resolve_servers(names, d->servers, REQUESTER_SERVERS_MAX);

	if (n < 0)
		return n;
	d->names = strdup(names);
	if (!d->names)
		return DHT_ERR_MEMORY;
	d->named_us = handle_now_us();
	d->server_count = config.server_count = (size_t)n;
	for (size_t i = 0; i < d->server_count; i++) {
		servers[i].addr = d->servers[i].addr;
		if (o->base_only)
			servers[i].local = resolve_local(&d->servers[i]);
	}
	int err = sockets_init(&d->sockets, d->servers, d->server_count, config.max_datagram);
	if (err)
		return err;
	err = make_requester(d, &config);
	if (err)
		sockets_fini(&d->sockets);
	return err;
}

int dht_open(struct dht **out, const struct dht_options *options)
{
	static const struct dht_options defaults;

	if (!out)
		return DHT_ERR_ARGUMENT;
	*out = NULL;
	if (!options)
		options = &defaults;
	int err = check_options(options);
	if (err)
		return err;
	struct dht *d = calloc(1, sizeof(*d));
	if (!d)
		return DHT_ERR_MEMORY;
	d->base_only = options->base_only;
	link_init(&d->started);
	link_init(&d->keeps);
	err = open_handle(d, options);
	if (err) {
		int saved = errno;
		free(d->names);
		free(d);
		errno = saved;
		return err;
	}
	*out = d;
	return 0;
}

void dht_close(struct dht *d)
{
	if (!d)
		return;
	d->closing = true;
	while (!link_alone(&d->started)) {
		struct dht_request *q = container_of(d->started.next, struct dht_request, link);
		struct outcome cancelled = {
			.kind = OUTCOME_END,
			.error = DHT_ERR_CANCELLED,
			.status = DHT_NO_ANSWER,
			.answer.error = DHT_ERR_CANCELLED,
			.hash = request_hash_of(q->request),
		};
		q->outcome(q, &cancelled);
	}
	keeps_close(&d->keeps);
	requester_free(d->requester);
	sockets_fini(&d->sockets);
	free(d->names);
	free(d);
}

/* ---- The event loop's side ---- */

int dht_fd(const struct dht *d)
{
	return d->sockets.epoll_fd;
}

int dht_timeout_ms(const struct dht *d)
{
	uint64_t deadline_us = requester_deadline(d->requester), now_us = handle_now_us();
	uint64_t keeps_us = keeps_deadline(&d->keeps);

	if (keeps_us < deadline_us)
		deadline_us = keeps_us;
	if (requester_has_news(d->requester))
		return 0;
	if (!d->sockets.blocked && requester_has_output(d->requester))
		return 0;
	if (deadline_us == UINT64_MAX)
		return -1;
	if (deadline_us <= now_us)
		return 0;
	/* Round up; otherwise the caller would spend the last millisecond in a busy loop. */
	uint64_t ms = (deadline_us - now_us + 999) / 1000;
	return ms < INT_MAX ? (int)ms : INT_MAX;
}

/* Runs the callbacks of all results and events. A callback may cancel its own watch, which frees
 * the hash, so it gets a copy of the hash. */
static void deliver(struct dht *d)
{
	struct outcome o;

	while (requester_take(d->requester, &o)) {
		struct dht_hash hash = *o.hash;
		struct dht_request *q = o.user;
		o.hash = &hash;
		d->granted_ttl_s = o.error ? 0 : o.ttl_s;
		q->outcome(q, &o);
	}
}

/* Copies newly discovered servers from the requester, so that the sockets can send to them. */
static void take_learned(struct dht *d)
{
	if (requester_changes(d->requester) == d->changes)
		return;
	d->changes = requester_changes(d->requester);
	/* Keep the entries that were resolved: for a link-local address they have the interface,
	 * which the requester does not know. */
	for (size_t i = 0; i < requester_server_count(d->requester); i++) {
		const struct addr *addr = requester_server(d->requester, i);
		if (i >= d->server_count || !addr_equal(&d->servers[i].addr, addr))
			d->servers[i] = resolve_addr(addr);
	}
	d->server_count = d->sockets.server_count = requester_server_count(d->requester);
}

int dht_add_servers(struct dht *d, const char *servers)
{
	struct resolved found[REQUESTER_SERVERS_MAX];
	struct requester_server named[REQUESTER_SERVERS_MAX];
	int n = servers ? resolve_servers(servers, found, REQUESTER_SERVERS_MAX) : DHT_ERR_ARGUMENT;

	if (n < 0)
		return n;
	for (int i = 0; i < n; i++) {
		named[i] = (struct requester_server){.addr = found[i].addr};
		if (d->base_only)
			named[i].local = resolve_local(&found[i]);
	}
	requester_set_current(d->requester, requester_add_servers(d->requester, named, (size_t)n));
	take_learned(d);
	return 0;
}

int dht_look_up_again(struct dht *d, uint32_t silent_ms)
{
	uint64_t heard_us = requester_heard_us(d->requester), now_us = handle_now_us();
	uint64_t since_us = heard_us > d->named_us ? heard_us : d->named_us;

	if (now_us < since_us + silent_ms * UINT64_C(1000))
		return 0;
	int err = dht_add_servers(d, d->names);
	d->named_us = handle_now_us();
	return err;
}

/* Looks up our source address for each server again, as this machine may have changed networks. */
static void find_local(struct dht *d)
{
	for (size_t i = 0; i < d->server_count; i++) {
		struct ip local = resolve_local(&d->servers[i]);
		requester_set_local(d->requester, i, &local);
	}
	d->finds_local = false;
}

int dht_process(struct dht *d)
{
	struct requester_time now = time_now();
	int err = sockets_receive(&d->sockets, d->requester, &now);

	if (err)
		return err;
	take_learned(d);
	if (keeps_run(&d->keeps, now.mono_us) && d->base_only)
		d->finds_local = true;
	if (d->finds_local)
		find_local(d);
	requester_tick(d->requester, &now);
	for (int i = 0; i < ROUNDS_MAX; i++) {
		if (d->lacks_key)
			requester_fail_writes(d->requester, DHT_ERR_CONFIG);
		err = sockets_send(&d->sockets, d->requester, &now);
		if (err)
			return err;
		if (!requester_has_news(d->requester))
			break;
		deliver(d);
	}
	return 0;
}

int handle_wait(struct dht *d, uint64_t wait_us)
{
	struct pollfd p = {.fd = dht_fd(d), .events = POLLIN};
	int timeout_ms = dht_timeout_ms(d);
	uint64_t wait_ms = wait_us / 1000 + (wait_us % 1000 != 0);

	if (timeout_ms < 0 || (uint64_t)timeout_ms > wait_ms)
		timeout_ms = wait_ms < INT_MAX ? (int)wait_ms : INT_MAX;
	if (timeout_ms != 0 && poll(&p, 1, timeout_ms) < 0 && errno != EINTR)
		return DHT_ERR_SYSTEM;
	return dht_process(d);
}

/* ---- Starting and ending requests ---- */

int handle_start(struct dht *d, struct dht_request *q, struct request_spec *spec)
{
	bool own = spec->kind == REQUEST_PUT && !(spec->put && spec->put->ip);

	spec->user = q;
	d->finds_local |= d->base_only && own;
	q->request = requester_start(d->requester, spec);
	return q->request ? 0 : DHT_ERR_MEMORY;
}

static void end_get(struct dht_request *q, const struct outcome *o)
{
	link_remove(&q->link);
	q->done(q->arg, o->hash, o->error, 0, o->error ? NULL : &o->answer);
	free(o->answer.providers);
	free(q);
}

static void end_put(struct dht_request *q, const struct outcome *o)
{
	link_remove(&q->link);
	q->done(q->arg, o->hash, o->error, o->status, NULL);
	free(q);
}

static void tell_watch(struct dht_request *q, const struct outcome *o)
{
	if (o->kind == OUTCOME_EVENT) {
		q->event(q->arg, o->hash, o->event, 0, &o->provider);
		return;
	}
	link_remove(&q->link);
	q->event(q->arg, o->hash, DHT_WATCH_ENDED, o->error, NULL);
	free(q);
}

/* Starts a request, whose callbacks are copied from `like`. */
static struct dht_request *start_request(
	struct dht *d, const struct dht_request *like, struct request_spec *spec)
{
	if (!spec->hash || !handle_hashes_ok(spec->hash, 1) || (!like->done && !like->event)) {
		errno = EINVAL;
		return NULL;
	}
	if (d->closing) {
		errno = ECANCELED;
		return NULL;
	}
	struct dht_request *q = malloc(sizeof(*q));
	if (!q)
		return NULL;
	*q = *like;
	spec->server = -1;
	if (handle_start(d, q, spec)) {
		free(q);
		errno = ENOMEM;
		return NULL;
	}
	link_init(&q->link);
	link_append(&d->started, &q->link);
	return q;
}

struct dht_request *dht_start_get(
	struct dht *d, const struct dht_hash *hash, dht_done *done, void *arg)
{
	return dht_start_sample(d, hash, 0, done, arg);
}

struct dht_request *dht_start_sample(
	struct dht *d, const struct dht_hash *hash, uint16_t most, dht_done *done, void *arg)
{
	struct dht_request like = {.outcome = end_get, .done = done, .arg = arg};
	struct request_spec spec = {.kind = REQUEST_GET, .hash = hash, .sample = most};

	return start_request(d, &like, &spec);
}

struct dht_request *dht_start_put(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg)
{
	struct dht_request like = {.outcome = end_put, .done = done, .arg = arg};
	struct request_spec spec = {.kind = REQUEST_PUT, .hash = hash, .put = options};

	return start_request(d, &like, &spec);
}

/* If the handle is limited to the base protocol, which can neither withdraw nor watch, sets errno
 * and returns true. */
static bool needs_extended(const struct dht *d)
{
	if (d->base_only)
		errno = EINVAL;
	return d->base_only;
}

struct dht_request *dht_start_drop(struct dht *d, const struct dht_hash *hash,
	const struct dht_put_options *options, dht_done *done, void *arg)
{
	struct dht_request like = {.outcome = end_put, .done = done, .arg = arg};
	struct request_spec spec = {.kind = REQUEST_DROP, .hash = hash, .put = options};

	return needs_extended(d) ? NULL : start_request(d, &like, &spec);
}

struct dht_request *dht_start_watch(
	struct dht *d, const struct dht_hash *hash, dht_event *event, void *arg)
{
	struct dht_request like = {.outcome = tell_watch, .event = event, .arg = arg};
	struct request_spec spec = {.kind = REQUEST_WATCH, .hash = hash};

	return needs_extended(d) ? NULL : start_request(d, &like, &spec);
}

void dht_cancel(struct dht *d, struct dht_request *r)
{
	if (!r)
		return;
	requester_cancel(d->requester, r->request);
	link_remove(&r->link);
	free(r);
}

int dht_keep_open(
	struct dht *d, const struct dht_put_options *places, size_t n, struct dht_keep **out)
{
	static const struct dht_put_options sender;

	if (!out)
		return DHT_ERR_ARGUMENT;
	*out = NULL;
	if (n > DHT_KEEP_PLACES_MAX || (n > 0 && !places))
		return DHT_ERR_ARGUMENT;
	if (d->lacks_key)
		return DHT_ERR_CONFIG;
	*out = keep_new(&d->keeps, d->requester, !d->base_only, n ? places : &sender, n ? n : 1);
	return *out ? 0 : DHT_ERR_MEMORY;
}

void dht_set_learning(struct dht *d, bool learning)
{
	requester_set_learning(d->requester, learning);
}

void dht_set_progress(struct dht *d, dht_progress *progress, void *arg)
{
	d->progress = progress;
	d->progress_arg = arg;
}

void dht_last_trip(const struct dht *d, struct dht_trip *out)
{
	struct requester_trip trip = requester_last_trip(d->requester);

	*out = (struct dht_trip){.round_trip_us = trip.round_trip_us, .tries = trip.tries};
	if (trip.server < d->server_count)
		addr_format(&d->servers[trip.server].addr, out->server);
}

uint32_t dht_granted_ttl_s(const struct dht *d)
{
	return d->granted_ttl_s;
}

bool dht_own_ip(const struct dht *d, uint8_t ip[16])
{
	struct ip own = requester_own_ip(d->requester);

	memcpy(ip, own.b, sizeof(own.b));
	return !ip_is_unspecified(&own);
}

enum dht_refusal dht_last_refusal(const struct dht *d)
{
	return requester_last_refusal(d->requester);
}
