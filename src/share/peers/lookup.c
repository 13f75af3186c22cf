/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/lookup.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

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

void lookup_hand_over(struct lookup *f, struct call *c)
{
	link_init(&c->link);
	pthread_mutex_lock(&f->lock);
	link_append(&f->calls, &c->link);
	pthread_mutex_unlock(&f->lock);
	curl_multi_wakeup(f->pool.multi);
}

/* ---- Failing fast while the directory does not answer ---- */

static void be_silent(struct lookup *f, uint64_t until_ms)
{
	pthread_mutex_lock(&f->lock);
	f->silence = f->unanswered;
	f->silent_until_ms = f->directory_ms ? until_ms : 0;
	pthread_mutex_unlock(&f->lock);
}

/* ---- Queries ---- */

/* Answers a query at once if possible: from the cache, or with the error of a directory that has
 * just failed. Returns whether it did. */
static bool recall(struct lookup *f, const struct question *q)
{
	struct lookup_answer answer = {0};
	uint64_t now = clock_ms();

	pthread_mutex_lock(&f->lock);
	bool known = !q->wish && peer_table_find(&f->known, q->sha256, now, &answer);
	int error = !known && now < f->silent_until_ms ? f->silence : 0;
	pthread_mutex_unlock(&f->lock);
	if (known || error != 0)
		q->done(q->arg, error, &answer);
	return known || error != 0;
}

static void start_question(struct lookup *f, struct call *c)
{
	struct question *q = container_of(c, struct question, call);

	if (!recall(f, q)) {
		if (searches_add(f, q))
			return;
		q->done(q->arg, DHT_ERR_MEMORY, &(struct lookup_answer){0});
	}
	free(q);
}

static void ask(struct lookup *f, const uint8_t sha256[static 32], const struct lookup_wish *wish,
	lookup_done *done, void *arg)
{
	struct question q = {.call.start = start_question, .wish = wish, .done = done, .arg = arg};

	memcpy(q.sha256, sha256, sizeof(q.sha256));
	if (recall(f, &q))
		return;
	struct question *kept = malloc(sizeof(*kept));
	if (!kept) {
		done(arg, DHT_ERR_MEMORY, &(struct lookup_answer){0});
		return;
	}
	*kept = q;
	lookup_hand_over(f, &kept->call);
}

void lookup_ask(struct lookup *f, const uint8_t sha256[static 32], lookup_done *done, void *arg)
{
	ask(f, sha256, NULL, done, arg);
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

int lookup_wait(struct lookup *f, const struct lookup_wish *wish, struct lookup_answer *out)
{
	struct waiter w = {.answer = out};

	sem_init(&w.told, 0, 0);
	ask(f, wish->sha256, wish, wake_waiter, &w);
	while (sem_wait(&w.told) != 0)
		;
	sem_destroy(&w.told);
	return w.error;
}

int lookup_sources(struct lookup *f, const struct lookup_wish *wish, struct sources *sources,
	struct lookup_answer *out)
{
	struct addr except[SOURCES_MAX];
	struct lookup_wish others = *wish;

	others.except = except;
	others.except_count = sources->round.count;
	for (size_t i = 0; i < others.except_count; i++)
		except[i] = sources->all[i].at;
	int error = lookup_wait(f, &others, out);
	sources_found(sources, out, error);
	lookup_inform(f, sources);
	return error;
}

/* ---- The cache ---- */

void lookup_bar(
	struct lookup *f, const struct peer_error *t, const uint8_t *sha256, uint32_t span_ms)
{
	pthread_mutex_lock(&f->lock);
	peer_table_failed(&f->known, t, sha256, span_ms, clock_ms());
	pthread_mutex_unlock(&f->lock);
}

bool lookup_is_barred(
	struct lookup *f, const struct addr *provider, const uint8_t sha256[static 32])
{
	struct peer_error why;

	pthread_mutex_lock(&f->lock);
	bool is_barred = peer_table_fails(&f->known, provider, sha256, clock_ms(), &why);
	pthread_mutex_unlock(&f->lock);
	return is_barred;
}

void lookup_lied(struct lookup *f, const struct addr *provider)
{
	pthread_mutex_lock(&f->lock);
	peer_table_lied(&f->known, provider, clock_ms());
	pthread_mutex_unlock(&f->lock);
}

bool lookup_lies(struct lookup *f, const struct addr *provider)
{
	pthread_mutex_lock(&f->lock);
	bool lies = peer_table_lies(&f->known, provider, clock_ms());
	pthread_mutex_unlock(&f->lock);
	return lies;
}

void lookup_measured(
	struct lookup *f, const struct addr *provider, uint64_t bytes, uint64_t took_ms)
{
	struct pace pace;

	pace_note(&pace, bytes, took_ms, clock_ms());
	pthread_mutex_lock(&f->lock);
	peer_table_paced(&f->known, provider, &pace);
	pthread_mutex_unlock(&f->lock);
}

void lookup_inform(struct lookup *f, struct sources *sources)
{
	uint64_t now = clock_ms();

	pthread_mutex_lock(&f->lock);
	for (struct provider *one = sources->all; one < sources->all + sources->round.count;
		one++) {
		one->has_lied = peer_table_lies(&f->known, &one->at, now);
		one->pace = peer_table_pace(&f->known, &one->at, now);
	}
	pthread_mutex_unlock(&f->lock);
}

bool lookup_set_zone(struct lookup *f, const char *label)
{
	pthread_mutex_lock(&f->lock);
	bool is_new = strcmp(f->zone, label) != 0;
	snprintf(f->zone, sizeof(f->zone), "%s", label);
	pthread_mutex_unlock(&f->lock);
	return is_new;
}

bool lookup_allows(struct lookup *f, const struct ip *ip)
{
	pthread_mutex_lock(&f->lock);
	if (f->by_default && f->neighbours.count == 0)
		neighbours_default(&f->neighbours);
	bool allowed = neighbours_allow(&f->neighbours, ip);
	pthread_mutex_unlock(&f->lock);
	return allowed;
}

void lookup_forget(struct lookup *f)
{
	pthread_mutex_lock(&f->lock);
	peer_table_clear(&f->known);
	pthread_mutex_unlock(&f->lock);
}

/* ---- The thread ---- */

/* Starts the calls that other threads have queued. Returns false when the thread has to stop. */
static bool start_calls(struct lookup *f)
{
	bool stopping;

	do {
		struct call *c = NULL;
		pthread_mutex_lock(&f->lock);
		stopping = f->stopping;
		if (!link_alone(&f->calls) && (stopping || searches_make_room(f))) {
			c = container_of(f->calls.next, struct call, link);
			link_remove(&c->link);
		}
		pthread_mutex_unlock(&f->lock);
		if (!c)
			return !stopping;
		c->start(f, c);
	} while (true);
}

/* Resolves the servers' names again after a failed lookup, as their addresses may have changed. DNS
 * may block for long, so the queued queries get the error first. */
static void look_up_again(struct lookup *f)
{
	be_silent(f, CLOCK_NEVER);
	(void)start_calls(f);
	(void)dht_look_up_again(f->dht, SILENT_MS);
	be_silent(f, clock_ms() + LOOKUP_SILENCE_MS);
	f->unanswered = 0;
}

static void on_learned(void *arg, const struct dht_hash *hash, int error, uint8_t status,
	const struct dht_answer *answer)
{
	struct lookup *f = arg;

	(void)hash;
	(void)status;
	(void)answer;
	f->learn_ms = clock_ms() + (error ? LEARN_AGAIN_MS : LEARN_MS);
}

/* Looks up a dummy hash now and then. libdht learns the cluster's other servers only from a server
 * that answers, and the configured one may be down when the first real query comes. */
static void learn(struct lookup *f)
{
	if (clock_left_ms(f->learn_ms) != 0)
		return;
	f->learn_ms = clock_ms() + LEARN_MS;
	(void)dht_start_get(f->dht, &(struct dht_hash){.len = 32}, on_learned, f);
}

/* Returns how long the thread may sleep. due_ms: the searches' next deadline. */
static int pause_ms(struct lookup *f, uint64_t due_ms)
{
	const int left[] = {
		dht_timeout_ms(f->dht), clock_left_ms(due_ms), clock_left_ms(f->learn_ms)};
	int pause = PAUSE_MAX_MS;

	for (size_t i = 0; i < sizeof(left) / sizeof(left[0]); i++)
		if (left[i] >= 0 && left[i] < pause)
			pause = left[i];
	return pause;
}

static void *run(void *arg)
{
	struct lookup *f = arg;

	thread_name("lookup");
	while (start_calls(f)) {
		struct curl_waitfd directory = {.fd = dht_fd(f->dht), .events = CURL_WAIT_POLLIN};

		learn(f);
		bool failed = dht_process(f->dht) != 0;
		uint64_t due_ms = searches_process(f);
		if (f->unanswered)
			look_up_again(f);
		curl_multi_poll(f->pool.multi, &directory, !failed,
			failed ? RETRY_MS : pause_ms(f, due_ms), NULL);
	}
	dht_close(f->dht);
	searches_cancel(f);
	return NULL;
}

static void discard(struct lookup *f)
{
	peer_pool_fini(&f->pool);
	curl_global_cleanup();
	pthread_mutex_destroy(&f->lock);
	free(f);
}

static void take_settings(struct lookup *f, const struct lookup_conf *conf)
{
	f->patience_ms = conf->patience_ms ? conf->patience_ms : LOOKUP_PATIENCE_MS;
	f->directory_ms = conf->directory_ms;
	f->by_default = conf->neighbour_count == 0;
	f->neighbours.count = 0;
	for (size_t i = 0; i < conf->neighbour_count && i < NEIGHBOURS_MAX; i++)
		f->neighbours.networks[f->neighbours.count++] = conf->neighbours[i];
}

void lookup_update(struct lookup *f, const struct lookup_conf *conf)
{
	pthread_mutex_lock(&f->lock);
	take_settings(f, conf);
	pthread_mutex_unlock(&f->lock);
	lookup_forget(f);
}

int lookup_new(struct lookup **out, const struct lookup_conf *conf)
{
	struct lookup *f = calloc(1, sizeof(*f));
	struct dht_options servers = *conf->servers;
	uint32_t first_ms = conf->directory_ms / FIRST_TRY;
	int err;

	if (!f)
		return DHT_ERR_MEMORY;
	/* libdht moves to the next server after two tries. Both must time out before the query's
	 * deadline, or every query would start at the same dead server. */
	if (first_ms > 0 && (servers.timeout_ms == 0 || servers.timeout_ms > first_ms))
		servers.timeout_ms = first_ms;
	take_settings(f, conf);
	link_init(&f->searches);
	link_init(&f->checks);
	link_init(&f->calls);
	f->learn_ms = conf->learns ? 0 : CLOCK_NEVER;
	pthread_mutex_init(&f->lock, NULL);
	curl_global_init(CURL_GLOBAL_NOTHING);
	f->pool.connections = CONNECTIONS;
	err = peer_pool_open(&f->pool) ? dht_open(&f->dht, &servers) : DHT_ERR_MEMORY;
	if (err == 0)
		dht_set_learning(f->dht, conf->learns);
	if (err == 0 && (getrandom(f->known.key, KEYED_KEY_LEN, 0) != KEYED_KEY_LEN ||
				thread_start(&f->thread, run, f) != 0))
		err = DHT_ERR_SYSTEM;
	if (err == 0) {
		*out = f;
		return 0;
	}
	int why = errno;
	dht_close(f->dht);
	discard(f);
	errno = why;
	return err;
}

void lookup_free(struct lookup *f)
{
	if (!f)
		return;
	pthread_mutex_lock(&f->lock);
	f->stopping = true;
	pthread_mutex_unlock(&f->lock);
	curl_multi_wakeup(f->pool.multi);
	pthread_join(f->thread, NULL);
	discard(f);
}
