/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * calls: one turn of a row of interfaces.py, through libdht or through hiredis.
 *
 *     calls dht|valkey SERVER SERVERS MODE EACH PROVIDERS SECONDS <HASHES
 *
 * SERVERS is the size of the cluster, EACH the number of hashes in a call or under way, and
 * PROVIDERS how many a lookup has to find. HASHES have 32 bytes each. It prints how many hashes it
 * has handled, the seconds, and its CPU seconds.
 */
#include "config.h"

#include <hiredis/hiredis.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/dht.h"

#define HASH_BYTES  ((size_t)32)
#define HASHES_MAX  200000
#define WAKINGS_MAX 10000
#define PATIENCE_MS 5000
#define ASLEEP_US   3000 /* after which a waiter is asleep */
#define VALKEY_PORT 6379

/* A handle of one of the two libraries. */
struct link {
	struct dht *dht;
	redisContext *valkey;
};

/* A provider, in the form of each library. */
struct provider {
	uint8_t ip[16];
	char text[24];
};

struct turn {
	bool is_dht, is_replicated, writes;
	const char *server;
	size_t each, providers;
	struct link link;
	struct provider provider;

	struct dht_hash hashes[HASHES_MAX];
	size_t count, next;
	size_t done, under_way;

	/* Of the mode "wake". */
	sem_t is_awaited;
	struct dht_hash awaited;
	_Atomic double put_at_s;
	double delays_s[WAKINGS_MAX];
	size_t wakings;
};

static void require(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "calls: %s has failed\n", what);
	exit(1);
}

static double seconds_of(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static struct provider provider_number(size_t n)
{
	struct provider p = {.ip = {[10] = 255, 255, 10, 0, (uint8_t)(n >> 8), (uint8_t)n}};

	snprintf(p.text, sizeof(p.text), "10.0.%d.%d:8000", p.ip[14], p.ip[15]);
	return p;
}

static struct dht_put_options put_options(const struct turn *t)
{
	return (struct dht_put_options){.ip = t->provider.ip, .port = 8000};
}

static struct link link_open(const struct turn *t)
{
	struct link l = {};

	if (t->is_dht) {
		require(dht_open(&l.dht, &(struct dht_options){.servers = t->server}) == 0, "open");
	} else {
		l.valkey = redisConnect(t->server, VALKEY_PORT);
		require(l.valkey && !l.valkey->err, "connect");
	}
	return l;
}

/* Returns the next n hashes, and starts again when too few are left. */
static const struct dht_hash *next_hashes(struct turn *t, size_t n)
{
	t->next = t->next + n > t->count ? n : t->next + n;
	return &t->hashes[t->next - n];
}

/* ---- Valkey ---- */

static void append_request(const struct turn *t, redisContext *c, const struct dht_hash *h)
{
	const char *words[] = {t->writes ? "HSETEX" : "HKEYS", (const char *)h->bytes, "EX", "1800",
		"FIELDS", "1", t->provider.text, ""};
	size_t lengths[] = {t->writes ? 6 : 5, HASH_BYTES, 2, 4, 6, 1, strlen(t->provider.text), 0};

	redisAppendCommandArgv(c, t->writes ? (int)countof(words) : 2, words, lengths);
}

static void send_requests(redisContext *c)
{
	for (int sent = 0; !sent;)
		require(redisBufferWrite(c, &sent) == REDIS_OK, "send");
}

/* Returns a reply that was read already, or NULL. Unlike redisGetReply(), it returns the messages
 * of a subscription too. */
static redisReply *reply_in_buffer(redisContext *c)
{
	void *reply = NULL;

	require(redisGetReplyFromReader(c, &reply) == REDIS_OK, "parse");
	require(!reply || ((redisReply *)reply)->type != REDIS_REPLY_ERROR, "a command");
	return reply;
}

static redisReply *await_reply(redisContext *c)
{
	redisReply *reply;

	while (!(reply = reply_in_buffer(c)))
		require(redisBufferRead(c) == REDIS_OK, "receive");
	return reply;
}

static void check_reply(const struct turn *t, redisReply *reply)
{
	require(t->writes || reply->elements == t->providers, "HKEYS");
	freeReplyObject(reply);
}

static void call_valkey(const struct turn *t, redisContext *c, const struct dht_hash *hashes)
{
	size_t replies = t->each;

	for (size_t i = 0; i < t->each; i++)
		append_request(t, c, &hashes[i]);
	if (t->writes && t->is_replicated) {
		redisAppendCommand(c, "WAIT 1 0");
		replies++;
	}
	send_requests(c);
	while (replies-- > 0)
		check_reply(t, await_reply(c));
}

/* Subscribes and looks up in one round trip, which RESP3 allows. */
static void want_at_valkey(redisContext *c, const struct dht_hash *h)
{
	bool is_answered = false, is_found = false;

	redisAppendCommand(c, "SUBSCRIBE %b", h->bytes, HASH_BYTES);
	redisAppendCommand(c, "HRANDFIELD %b 1", h->bytes, HASH_BYTES);
	send_requests(c);
	while (!is_answered || !is_found) {
		redisReply *reply = await_reply(c);

		if (reply->type == REDIS_REPLY_ARRAY) {
			is_answered = true;
			is_found |= reply->elements > 0;
		} else {
			is_found |= strcmp(reply->element[0]->str, "message") == 0;
		}
		freeReplyObject(reply);
	}
	redisAppendCommand(c, "UNSUBSCRIBE");
	send_requests(c);
}

static void loop_of_valkey(struct turn *t)
{
	redisContext *c = t->link.valkey;

	for (; t->under_way < t->each; t->under_way++)
		append_request(t, c, next_hashes(t, 1));
	send_requests(c);
	poll(&(struct pollfd){.fd = c->fd, .events = POLLIN}, 1, -1);
	require(redisBufferRead(c) == REDIS_OK, "receive");
	for (redisReply *reply; (reply = reply_in_buffer(c)); t->under_way--, t->done++)
		check_reply(t, reply);
}

/* ---- dht ---- */

static void call_dht(const struct turn *t, struct dht *dht, const struct dht_hash *hashes)
{
	const struct dht_put_options options = put_options(t);
	struct dht_answer *answers;

	if (t->writes) {
		require(dht_put(dht, hashes, t->each, &options, NULL, NULL) == 0, "put");
		return;
	}
	require(dht_get(dht, hashes, t->each, &answers) == 0, "get");
	for (size_t i = 0; i < t->each; i++)
		require(answers[i].provider_count == t->providers, "get");
	dht_answers_free(answers, t->each);
}

static void on_done(
	void *turn, const struct dht_hash *, int error, uint8_t, const struct dht_answer *answer)
{
	struct turn *t = turn;

	require(error == 0 && (t->writes || answer->provider_count == t->providers), "a request");
	t->under_way--;
	t->done++;
}

static void loop_of_dht(struct turn *t)
{
	const struct dht_put_options options = put_options(t);
	struct dht *dht = t->link.dht;

	for (; t->under_way < t->each; t->under_way++) {
		const struct dht_hash *h = next_hashes(t, 1);

		require(t->writes ? dht_start_put(dht, h, &options, on_done, t)
				  : dht_start_get(dht, h, on_done, t),
			"start");
	}
	poll(&(struct pollfd){.fd = dht_fd(dht), .events = POLLIN}, 1, dht_timeout_ms(dht));
	require(dht_process(dht) == 0, "process");
}

/* ---- The modes. Each function is one step, which is repeated until the time is up. ---- */

static void call_through(struct turn *t, struct link l)
{
	if (t->is_dht)
		call_dht(t, l.dht, next_hashes(t, t->each));
	else
		call_valkey(t, l.valkey, next_hashes(t, t->each));
	t->done += t->each;
}

static void step_call(struct turn *t)
{
	call_through(t, t->link);
}

static void step_open(struct turn *t)
{
	struct link own = link_open(t);

	call_through(t, own);
	dht_close(own.dht);
	redisFree(own.valkey);
}

static void step_loop(struct turn *t)
{
	(t->is_dht ? loop_of_dht : loop_of_valkey)(t);
}

/* Gives the hash all its providers. */
static void step_crowd(struct turn *t)
{
	for (size_t n = 1; n <= t->providers; n++) {
		t->provider = provider_number(n);
		step_call(t);
	}
}

static void want(struct turn *t, const struct dht_hash *h)
{
	if (t->is_dht)
		require(dht_want(t->link.dht, h, 1, PATIENCE_MS, NULL, NULL) == 0, "want");
	else
		want_at_valkey(t->link.valkey, h);
	t->done++;
}

static void step_want(struct turn *t)
{
	want(t, next_hashes(t, 1));
}

/* The thread that announces each hash for which step_wake() waits. */
static void *announce_awaited(void *turn)
{
	struct turn *t = turn;
	struct link l = link_open(t);

	while (sem_wait(&t->is_awaited) == 0) {
		const struct dht_hash h = t->awaited;

		usleep(ASLEEP_US);
		t->put_at_s = seconds_of(CLOCK_MONOTONIC);
		if (t->is_dht) {
			call_dht(t, l.dht, &h);
			continue;
		}
		append_request(t, l.valkey, &h);
		redisAppendCommand(
			l.valkey, "PUBLISH %b %s", h.bytes, HASH_BYTES, t->provider.text);
		send_requests(l.valkey);
		freeReplyObject(await_reply(l.valkey));
		freeReplyObject(await_reply(l.valkey));
	}
	return NULL;
}

static void step_wake(struct turn *t)
{
	double now_s = seconds_of(CLOCK_MONOTONIC); /* makes the hash a new one */
	pthread_t thread;

	if (t->done == 0) {
		sem_init(&t->is_awaited, 0, 0);
		require(pthread_create(&thread, NULL, announce_awaited, t) == 0, "a thread");
	}
	t->awaited = t->hashes[0];
	memcpy(t->awaited.bytes, &now_s, sizeof(now_s));
	sem_post(&t->is_awaited);
	want(t, &t->awaited);
	if (t->wakings < WAKINGS_MAX)
		t->delays_s[t->wakings++] = seconds_of(CLOCK_MONOTONIC) - t->put_at_s;
}

static const struct mode {
	const char *name;
	void (*step)(struct turn *t);
	bool writes, subscribes;
} modes[] = {
	{.name = "get", .step = step_call},
	{.name = "put", .step = step_call, .writes = true},
	{.name = "open", .step = step_open},
	{.name = "loop-get", .step = step_loop},
	{.name = "loop-put", .step = step_loop, .writes = true},
	{.name = "crowd", .step = step_crowd, .writes = true},
	{.name = "want", .step = step_want, .subscribes = true},
	{.name = "wake", .step = step_wake, .writes = true, .subscribes = true},
};

static int compare_doubles(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static void take_turn(struct turn *t, const struct mode *mode, double length_s)
{
	t->writes = mode->writes;
	t->link = link_open(t);
	if (mode->subscribes && !t->is_dht)
		freeReplyObject(redisCommand(t->link.valkey, "HELLO 3"));

	double start_s = seconds_of(CLOCK_MONOTONIC), wall_s;
	double cpu_s = seconds_of(CLOCK_PROCESS_CPUTIME_ID);
	do {
		mode->step(t);
		wall_s = seconds_of(CLOCK_MONOTONIC) - start_s;
	} while (wall_s < length_s || t->done == 0);
	cpu_s = seconds_of(CLOCK_PROCESS_CPUTIME_ID) - cpu_s;

	if (t->wakings > 0) {
		qsort(t->delays_s, t->wakings, sizeof(t->delays_s[0]), compare_doubles);
		wall_s = t->delays_s[t->wakings / 2] * (double)t->done;
	}
	printf("%zu %.9f %.9f\n", t->done, wall_s, cpu_s);
}

int main(int argc, char **argv)
{
	static struct turn t;
	const struct mode *mode = NULL;

	for (size_t i = 0; argc == 8 && i < countof(modes); i++)
		if (strcmp(argv[4], modes[i].name) == 0)
			mode = &modes[i];
	if (!mode) {
		fprintf(stderr, "usage: calls dht|valkey SERVER SERVERS MODE EACH PROVIDERS "
				"SECONDS <HASHES\n");
		return 2;
	}
	t.is_dht = strcmp(argv[1], "dht") == 0;
	t.server = argv[2];
	t.is_replicated = strtoul(argv[3], NULL, 10) > 1;
	t.each = strtoul(argv[5], NULL, 10);
	t.providers = strtoul(argv[6], NULL, 10);
	t.provider = provider_number(1);
	while (t.count < HASHES_MAX && fread(t.hashes[t.count].bytes, HASH_BYTES, 1, stdin) == 1)
		t.hashes[t.count++].len = HASH_BYTES;
	require(t.count >= t.each, "reading the hashes");
	take_turn(&t, mode, strtod(argv[7], NULL));
	return 0;
}
