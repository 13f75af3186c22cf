/* SPDX-License-Identifier: BSD-2-Clause */
/* The lookup thread's searches. Each looks one hash up in the directory, and then checks the
 * providers with HEAD requests. A response with the right ETag is a proof that the provider has the
 * file. */
#include <stdlib.h>
#include <string.h>

#include "share/peers/lookup_impl.h"
#include "sys/clock.h"

#define CHECKS 16 /* providers that a search checks in parallel at first */
/* With this many checks running in all searches together, no search exceeds CHECKS. */
#define CHECKS_ALL 256
/* Until a provider proves that it has the file, parallelism doubles every patience_ms / WIDEN. */
#define WIDEN 8
#define GRACE 10 /* after the first proof, wait patience_ms / GRACE for more */
/* Only a provider itself can tell its label. So many are asked for one in this machine's zone. */
#define ZONE_CHECKS 128
#define KEPT        2 /* connections kept open per provider: they count against its limit */

/* The search for one hash. After its queries are answered it goes on until all checks have ended,
 * to learn which providers fail and which are only slow. */
struct search {
	struct link link;
	struct lookup *lookup;
	uint8_t sha256[32];
	struct link questions;
	/* `shared`: the result is cached, for lookup_ask(). `patient`: see struct lookup_wish. */
	bool shared, patient;
	uint32_t proof_ms;
	struct addr known;           /* see struct lookup_wish */
	struct dht_request *request; /* the running lookup; NULL once it is answered */
	bool is_sample;              /* the directory may have providers that it did not name */
	int error;                   /* with which it has failed, or 0 */
	struct addr *candidates;     /* the providers that may be checked */
	size_t candidate_count, next;
	size_t near_count;     /* so many of them, the first, are in a /24 or /64 of this machine */
	char zone[ZONE_MAX];   /* this machine's label */
	size_t running, width; /* running checks, and their current limit */
	size_t surplus;        /* providers found beyond LOOKUP_PROVIDERS */
	uint64_t begun_ms;     /* when the lookup started */
	uint64_t widen_ms;     /* when `width` doubles next */
	uint64_t due_ms;       /* after the lookup: the deadline for answering the queries */
	struct lookup_answer answer;
};

/* A HEAD request to one provider. */
struct check {
	struct link link;
	struct search *search;
	struct peer_request request;
	uint64_t begun_ms, due_ms;
	uint64_t era; /* the lookup's, at begun_ms */
	bool is_near; /* by its address */
	bool overdue; /* due_ms has passed, and the provider counts as silent */
};

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static void note_trouble(struct search *s, const struct peer_error *e)
{
	if (e->kind == PEER_ERR_SILENT && e->code != PEER_SILENT_AGAIN)
		s->answer.has_late = true;
	if (e->kind > s->answer.failure.kind)
		s->answer.failure = *e;
}

/* ---- Checks ---- */

static size_t count_checks(const struct lookup *lookup, const struct addr *provider)
{
	size_t count = 0;

	for (struct link *l = lookup->checks.next; l != &lookup->checks; l = l->next)
		count += addr_equal(&container_of(l, struct check, link)->request.ask.to, provider);
	return count;
}

/* Sets a check's deadline. A provider that was recently late gets twice the time that it took then,
 * and the search waits for it. */
static void set_due(struct check *c)
{
	struct search *s = c->search;
	struct lookup *lookup = s->lookup;

	pthread_mutex_lock(&lookup->lock);
	uint64_t late_ms = peer_table_lateness(&lookup->known, &c->request.ask.to, c->begun_ms);
	c->era = lookup->era;
	pthread_mutex_unlock(&lookup->lock);
	c->due_ms = c->begun_ms + lookup->patience_ms;
	if (2 * late_ms <= lookup->patience_ms)
		return;
	c->due_ms = c->begun_ms + sooner(2 * late_ms, s->proof_ms);
	if (s->answer.count == 0 && s->due_ms < c->due_ms)
		s->due_ms = c->due_ms;
}

static bool start_check(struct search *s, const struct addr *provider, bool is_near)
{
	struct lookup *lookup = s->lookup;
	struct check *c = calloc(1, sizeof(*c));

	if (!c)
		return false;
	peer_request_start(&c->request, &lookup->pool,
		&(struct peer_ask){.to = *provider,
			.sha256 = s->sha256,
			.header = s->answer.is_for_guest ? HEAD_GUEST ": yes" : NULL,
			.is_head = true,
			.closes = count_checks(lookup, provider) >= KEPT,
			.timeout_ms = s->proof_ms});
	if (!peer_request_is_running(&c->request)) {
		peer_request_fini(&c->request);
		free(c);
		return false;
	}
	c->search = s;
	c->is_near = is_near;
	c->begun_ms = clock_ms();
	set_due(c);
	link_append(&lookup->checks, &c->link);
	s->running++;
	return true;
}

static void free_check(struct check *c)
{
	peer_request_fini(&c->request);
	link_remove(&c->link);
	c->search->running--;
	free(c);
}

/* Caches the answer. An empty answer due to an overloaded provider is not cached, because it would
 * be stale at once. */
static void remember(struct search *s)
{
	struct lookup *lookup = s->lookup;

	s->answer.unheard = (uint32_t)(s->candidate_count - s->next + s->running + s->surplus +
				       s->is_sample);
	if (!s->shared || (s->answer.count == 0 && s->answer.failure.kind == PEER_ERR_FULL))
		return;
	pthread_mutex_lock(&lookup->lock);
	peer_table_keep(&lookup->known, s->sha256, clock_ms(), &s->answer);
	pthread_mutex_unlock(&lookup->lock);
}

static void note_proof(const struct check *c)
{
	struct search *s = c->search;
	struct lookup_answer *a = &s->answer;
	bool is_near = strcmp(c->request.head.zone, s->zone) == 0 && (s->zone[0] || c->is_near);
	size_t at = a->count;

	a->is_private = c->request.head.is_private && (a->count == 0 || a->is_private);
	if (a->count == 0)
		s->due_ms = clock_ms() + s->lookup->patience_ms / GRACE;
	if (a->count < LOOKUP_PROVIDERS) {
		a->count++;
	} else {
		s->surplus++;
		if (!is_near || a->is_near[--at])
			return;
	}
	for (; at > 0 && is_near && !a->is_near[at - 1]; at--) {
		a->providers[at] = a->providers[at - 1];
		a->sizes[at] = a->sizes[at - 1];
		a->has_table[at] = a->has_table[at - 1];
		a->has_coding[at] = a->has_coding[at - 1];
		a->is_near[at] = false;
	}
	a->providers[at] = c->request.ask.to;
	a->sizes[at] = peer_request_length(&c->request);
	a->has_table[at] = c->request.head.has_table;
	a->has_coding[at] = c->request.head.has_coding;
	a->is_near[at] = is_near;
	if (link_alone(&s->questions))
		remember(s);
}

static void note_failure(const struct check *c, struct peer_error why)
{
	struct search *s = c->search;
	struct lookup *lookup = s->lookup;
	bool is_there = why.kind != PEER_ERR_SILENT && why.kind != PEER_ERR_UNREACHABLE;

	if (why.kind == PEER_ERR_SILENT && s->proof_ms > LOOKUP_PROOF_MS)
		why.code = PEER_SILENT_AGAIN;
	note_trouble(s, &why);
	/* The next query may be for a user who gets private files. */
	if (why.kind == PEER_ERR_FULL || why.kind == PEER_ERR_PRIVATE)
		return;
	pthread_mutex_lock(&lookup->lock);
	if (c->era == lookup->era)
		peer_table_failed(&lookup->known, &why, is_there ? s->sha256 : NULL, 0, clock_ms());
	pthread_mutex_unlock(&lookup->lock);
}

static void end_check(struct check *c)
{
	struct lookup *lookup = c->search->lookup;
	long status = peer_request_status(&c->request);
	uint64_t now = clock_ms();

	if (status != 0 && (c->overdue || now - c->begun_ms > lookup->patience_ms)) {
		pthread_mutex_lock(&lookup->lock);
		peer_table_late(
			&lookup->known, &c->request.ask.to, (uint32_t)(now - c->begun_ms), now);
		pthread_mutex_unlock(&lookup->lock);
	}
	if (c->request.result == CURLE_OK && status == 200 && c->request.head.proves)
		note_proof(c);
	else
		note_failure(c, peer_request_error(&c->request));
	free_check(c);
}

/* Marks providers that missed their deadline as silent, so that other searches skip them until they
 * respond after all. Returns the next deadline. */
static uint64_t mark_overdue(struct lookup *lookup, uint64_t now)
{
	uint64_t next = CLOCK_NEVER;

	for (struct link *l = lookup->checks.next; l != &lookup->checks; l = l->next) {
		struct check *c = container_of(l, struct check, link);
		if (!c->overdue && c->due_ms > now) {
			next = sooner(next, c->due_ms);
		} else if (!c->overdue) {
			c->overdue = true;
			note_failure(c, (struct peer_error){c->request.ask.to, PEER_ERR_SILENT, 0});
		}
	}
	return next;
}

/* ---- Searches ---- */

/* Answers all queries that wait for this search. */
static void tell(struct search *s, int error)
{
	if (error == 0)
		remember(s);
	else
		s->answer = (struct lookup_answer){};
	while (!link_alone(&s->questions)) {
		struct question *q = container_of(s->questions.next, struct question, call.link);
		link_remove(&q->call.link);
		q->done(q->arg, error, &s->answer);
		free(q);
	}
}

static void free_search(struct search *s)
{
	struct lookup *lookup = s->lookup;

	for (struct link *l = lookup->checks.next, *next; s->running > 0; l = next) {
		next = l->next;
		if (container_of(l, struct check, link)->search == s)
			free_check(container_of(l, struct check, link));
	}
	dht_cancel(lookup->dht, s->request);
	link_remove(&s->link);
	lookup->search_count--;
	free(s->candidates);
	free(s);
}

/* Records a lookup's result. A failure marks the directory as unreachable only if no other lookup
 * was answered meanwhile. */
static void note_directory(const struct search *s, int error)
{
	struct lookup *lookup = s->lookup;

	if (error == 0)
		lookup->heard_ms = clock_ms();
	else if (lookup->heard_ms < s->begun_ms)
		lookup->unanswered = error;
}

static bool is_excepted(const struct search *s, const struct addr *provider)
{
	if (s->shared)
		return false;
	if (addr_equal(provider, &s->known))
		return true;
	const struct lookup_wish *wish =
		container_of(s->questions.next, struct question, call.link)->wish;
	return addrs_contain(wish->except, wish->except_count, provider);
}

/* Selects the candidates: the providers in allowed networks that have not failed recently. */
static int choose(struct search *s, const struct dht_answer *a)
{
	struct lookup *lookup = s->lookup;
	uint64_t now = clock_ms();
	struct peer_error before;

	s->answer.named = (uint32_t)a->provider_count;
	s->answer.outside = 0;
	s->candidate_count = s->next = 0;
	free(s->candidates);
	s->candidates = calloc(a->provider_count + 1, sizeof(*s->candidates));
	if (!s->candidates)
		return DHT_ERR_MEMORY;
	pthread_mutex_lock(&lookup->lock);
	if (lookup->by_default && a->provider_count > 0) {
		lookup->neighbours.count = 0;
		neighbours_default(&lookup->neighbours);
	}
	for (size_t i = 0; i < a->provider_count; i++) {
		const struct addr one = lookup_address(&a->providers[i]);
		if (!neighbours_allow(&lookup->neighbours, &one.ip))
			s->answer.outside++;
		else if (peer_table_fails(&lookup->known, &one, s->sha256, now, &before))
			note_trouble(s, &before);
		else if (one.port != 0 && !is_excepted(s, &one))
			s->candidates[s->candidate_count++] = one;
	}
	pthread_mutex_unlock(&lookup->lock);
	s->near_count = neighbours_near_first(s->candidates, s->candidate_count);
	s->width = CHECKS;
	s->widen_ms = now + lookup->patience_ms / WIDEN + 1;
	if (s->answer.count > 0)
		s->due_ms = now + lookup->patience_ms / GRACE;
	else
		s->due_ms = s->patient ? CLOCK_NEVER : now + lookup->patience_ms;
	return 0;
}

static void on_named(
	void *arg, const struct dht_hash *, int error, uint8_t, const struct dht_answer *answer)
{
	struct search *s = arg;

	s->request = NULL;
	s->is_sample = s->is_sample && !error && answer->provider_count == LOOKUP_SAMPLE;
	note_directory(s, error);
	s->error = error ? error : choose(s, answer);
	if (s->error != 0 && s->answer.count == 0)
		s->due_ms = CLOCK_NEVER;
}

/* Looks the hash up: only a sample of its providers, or all. False if out of memory. */
static bool ask_directory(struct search *s, bool is_sample)
{
	struct dht_hash hash = {.len = 32};

	memcpy(hash.bytes, s->sha256, sizeof(s->sha256));
	s->is_sample = is_sample;
	s->begun_ms = clock_ms();
	s->request = dht_start_sample(
		s->lookup->dht, &hash, is_sample ? LOOKUP_SAMPLE : 0, on_named, s);
	return s->request != NULL;
}

static struct search *find_search(const struct lookup *lookup, const struct question *q)
{
	for (struct link *l = lookup->searches.next; l != &lookup->searches; l = l->next) {
		struct search *s = container_of(l, struct search, link);
		/* A search that has already answered its queries is stale, and is not joined. */
		if (s->shared && !link_alone(&s->questions) &&
			s->answer.is_for_guest == q->is_for_guest &&
			memcmp(s->sha256, q->sha256, sizeof(s->sha256)) == 0)
			return s;
	}
	return NULL;
}

static void check_known(struct search *s, const struct lookup_wish *wish)
{
	if (wish->known.port == 0 || is_excepted(s, &wish->known))
		return;
	s->known = wish->known;
	if (wish->assumed) {
		s->answer = *wish->assumed;
		s->due_ms = clock_ms() + s->lookup->patience_ms / GRACE;
	} else {
		(void)start_check(s, &s->known, neighbours_near_first(&s->known, 1) == 1);
	}
}

static struct search *new_search(struct lookup *lookup, const struct question *q)
{
	struct search *s = calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	s->lookup = lookup;
	s->shared = !q->wish;
	s->answer.is_for_guest = q->is_for_guest;
	s->patient = q->wish && q->wish->patient;
	s->proof_ms = (uint32_t)later(
		later(LOOKUP_PROOF_MS, lookup->patience_ms), q->wish ? q->wish->proof_ms : 0);
	pthread_mutex_lock(&lookup->lock);
	memcpy(s->zone, lookup->zone, sizeof(s->zone));
	pthread_mutex_unlock(&lookup->lock);
	memcpy(s->sha256, q->sha256, sizeof(s->sha256));
	if (!ask_directory(s, true)) {
		free(s);
		return NULL;
	}
	link_init(&s->questions);
	link_append(&lookup->searches, &s->link);
	lookup->search_count++;
	return s;
}

bool searches_add(struct lookup *lookup, struct question *q)
{
	struct search *s = q->wish ? NULL : find_search(lookup, q);

	if (!s)
		s = new_search(lookup, q);
	if (!s)
		return false;
	link_append(&s->questions, &q->call.link);
	if (q->wish)
		check_known(s, q->wish);
	return true;
}

bool searches_make_room(struct lookup *lookup)
{
	if (lookup->search_count < LOOKUP_SEARCHES)
		return true;
	for (struct link *l = lookup->searches.next; l != &lookup->searches; l = l->next) {
		struct search *s = container_of(l, struct search, link);
		if (link_alone(&s->questions)) {
			free_search(s);
			return true;
		}
	}
	return false;
}

/* Starts more HEAD requests, unless enough providers are confirmed. Returns when to try again. */
static uint64_t start_checks(struct search *s, uint64_t now)
{
	const struct lookup *lookup = s->lookup;

	bool seeks_zone = s->zone[0] && !s->answer.is_near[0] && s->next < ZONE_CHECKS;
	if ((s->answer.count == LOOKUP_PROVIDERS && !seeks_zone) ||
		(s->answer.count > 0 && now >= s->due_ms))
		return CLOCK_NEVER;
	if (s->answer.count == 0 && now >= s->widen_ms) {
		s->width = sooner(2 * s->width, CHECKS_ALL);
		s->widen_ms = s->width < CHECKS_ALL ? now + lookup->patience_ms / WIDEN + 1
		                                    : CLOCK_NEVER;
	}
	while (s->next < s->candidate_count && s->running < s->width &&
		(s->running < CHECKS || lookup->pool.count < CHECKS_ALL)) {
		size_t i = s->next++;
		if (!start_check(s, &s->candidates[i], i < s->near_count))
			break;
	}
	return s->answer.count == 0 && s->next < s->candidate_count ? s->widen_ms : CLOCK_NEVER;
}

/* Returns the deadline of the search's lookup. If that has passed, or another lookup has just
 * failed, it fails the search instead. */
static uint64_t await_directory(struct search *s, uint64_t now)
{
	struct lookup *lookup = s->lookup;
	int error = lookup->unanswered ? lookup->unanswered : DHT_ERR_TIMEOUT;

	/* A known provider has proved that it has the file. The directory may name more. */
	if (s->answer.count > 0 && now >= s->due_ms) {
		dht_cancel(lookup->dht, s->request);
		s->request = NULL;
	}
	if (s->answer.count > 0)
		return s->due_ms;
	if (lookup->directory_ms == 0)
		return CLOCK_NEVER;
	if (!lookup->unanswered && now < s->begun_ms + lookup->directory_ms)
		return s->begun_ms + lookup->directory_ms;
	note_directory(s, error);
	tell(s, error);
	free_search(s);
	return now;
}

/* Advances one search, and may free it. Returns when to call again: `now` if a slot for another
 * search may have become free. */
static uint64_t advance(struct search *s, uint64_t now)
{
	if (s->request)
		return await_directory(s, now);
	uint64_t next = start_checks(s, now);
	bool is_awaited = s->shared || !link_alone(&s->questions);
	if (s->is_sample && s->running == 0 && s->answer.count == 0 && is_awaited) {
		if (ask_directory(s, false))
			return now;
		s->error = DHT_ERR_MEMORY;
	}
	if (s->running == 0) {
		tell(s, s->answer.count > 0 ? 0 : s->error);
		free_search(s);
		return now;
	}
	if (link_alone(&s->questions))
		return next;
	if (now < s->due_ms)
		return sooner(next, s->due_ms);
	/* The search has timed out, even if none of its HEAD requests has. Report the last provider
	 * asked as silent. */
	const struct addr *last = s->next > 0 ? &s->candidates[s->next - 1] : &s->known;
	note_trouble(s, &(struct peer_error){*last, PEER_ERR_SILENT, 0});
	tell(s, 0);
	return now;
}

uint64_t searches_process(struct lookup *lookup)
{
	uint64_t due_ms = CLOCK_NEVER;

	peer_pool_run(&lookup->pool, 0);
	for (struct link *l = lookup->checks.next, *next; l != &lookup->checks; l = next) {
		struct check *c = container_of(l, struct check, link);
		next = l->next;
		if (!peer_request_is_running(&c->request))
			end_check(c);
	}
	uint64_t now = clock_ms();
	(void)mark_overdue(lookup, now);
	for (struct link *l = lookup->searches.next, *next; l != &lookup->searches; l = next) {
		next = l->next;
		due_ms = sooner(due_ms, advance(container_of(l, struct search, link), now));
	}
	due_ms = sooner(due_ms, peer_pool_due_ms(&lookup->pool));
	return sooner(due_ms, mark_overdue(lookup, now));
}

void searches_cancel(struct lookup *lookup)
{
	for (struct link *l = lookup->searches.next, *next; l != &lookup->searches; l = next) {
		struct search *s = container_of(l, struct search, link);
		next = l->next;
		tell(s, DHT_ERR_CANCELLED);
		free_search(s);
	}
}
