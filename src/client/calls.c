/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The blocking calls. Each starts its requests, and runs the event loop until all have finished.
 * Every request times out by itself, so these calls always return. dht_want() has its own deadline.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/rng.h"
#include "client/handle.h"

#define EXIT_PAUSE_MS 50   /* between checks whether the server still answers */
#define EXIT_AGAIN_MS 1000 /* resend EXIT only once: more would look like password guessing */
#define EXIT_PINGS    2
#define GATHER_LEAST  1000 /* with this many requests pending, replies are read in batches */
#define GATHER_NS     200000
#define LOOK_US       500000 /* how long a slow lookup may delay the watch of dht_want() */
#define FOR_EVER_US   UINT64_MAX

/* The state of one blocking call, with one item for each hash. */
struct call {
	struct dht_request *items;
	size_t n;
	size_t left;   /* requests that have not ended yet */
	size_t whole;  /* requests that were done completely */
	size_t partly; /* requests that were done below quorum */
	int error;     /* the first error */
	void (*take)(struct call *c, size_t i, const struct outcome *o);
	struct dht_answer *answers;   /* results of dht_get() or dht_servers() */
	uint8_t *statuses;            /* results of dht_put() or dht_drop(); may be NULL */
	uint32_t ttl_s;               /* put: the shortest lifetime that was granted */
	struct dht_server_info *info; /* result of dht_ping(); may be NULL */
	/* dht_want(): the number of providers seen. The fields below choose one of them at
	 * random. */
	uint32_t found;
	struct rng rng;
	size_t which;
	struct dht_provider provider;
};

static void count_outcome(struct call *c, int error, bool whole)
{
	c->left--;
	if (error && c->error == 0)
		c->error = error;
	else if (!error && whole)
		c->whole++;
	else if (!error)
		c->partly++;
}

static void on_outcome(struct dht_request *q, const struct outcome *o)
{
	struct call *c = q->arg;

	if (o->kind == OUTCOME_END)
		q->request = NULL;
	c->take(c, (size_t)(q - c->items), o);
}

static void start_item(struct dht *d, struct call *c, size_t i, struct request_spec *spec,
	const struct dht_hash *h)
{
	struct dht_request *q = &c->items[i];
	struct outcome failed = {
		.kind = OUTCOME_END,
		.error = DHT_ERR_MEMORY,
		.status = DHT_NO_ANSWER,
		.answer.error = DHT_ERR_MEMORY,
	};

	q->outcome = on_outcome;
	q->arg = c;
	spec->hash = h;
	if (handle_start(d, q, spec))
		c->take(c, i, &failed);
}

static int call_start(
	struct dht *d, struct call *c, struct request_spec *spec, const struct dht_hash *hashes)
{
	c->items = calloc(c->n, sizeof(*c->items));
	if (!c->items)
		return DHT_ERR_MEMORY;
	c->left = c->n;
	for (size_t i = 0; i < c->n; i++)
		start_item(d, c, i, spec, hashes ? &hashes[i] : NULL);
	return 0;
}

static void call_stop(struct dht *d, struct call *c)
{
	for (size_t i = 0; i < c->n && c->items; i++)
		if (c->items[i].request)
			requester_cancel(d->requester, c->items[i].request);
	free(c->items);
	c->items = NULL;
}

static void tell_progress(const struct dht *d, const struct call *c)
{
	if (d->progress)
		d->progress(d->progress_arg, c->n - c->left, c->n);
}

/* Starts a request like `spec` for each hash, and waits until all have finished. Returns a system
 * or memory error, or else the combined result of the requests. */
static int call_run(
	struct dht *d, struct call *c, struct request_spec *spec, const struct dht_hash *hashes)
{
	int err = call_start(d, c, spec, hashes);
	size_t told = c->n;

	while (err == 0 && c->left > 0) {
		/* Let replies pile up: a wakeup per reply costs more than handling it. */
		if (c->left >= GATHER_LEAST && dht_timeout_ms(d) != 0)
			nanosleep(&(struct timespec){.tv_nsec = GATHER_NS}, NULL);
		err = handle_wait(d, FOR_EVER_US);
		if (err == 0 && hashes && c->left != told)
			tell_progress(d, c);
		told = c->left;
	}
	int saved = errno;
	call_stop(d, c);
	errno = saved;
	if (err || c->whole == c->n)
		return err;
	return c->whole + c->partly > 0 ? DHT_ERR_PARTIAL : c->error;
}

/* ---- Get ---- */

static void take_get(struct call *c, size_t i, const struct outcome *o)
{
	c->answers[i] = o->answer;
	count_outcome(c, o->error, true);
}

int dht_get(struct dht *d, const struct dht_hash *hashes, size_t n, struct dht_answer **out)
{
	return dht_sample(d, hashes, n, 0, out);
}

int dht_sample(struct dht *d, const struct dht_hash *hashes, size_t n, uint16_t most,
	struct dht_answer **out)
{
	struct request_spec spec = {.kind = REQUEST_GET, .server = -1, .sample = most};
	struct call c = {.n = n, .take = take_get};

	if (!out)
		return DHT_ERR_ARGUMENT;
	*out = NULL;
	if (!handle_hashes_ok(hashes, n))
		return DHT_ERR_ARGUMENT;
	if (n == 0)
		return 0;
	c.answers = calloc(n, sizeof(*c.answers));
	if (!c.answers)
		return DHT_ERR_MEMORY;
	for (size_t i = 0; i < n; i++)
		c.answers[i].error = DHT_ERR_CANCELLED;
	int err = call_run(d, &c, &spec, hashes);
	*out = c.answers;
	return err;
}

void dht_answers_free(struct dht_answer *answers, size_t n)
{
	for (size_t i = 0; i < n && answers; i++)
		free(answers[i].providers);
	free(answers);
}

/* ---- Put and drop ---- */

static void take_put(struct call *c, size_t i, const struct outcome *o)
{
	if (c->statuses)
		c->statuses[i] = o->status;
	if (o->error == 0 && o->ttl_s < c->ttl_s)
		c->ttl_s = o->ttl_s;
	count_outcome(c, o->error, o->status == DHT_STORED);
}

static int put_or_drop(
	struct dht *d, struct call *c, struct request_spec *spec, const struct dht_hash *hashes)
{
	if (!handle_hashes_ok(hashes, c->n))
		return DHT_ERR_ARGUMENT;
	if (c->statuses)
		memset(c->statuses, DHT_NO_ANSWER, c->n);
	return c->n == 0 ? 0 : call_run(d, c, spec, hashes);
}

int dht_put(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses, uint32_t *granted_ttl_s)
{
	struct request_spec spec = {.kind = REQUEST_PUT, .server = -1, .put = options};
	struct call c = {.n = n, .take = take_put, .statuses = statuses, .ttl_s = UINT32_MAX};
	int err = put_or_drop(d, &c, &spec, hashes);

	if (granted_ttl_s)
		*granted_ttl_s = c.whole + c.partly > 0 ? c.ttl_s : 0;
	return err;
}

int dht_drop(struct dht *d, const struct dht_hash *hashes, size_t n,
	const struct dht_put_options *options, uint8_t *statuses)
{
	struct request_spec spec = {.kind = REQUEST_DROP, .server = -1, .put = options};
	struct call c = {.n = n, .take = take_put, .statuses = statuses};

	return d->base_only ? DHT_ERR_ARGUMENT : put_or_drop(d, &c, &spec, hashes);
}

/* ---- Want ---- */

static void take_want(struct call *c, size_t i, const struct outcome *o)
{
	bool appeared = o->kind == OUTCOME_EVENT && o->event == DHT_APPEARED;
	bool answered = o->kind == OUTCOME_END && o->error == 0 && o->answer.provider_count > 0;

	/* Several hashes or providers may be reported at once. Choose one at random. */
	if ((appeared || answered) && rng_below(&c->rng, ++c->found) == 0) {
		c->which = i;
		c->provider = appeared ? o->provider : o->answer.providers[0];
	}
	if (o->kind == OUTCOME_END) {
		free(o->answer.providers);
		count_outcome(c, o->error, true);
	}
	/* DHT_ERR_FULL ends the call, so it replaces any earlier error. */
	if (o->error == DHT_ERR_FULL)
		c->error = DHT_ERR_FULL;
}

/* How long the servers may be silent before their names are resolved again. A watch gets a reply
 * every 10 or 30 s. A base WANT gets none until the hash has a provider. */
#define WANT_SILENT_MS 15000
#define BASE_SILENT_MS 300000

/* Waits until a hash has a provider, all requests have failed, a server's watch limit is reached,
 * or end_us has passed. */
static int wait_for_want(struct dht *d, struct call *c, uint64_t end_us)
{
	uint32_t silent_ms = d->base_only ? BASE_SILENT_MS : WANT_SILENT_MS;
	int err = dht_process(d);

	while (err == 0 && !c->found && c->left > 0 && c->error != DHT_ERR_FULL) {
		uint64_t now_us = handle_now_us();
		if (now_us >= end_us)
			return DHT_ERR_TIMEOUT;
		(void)dht_look_up_again(d, silent_ms);
		err = handle_wait(d, end_us - now_us);
	}
	if (err)
		return err;
	return c->found ? 0 : c->error;
}

/* Starts a request of this kind for each hash, and waits with wait_for_want(). */
static int want(struct dht *d, struct call *c, enum request_kind kind,
	const struct dht_hash *hashes, uint64_t end_us)
{
	struct request_spec spec = {.kind = kind, .server = -1, .sample = 1};
	int err = call_start(d, c, &spec, hashes);

	if (err == 0)
		err = wait_for_want(d, c, end_us);
	int saved = errno;
	call_stop(d, c);
	/* Send the messages that end the watches. */
	if (kind == REQUEST_WATCH)
		(void)dht_process(d);
	errno = saved;
	return err;
}

int dht_want(struct dht *d, const struct dht_hash *hashes, size_t n, uint32_t wait_ms,
	size_t *which, struct dht_provider *provider)
{
	struct call c = {.n = n, .take = take_want};
	uint64_t now_us = handle_now_us();
	uint64_t end_us = wait_ms == UINT32_MAX ? FOR_EVER_US : now_us + wait_ms * UINT64_C(1000);

	if (n == 0 || !handle_hashes_ok(hashes, n))
		return DHT_ERR_ARGUMENT;
	rng_init(&c.rng, now_us);
	/* A lookup is enough if a hash already has a provider. A program that waits again and again
	 * skips it, because a watch has to repeat it. A base WANT begins with its own lookup. */
	int err = 0;
	if (!d->base_only && !d->has_waited)
		err = want(
			d, &c, REQUEST_GET, hashes, now_us + MIN((end_us - now_us) / 2, LOOK_US));
	if (!c.found) {
		c.error = 0;
		d->has_waited = true;
		err = want(d, &c, d->base_only ? REQUEST_WANT : REQUEST_WATCH, hashes, end_us);
	}
	if (err == DHT_ERR_FULL) {
		/* The server's watch limit is reached. Look the hashes up once, as one may have a
		 * provider already. */
		c.error = 0;
		err = want(d, &c, REQUEST_GET, hashes, end_us);
		if (!c.found && (err == 0 || err == DHT_ERR_TIMEOUT))
			err = DHT_ERR_FULL;
	}
	if (err == 0 && which)
		*which = c.which;
	if (err == 0 && provider)
		*provider = c.provider;
	return err;
}

/* ---- Servers ---- */

static void take_end(struct call *c, size_t, const struct outcome *o)
{
	if (c->info && o->info)
		*c->info = *o->info;
	count_outcome(c, o->error, true);
}

static int ping(struct dht *d, int server, uint32_t tries, struct dht_server_info *info)
{
	struct request_spec spec = {.kind = REQUEST_PING, .server = server, .tries = tries};
	struct call c = {.n = 1, .take = take_end, .info = info};

	return call_run(d, &c, &spec, NULL);
}

int dht_ping(struct dht *d, struct dht_server_info *info)
{
	if (info)
		*info = (struct dht_server_info){};
	return ping(d, -1, 0, info);
}

int dht_servers(struct dht *d, struct dht_provider **out, size_t *n)
{
	struct request_spec spec = {.kind = REQUEST_SERVERS, .server = -1};
	struct dht_answer answer = {};
	struct call c = {.n = 1, .take = take_get, .answers = &answer};

	if (!out || !n)
		return DHT_ERR_ARGUMENT;
	*out = NULL;
	*n = 0;
	if (d->base_only)
		return DHT_ERR_ARGUMENT;
	int err = call_run(d, &c, &spec, NULL);
	*out = answer.providers;
	*n = answer.provider_count;
	return err;
}

/* ---- Exit ---- */

static int send_exit(struct dht *d, int server, const char *password)
{
	struct request_spec spec = {
		.kind = REQUEST_EXIT,
		.server = server,
		.password = {.p = (const uint8_t *)password, .len = strlen(password)},
	};
	struct call c = {.n = 1, .take = take_end};

	return call_run(d, &c, &spec, NULL);
}

static int pause_ms(struct dht *d, uint32_t ms)
{
	uint64_t now_us, end_us = handle_now_us() + ms * UINT64_C(1000);
	int err = 0;

	while (err == 0 && (now_us = handle_now_us()) < end_us)
		err = handle_wait(d, end_us - now_us);
	return err;
}

/* Waits until the server no longer answers. */
static int wait_for_exit(struct dht *d, int server, const char *password, uint32_t wait_ms)
{
	uint64_t start_us = handle_now_us();
	bool again = true;

	for (;;) {
		int err = pause_ms(d, EXIT_PAUSE_MS);
		if (err == 0)
			err = ping(d, server, EXIT_PINGS, NULL);
		if (err == DHT_ERR_UNREACHABLE || err == DHT_ERR_TIMEOUT)
			return 0;
		if (err == DHT_ERR_SYSTEM || err == DHT_ERR_MEMORY)
			return err;
		uint64_t passed_ms = (handle_now_us() - start_us) / 1000;
		if (passed_ms >= wait_ms)
			return DHT_ERR_REFUSED;
		if (again && passed_ms >= EXIT_AGAIN_MS) {
			again = false;
			err = send_exit(d, server, password);
			if (err)
				return err;
		}
	}
}

int dht_exit(struct dht *d, const char *password, uint32_t wait_ms)
{
	if (!password || strlen(password) > REQUESTER_PASSWORD_MAX)
		return DHT_ERR_ARGUMENT;
	int server = -1, err = DHT_ERR_RESOLVE;
	/* Ping first. Otherwise a server that was never up would look like one that has obeyed
	 * EXIT. */
	for (size_t i = 0; err && i < d->server_count && d->servers[i].first; i++) {
		server = (int)i;
		err = ping(d, server, 0, NULL);
	}
	if (err == 0)
		err = send_exit(d, server, password);
	return err ? err : wait_for_exit(d, server, password, wait_ms);
}
