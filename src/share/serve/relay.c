/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/relay.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "folder/folders.h"
#include "share/download/download.h"
#include "share/serve/manifest.h"
#include "sys/thread.h"
#include "sys/clock.h"

/* how often a waiting thread checks that its client is still there */
#define WAIT_MS 100L
/* how long to avoid providers that may have sent wrong bytes: longer than a client's retry delay */
#define SUSPECT_MS 60000
#define SPOILED    32 /* how many files to remember that a line has corrupted */
/* first polling interval for the elected machine; it grows twentyfold */
#define FIRST_PAUSE_MS 50

static_assert(MANIFEST_MAX <= PARTIAL_RING, "a manifest is read in the ring");

struct relays {
	pthread_mutex_t lock; /* guards what follows */
	struct relays_conf conf;
	pthread_cond_t changed;
	unsigned count, working, firsts;
	bool stopping;
	uint8_t spoiled[SPOILED][32];
	unsigned spoiled_count;
};

struct relay {
	struct relays *all;
	struct relays_conf conf; /* as it was when the relay started */
	struct relay_job job;
	bool is_head;

	/* Used only by the relay's thread. */
	struct download download;
	struct spool spool;
	struct election election;
	struct addr first;  /* the machine that has won the election */
	bool is_first;      /* this machine has won it */
	bool works;         /* it counts towards the limit RELAY_AT_ONCE */
	bool answered;      /* the response has begun, so job.request is invalid */
	uint64_t total;     /* the file's size, as a provider reports it */
	uint64_t answer_ms; /* when to begin the response even if the file is not verified */
	uint64_t counted;   /* the download's size when conf.loaded was last updated */

	struct partial file;
};

static void wait_a_moment(pthread_cond_t *changed, pthread_mutex_t *lock)
{
	struct timespec end = clock_deadline(CLOCK_MONOTONIC, WAIT_MS);

	pthread_cond_timedwait(changed, lock, &end);
}

static void relay_free(struct relay *r)
{
	struct relays *all = r->all;
	bool worked = r->works;

	partial_fini(&r->file);
	free(r);
	pthread_mutex_lock(&all->lock);
	all->count--;
	all->working -= worked;
	pthread_cond_broadcast(&all->changed);
	pthread_mutex_unlock(&all->lock);
}

/* Sets the file's is_ended or is_closed. The thread that sets the second one frees the relay. */
static void let_go(struct relay *r, bool *flag)
{
	pthread_mutex_lock(&r->file.lock);
	*flag = true;
	bool is_last = r->file.is_ended && r->file.is_closed;
	pthread_cond_broadcast(&r->file.changed);
	pthread_mutex_unlock(&r->file.lock);
	if (is_last)
		relay_free(r);
}

/* ---- The client's side ---- */

static ssize_t stream_read(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct relay *r = arg;

	return partial_take(&r->file, at, buffer, max, WAIT_MS);
}

static void stream_close(void *arg)
{
	struct relay *r = arg;

	let_go(r, &r->file.is_closed);
}

/* Begins the response, unless it has begun. */
static void answer(void *arg)
{
	struct relay *r = arg;

	if (r->answered)
		return;
	const struct relay_file file = {
		.size = r->total,
		.type = r->job.is_manifest ? manifest_type_of(r->file.ring, r->total)
	                                   : "application/octet-stream",
		.stream = {stream_read, stream_close, r},
	};
	r->answered = true;
	r->job.answer(r->job.arg, &file);
}

/* Whether to begin the response although the file is not verified yet. A response with a body waits
 * for its first byte: until then the client can still get a 404, and go elsewhere. */
static bool is_due(struct relay *r)
{
	if (r->file.first == r->file.end)
		return r->total > PARTIAL_RING || clock_ms() >= r->answer_ms;
	return clock_ms() >= r->answer_ms && partial_is_ready(&r->file);
}

/* ---- The providers' side ---- */

/* Sets the range that the client wants of a file of `total` bytes. Returns false if
 * the size cannot be changed any more. */
static bool believe(struct relay *r, uint64_t total)
{
	struct range part = {.length = total};

	if (r->answered)
		return total == r->total;
	if (!r->job.is_manifest)
		part = r->is_head ? (struct range){0}
		                  : http_part(r->job.request, r->job.etag, total);
	if (!partial_want(&r->file, part.first, part.first + part.length))
		return false;
	r->total = total;
	return true;
}

static const char *expect(void *arg, uint64_t total)
{
	struct relay *r = arg;
	bool lies = lookup_lies(r->conf.lookup, &r->download.source);

	if (r->job.is_manifest && total > MANIFEST_MAX)
		return "that is too large for a container manifest";
	if (lies && (r->answered || total > PARTIAL_RING))
		return "is not trusted because it has sent wrong bytes before";
	if (!believe(r, total))
		return "another provider has reported a different size";
	r->answer_ms = lies || r->job.is_manifest ? CLOCK_NEVER : clock_ms() + RELAY_LEAD_MS;
	return NULL;
}

static void count_loaded(struct relay *r)
{
	uint64_t size = r->download.verify.size;

	*r->conf.loaded += size > r->counted ? size - r->counted : 0;
	r->counted = size;
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct relay *r = arg;

	count_loaded(r);
	if (!r->answered && t && t->accepted && is_due(r))
		answer(r);
	if (!r->answered)
		return !http_client_has_left(r->job.request);
	pthread_mutex_lock(&r->file.lock);
	bool is_closed = r->file.is_closed;
	pthread_mutex_unlock(&r->file.lock);
	return !is_closed;
}

static void on_note(void *arg, const char *line)
{
	const struct relay *r = arg;

	r->conf.note(r->conf.arg, r->job.sha256, line);
}

/* ---- One relay ---- */

/* Waits until fewer than RELAY_AT_ONCE relays are working. Returns false if the client leaves
 * first. */
static bool await_turn(struct relay *r)
{
	struct relays *all = r->all;

	pthread_mutex_lock(&all->lock);
	while (all->working == RELAY_AT_ONCE && !http_client_has_left(r->job.request))
		wait_a_moment(&all->changed, &all->lock);
	r->works = all->working < RELAY_AT_ONCE;
	all->working += r->works;
	pthread_mutex_unlock(&all->lock);
	return r->works;
}

/* Bars the providers of a download that failed after the client got unverified bytes. The client
 * gets the rest elsewhere, and if its file is then wrong, it asks here again. These providers must
 * not corrupt that retry too. The last provider of a complete file is skipped: if it was the only
 * one it is barred already, and otherwise it may be innocent. */
static void bar_senders(struct relay *r, bool is_whole)
{
	const struct verify *a = &r->download.verify;

	for (size_t i = 0; i + is_whole < a->part_count; i++)
		lookup_bar(r->conf.lookup,
			&(struct peer_error){a->parts[i].from, PEER_ERR_STOPPED, 0}, a->sha256,
			SUSPECT_MS);
}

static void end_turn(struct relay *r)
{
	struct relays *all = r->all;

	pthread_mutex_lock(&all->lock);
	all->working -= r->works;
	r->works = false;
	pthread_cond_broadcast(&all->changed);
	pthread_mutex_unlock(&all->lock);
}

/* Whether the file may come through a line of other machines. After a line has sent wrong bytes,
 * the client's retry must not use one. */
static bool joins_lines(const struct relay *r)
{
	struct relays *all = r->all;
	bool joins = r->conf.first_ms > 0 && !r->is_head && !r->job.is_manifest &&
	             !r->job.is_for_another;

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < SPOILED; i++)
		joins = joins && memcmp(all->spoiled[i], r->job.sha256, 32) != 0;
	pthread_mutex_unlock(&all->lock);
	return joins;
}

static void note_spoiled(const struct relay *r)
{
	struct relays *all = r->all;

	pthread_mutex_lock(&all->lock);
	memcpy(all->spoiled[all->spoiled_count++ % SPOILED], r->job.sha256, 32);
	pthread_mutex_unlock(&all->lock);
}

/* ---- Waiting for the machine that is elected to pull from the registry ---- */

static bool accept_first(void *arg, const struct addr *winner)
{
	struct relay *r = arg;

	r->first = *winner;
	return true;
}

/* Sleeps between two polls, longer as time goes on. Returns false if first_ms is over, or the
 * service is stopping. */
static bool pause_for_first(const struct relay *r, uint64_t begun_ms)
{
	struct relays *all = r->all;
	uint64_t now = clock_ms(), seconds = (now - begun_ms) / 1000;
	uint64_t end_ms = now + FIRST_PAUSE_MS * (seconds < 20 ? seconds + 1 : 20);

	pthread_mutex_lock(&all->lock);
	while (!all->stopping && clock_ms() < end_ms)
		wait_a_moment(&all->changed, &all->lock);
	bool stopping = all->stopping;
	pthread_mutex_unlock(&all->lock);
	return !stopping && clock_ms() - begun_ms < r->conf.first_ms;
}

/* Called when no machine has the file. Elects one machine to pull it, and waits for that machine.
 * Returns true if the file is available now; false if this machine was elected, or the wait
 * failed. */
static bool await_first(struct relay *r)
{
	const struct relays_conf *conf = &r->conf;
	const struct lookup_wish wish = {.sha256 = r->job.sha256};
	struct lookup_answer found;
	uint64_t begun_ms = clock_ms();
	bool stands = true;

	end_turn(r);
	r->election = (struct election){.lookup = conf->lookup,
		.sha256 = r->job.sha256,
		.purpose = "pull",
		.accept = accept_first,
		.arg = r};
	if (conf->folders)
		r->election.self = conf->spool.addresses.at[0];
	if (election_run(&r->election) && election_proclaim(&r->election)) {
		r->is_first = r->election.self.port != 0;
		return false;
	}
	while (stands && pause_for_first(r, begun_ms) && !http_client_has_left(r->job.request)) {
		stands = election_stands(&r->election, &r->first);
		if (lookup_wait(conf->lookup, &wish, &found) == 0 && found.count > 0)
			return await_turn(r);
	}
	return false;
}

/* This machine was elected, and its client pulls from the registry. Renews the winner's
 * announcement until the file appears in a shared folder, so that the other machines keep
 * waiting. */
static void stay_first(struct relay *r)
{
	struct relays *all = r->all;
	uint64_t begun_ms = clock_ms();
	int fd = -1;

	pthread_mutex_lock(&all->lock);
	bool has_room = ++all->firsts <= RELAY_FIRSTS;
	pthread_mutex_unlock(&all->lock);
	while (has_room && fd < 0 && pause_for_first(r, begun_ms)) {
		election_renew(&r->election);
		fd = folders_open(r->conf.folders, r->job.sha256, NULL);
	}
	if (fd >= 0)
		close(fd);
	pthread_mutex_lock(&all->lock);
	all->firsts--;
	pthread_mutex_unlock(&all->lock);
}

/* ---- Downloading ---- */

/* Downloads the file. Returns whether it is complete and verified. */
static bool load(struct relay *r)
{
	struct download *d = &r->download;
	const struct verify_owner owner = {.expect = expect, .is_full = answer, .arg = r};

	r->spool = (struct spool){
		.conf = &r->conf.spool, .file = &r->file, .sha256 = r->job.sha256};
	*d = (struct download){.lookup = r->conf.lookup,
		.hurried = true,
		.client = r->job.is_for_another ? &r->job.client : NULL,
		.joins_lines = joins_lines(r),
		.outlet = spool_outlet(&r->spool),
		.step = on_step,
		.note = on_note,
		.arg = r};
	if (!verify_init(&d->verify, &r->file, &owner, r->job.sha256))
		return false;
	enum download_end end = download_run(d);
	if (end == DOWNLOAD_NO_PROVIDER && d->joins_lines && !r->answered && await_first(r))
		end = download_run(d);
	download_fini(d);
	verify_fini(&d->verify);
	count_loaded(r);
	spool_discard(&r->spool);
	if (d->line.spoiled > 0)
		note_spoiled(r);
	/* Set the size again: a provider may have reported a larger size than the verified file
	 * has. */
	if (end == DOWNLOAD_DONE && believe(r, d->verify.size))
		return true;
	if (end == DOWNLOAD_CANCELLED || (end == DOWNLOAD_BROKEN && d->error == EPIPE))
		return false;
	/* With a table, the client has only bytes that its author answers for. */
	if (r->file.has_table && (r->answered || end == DOWNLOAD_BROKEN))
		lookup_bar(d->lookup, &(struct peer_error){d->verify.author, PEER_ERR_STOPPED, 0},
			r->job.sha256, SUSPECT_MS);
	else if (r->answered)
		bar_senders(r, end == DOWNLOAD_BROKEN);
	/* Log the failure, unless it was wrong bytes, which the download has logged already. */
	if (end == DOWNLOAD_UNDELIVERED && d->verify.taken_back == 0)
		on_note(r, d->failure);
	return false;
}

static void *run(void *arg)
{
	struct relay *r = arg;

	thread_name("relay");
	bool right = await_turn(r) && load(r);
	pthread_mutex_lock(&r->file.lock);
	r->file.is_right = right;
	pthread_mutex_unlock(&r->file.lock);
	if (right) {
		answer(r);
	} else if (!r->answered) {
		r->job.answer(r->job.arg, NULL);
		r->file.is_closed = true;
	}
	if (r->is_first)
		stay_first(r);
	let_go(r, &r->file.is_ended);
	return NULL;
}

void relay_start(struct relays *all, const struct relay_job *job)
{
	struct relay *r = calloc(1, sizeof(*r));
	pthread_t thread;

	if (!r) {
		job->answer(job->arg, NULL);
		return;
	}
	r->all = all;
	r->job = *job;
	r->is_head = strcmp(http_method(job->request), "HEAD") == 0;
	partial_init(&r->file, -1, 0);
	pthread_mutex_lock(&all->lock);
	all->count++;
	r->conf = all->conf;
	pthread_mutex_unlock(&all->lock);
	if (thread_start(&thread, run, r) == 0) {
		pthread_detach(thread);
		return;
	}
	job->answer(job->arg, NULL);
	relay_free(r);
}

/* ---- The set of all relays ---- */

struct relays *relays_new(const struct relays_conf *conf)
{
	struct relays *all = malloc(sizeof(*all));

	if (!all)
		return NULL;
	*all = (struct relays){.conf = *conf};
	pthread_mutex_init(&all->lock, NULL);
	thread_cond_init(&all->changed);
	return all;
}

void relays_update(struct relays *all, const struct relays_conf *conf)
{
	pthread_mutex_lock(&all->lock);
	all->conf = *conf;
	pthread_mutex_unlock(&all->lock);
}

void relays_free(struct relays *all)
{
	if (!all)
		return;
	pthread_mutex_lock(&all->lock);
	all->stopping = true;
	while (all->count > 0)
		pthread_cond_wait(&all->changed, &all->lock);
	pthread_mutex_unlock(&all->lock);
	pthread_cond_destroy(&all->changed);
	pthread_mutex_destroy(&all->lock);
	free(all);
}
