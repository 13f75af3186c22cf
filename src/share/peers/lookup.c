/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/lookup.h"

#include <errno.h>
#include <semaphore.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "share/peers/distance.h"
#include "share/peers/lookup_impl.h"
#include "share/peers/sources.h"
#include "sys/thread.h"
#include "sys/clock.h"

#define SILENT_MS      60000 /* resolve the servers' names again after so long without a reply */
#define CONNECTIONS    64    /* to providers, kept open for later queries */
#define FIRST_TRY      4     /* the first try of a lookup may take directory_ms divided by this */
#define PAUSE_MAX_MS   60000
#define RETRY_MS       100 /* delay after a system call in libdht has failed */
#define LEARN_MS       300000
#define LEARN_AGAIN_MS 5000 /* replaces LEARN_MS when no server has answered */

void lookup_hand_over(struct lookup *l, struct call *c)
{
	pthread_mutex_lock(&l->lock);
	link_append(&l->calls, &c->link);
	pthread_mutex_unlock(&l->lock);
	curl_multi_wakeup(l->pool.multi);
}

void lookup_cork(struct lookup *l, bool is_corked)
{
	pthread_mutex_lock(&l->lock);
	l->is_corked = is_corked;
	bool has_calls = !link_alone(&l->calls);
	pthread_mutex_unlock(&l->lock);
	if (has_calls && !is_corked)
		curl_multi_wakeup(l->pool.multi);
}

/* ---- Failing fast while the directory does not answer ---- */

static void be_silent(struct lookup *l, uint64_t until_ms)
{
	pthread_mutex_lock(&l->lock);
	l->silence = l->unanswered;
	l->silent_until_ms = l->directory_ms ? until_ms : 0;
	pthread_mutex_unlock(&l->lock);
}

/* ---- Queries ---- */

/* Answers a query at once if possible: from the cache, or with the error of a directory that has
 * just failed. Returns whether it did. */
static bool recall(struct lookup *l, const struct question *q)
{
	struct lookup_answer answer = {};
	uint64_t now = clock_ms();

	pthread_mutex_lock(&l->lock);
	bool known = !q->wish && peer_table_find(&l->known, q->sha256, now, &answer) &&
	             answer.is_for_guest == q->is_for_guest;
	int error = !known && now < l->silent_until_ms ? l->silence : 0;
	pthread_mutex_unlock(&l->lock);
	if (known || error != 0)
		q->done(q->arg, error, known ? &answer : &(struct lookup_answer){});
	return known || error != 0;
}

static void start_question(struct lookup *l, struct call *c)
{
	struct question *q = container_of(c, struct question, call);

	if (!recall(l, q)) {
		if (searches_add(l, q))
			return;
		q->done(q->arg, DHT_ERR_MEMORY, &(struct lookup_answer){});
	}
	free(q);
}

static void ask(struct lookup *l, const uint8_t sha256[static 32], const struct lookup_wish *wish,
	bool is_for_guest, lookup_done *done, void *arg)
{
	struct question q = {.call.start = start_question,
		.wish = wish,
		.is_for_guest = is_for_guest,
		.done = done,
		.arg = arg};

	memcpy(q.sha256, sha256, sizeof(q.sha256));
	if (recall(l, &q))
		return;
	struct question *kept = malloc(sizeof(*kept));
	if (!kept) {
		done(arg, DHT_ERR_MEMORY, &(struct lookup_answer){});
		return;
	}
	*kept = q;
	lookup_hand_over(l, &kept->call);
}

void lookup_ask(struct lookup *l, const uint8_t sha256[static 32], bool is_for_guest,
	lookup_done *done, void *arg)
{
	ask(l, sha256, NULL, is_for_guest, done, arg);
}

struct waiter {
	sem_t told;
	int error;
	struct lookup_answer *answer;
};

static void wake_waiter(void *arg, int error, const struct lookup_answer *answer)
{
	struct waiter *w = arg;

	w->error = error;
	*w->answer = *answer;
	sem_post(&w->told);
}

int lookup_wait(struct lookup *l, const struct lookup_wish *wish, struct lookup_answer *out)
{
	struct waiter w = {.answer = out};

	sem_init(&w.told, 0, 0);
	ask(l, wish->sha256, wish, wish->is_for_guest, wake_waiter, &w);
	while (sem_wait(&w.told) != 0)
		;
	sem_destroy(&w.told);
	return w.error;
}

int lookup_sources(struct lookup *l, const struct lookup_wish *wish, struct sources *sources,
	struct lookup_answer *out)
{
	struct addr except[SOURCES_MAX];
	struct lookup_wish others = *wish;

	others.except = except;
	others.except_count = sources->round.count;
	for (size_t i = 0; i < others.except_count; i++)
		except[i] = sources->all[i].at;
	int error = lookup_wait(l, &others, out);
	sources_found(sources, out, error);
	lookup_inform(l, sources);
	return error;
}

/* ---- The cache ---- */

void lookup_bar(
	struct lookup *l, const struct peer_error *e, const uint8_t *sha256, uint32_t span_ms)
{
	pthread_mutex_lock(&l->lock);
	peer_table_failed(&l->known, e, sha256, span_ms, clock_ms());
	pthread_mutex_unlock(&l->lock);
}

void lookup_pardon_slow(struct lookup *l)
{
	pthread_mutex_lock(&l->lock);
	peer_table_pardon_slow(&l->known);
	pthread_mutex_unlock(&l->lock);
}

bool lookup_is_barred(
	struct lookup *l, const struct addr *provider, const uint8_t sha256[static 32])
{
	struct peer_error why;

	pthread_mutex_lock(&l->lock);
	bool is_barred = peer_table_fails(&l->known, provider, sha256, clock_ms(), &why);
	pthread_mutex_unlock(&l->lock);
	return is_barred;
}

void lookup_lied(struct lookup *l, const struct addr *provider)
{
	pthread_mutex_lock(&l->lock);
	peer_table_lied(&l->known, provider, clock_ms());
	pthread_mutex_unlock(&l->lock);
}

bool lookup_lies(struct lookup *l, const struct addr *provider)
{
	pthread_mutex_lock(&l->lock);
	bool lies = peer_table_lies(&l->known, provider, clock_ms());
	pthread_mutex_unlock(&l->lock);
	return lies;
}

void lookup_measured(
	struct lookup *l, const struct addr *provider, uint64_t bytes, uint64_t took_ms)
{
	struct pace pace = {};

	pace_note(&pace, bytes, took_ms, clock_ms());
	pthread_mutex_lock(&l->lock);
	peer_table_paced(&l->known, provider, &pace);
	pthread_mutex_unlock(&l->lock);
}

void lookup_inform(struct lookup *l, struct sources *sources)
{
	uint64_t now = clock_ms();

	pthread_mutex_lock(&l->lock);
	for (struct provider *one = sources->all; one < sources->all + sources->round.count;
		one++) {
		one->has_lied = peer_table_lies(&l->known, &one->at, now);
		one->pace = peer_table_pace(&l->known, &one->at, now);
		one->pace.trip_ms = distance_ms(&one->at.ip);
	}
	pthread_mutex_unlock(&l->lock);
}

bool lookup_set_zone(struct lookup *l, const char *label)
{
	pthread_mutex_lock(&l->lock);
	bool is_new = strcmp(l->zone, label) != 0;
	snprintf(l->zone, sizeof(l->zone), "%s", label);
	pthread_mutex_unlock(&l->lock);
	return is_new;
}

bool lookup_allows(struct lookup *l, const struct ip *ip)
{
	pthread_mutex_lock(&l->lock);
	neighbours_default(&l->neighbours);
	bool allowed = neighbours_allow(&l->neighbours, ip);
	pthread_mutex_unlock(&l->lock);
	return allowed;
}

void lookup_forget(struct lookup *l)
{
	pthread_mutex_lock(&l->lock);
	peer_table_clear(&l->known);
	l->era++;
	pthread_mutex_unlock(&l->lock);
}

/* ---- The thread ---- */

/* Starts the calls that other threads have queued. Returns false when the thread has to stop. */
static bool start_calls(struct lookup *l)
{
	bool stopping;

	do {
		struct call *c = NULL;
		pthread_mutex_lock(&l->lock);
		stopping = l->stopping;
		if (!link_alone(&l->calls) &&
			(stopping || (!l->is_corked && searches_make_room(l)))) {
			c = container_of(l->calls.next, struct call, link);
			link_remove(&c->link);
		}
		pthread_mutex_unlock(&l->lock);
		if (!c)
			return !stopping;
		c->start(l, c);
	} while (true);
}

/* Resolves the servers' names again after a failed lookup, as their addresses may have changed. DNS
 * may block for long, so the queued queries get the error first. */
static void look_up_again(struct lookup *l)
{
	be_silent(l, CLOCK_NEVER);
	(void)start_calls(l);
	(void)dht_look_up_again(l->dht, SILENT_MS);
	be_silent(l, clock_ms() + LOOKUP_SILENCE_MS);
	l->unanswered = 0;
}

static void on_learned(
	void *arg, const struct dht_hash *, int error, uint8_t, const struct dht_answer *)
{
	struct lookup *l = arg;

	l->learn_ms = clock_ms() + (error ? LEARN_AGAIN_MS : LEARN_MS);
}

/* Looks up a dummy hash now and then. libdht learns the cluster's other servers only from a server
 * that answers, and the configured one may be down when the first real query comes. */
static void learn(struct lookup *l)
{
	if (clock_left_ms(l->learn_ms) != 0)
		return;
	l->learn_ms = clock_ms() + LEARN_MS;
	(void)dht_start_get(l->dht, &(struct dht_hash){.len = 32}, on_learned, l);
}

/* Returns how long the thread may sleep. due_ms: the searches' next deadline. */
static int pause_ms(struct lookup *l, uint64_t due_ms)
{
	const int left[] = {
		dht_timeout_ms(l->dht), clock_left_ms(due_ms), clock_left_ms(l->learn_ms)};
	int pause = PAUSE_MAX_MS;

	for (size_t i = 0; i < countof(left); i++)
		if (left[i] >= 0 && left[i] < pause)
			pause = left[i];
	return pause;
}

static void *run(void *arg)
{
	struct lookup *l = arg;

	thread_name("lookup");
	while (start_calls(l)) {
		struct curl_waitfd directory = {.fd = dht_fd(l->dht), .events = CURL_WAIT_POLLIN};

		learn(l);
		bool failed = dht_process(l->dht) != 0;
		uint64_t due_ms = searches_process(l);
		if (l->unanswered)
			look_up_again(l);
		curl_multi_poll(l->pool.multi, &directory, !failed,
			failed ? RETRY_MS : pause_ms(l, due_ms), NULL);
	}
	dht_close(l->dht);
	searches_cancel(l);
	return NULL;
}

static void discard(struct lookup *l)
{
	peer_pool_fini(&l->pool);
	curl_global_cleanup();
	pthread_mutex_destroy(&l->lock);
	free(l);
}

static void take_settings(struct lookup *l, const struct lookup_conf *conf)
{
	l->patience_ms = conf->patience_ms ? conf->patience_ms : LOOKUP_PATIENCE_MS;
	l->directory_ms = conf->directory_ms;
	l->by_default = conf->neighbour_count == 0;
	l->neighbours.count = 0;
	for (size_t i = 0; i < conf->neighbour_count && i < NEIGHBOURS_MAX; i++)
		l->neighbours.networks[l->neighbours.count++] = conf->neighbours[i];
}

void lookup_update(struct lookup *l, const struct lookup_conf *conf)
{
	pthread_mutex_lock(&l->lock);
	take_settings(l, conf);
	pthread_mutex_unlock(&l->lock);
	lookup_forget(l);
}

int lookup_new(struct lookup **out, const struct lookup_conf *conf)
{
	struct lookup *l = calloc(1, sizeof(*l));
	struct dht_options servers = *conf->servers;
	uint32_t first_ms = conf->directory_ms / FIRST_TRY;
	int err;

	if (!l)
		return DHT_ERR_MEMORY;
	/* libdht moves to the next server after two tries. Both must time out before the query's
	 * deadline, or every query would start at the same dead server. */
	if (first_ms > 0 && (servers.timeout_ms == 0 || servers.timeout_ms > first_ms))
		servers.timeout_ms = first_ms;
	take_settings(l, conf);
	link_init(&l->searches);
	link_init(&l->checks);
	link_init(&l->calls);
	l->learn_ms = conf->learns ? 0 : CLOCK_NEVER;
	pthread_mutex_init(&l->lock, NULL);
	curl_global_init(CURL_GLOBAL_NOTHING);
	l->pool.connections = CONNECTIONS;
	err = peer_pool_open(&l->pool) ? dht_open(&l->dht, &servers) : DHT_ERR_MEMORY;
	if (err == 0)
		dht_set_learning(l->dht, conf->learns);
	if (err == 0 && (getrandom(l->known.key, KEYED_KEY_LEN, 0) != KEYED_KEY_LEN ||
				thread_start(&l->thread, run, l) != 0))
		err = DHT_ERR_SYSTEM;
	if (err == 0) {
		*out = l;
		return 0;
	}
	int why = errno;
	dht_close(l->dht);
	discard(l);
	errno = why;
	return err;
}

void lookup_free(struct lookup *l)
{
	if (!l)
		return;
	pthread_mutex_lock(&l->lock);
	l->stopping = true;
	pthread_mutex_unlock(&l->lock);
	curl_multi_wakeup(l->pool.multi);
	pthread_join(l->thread, NULL);
	discard(l);
}
