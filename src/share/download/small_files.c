/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/small_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/sha256.h"
#include "share/download/download_impl.h"
#include "sys/clock.h"

#define CANDIDATES   4 /* most providers to try for one file */
#define WIDTH        8 /* parallel requests to one provider */
#define POLL_MS      500
#define LINE_POLL_MS 15 /* in a line, which measures round trips */

/* A job that has been looked up, with the providers that were not tried yet. */
struct wish {
	struct small_file *job;
	struct addr candidates[CANDIDATES]; /* port 0: none */
	bool is_lacking;                    /* the upstream machine cannot deliver it */
};

struct slot {
	struct wish wish; /* wish.job == NULL: the slot is free */
	struct provider
		*source; /* that is being asked; NULL: it waits until one can take a request */
	struct peer_request request;
	bool has_claim; /* the request is part of a line */
	bool follows;   /* it goes to the upstream machine */
	uint8_t *data;  /* SMALL_FILE_MAX bytes */
	size_t len;
	uint64_t again_ms;
};

struct batch {
	const struct small_files_conf *conf;
	struct download *download;
	struct lookup *lookup;
	struct peer_pool pool;
	struct sources sources;
	struct small_file *jobs; /* not looked up yet */
	size_t job_count;
	struct wish wishes[SMALL_LOOKUP];
	size_t wish_count, next_wish;
	struct slot slots[SMALL_SLOTS];
	struct member_action action;              /* MEMBER_LOAD outside a line */
	unsigned turn;                            /* the member's, for the requests with a claim */
	uint64_t begun_ms, bytes, files, largest; /* of the files so far */
	uint64_t had;                             /* of the release, before the first */
	uint64_t rtt_us; /* the shortest time that a connection took; 0: none yet */
	bool has_lost_directory;
	bool is_ended;
	int error;
};

/* ---- Looking up ---- */

static bool is_head(const struct batch *b, const struct addr *provider)
{
	return b->download->release && addr_equal(provider, &b->download->line.head);
}

static bool is_preferred(const struct batch *b, const struct addr *provider)
{
	const struct sources *s = &b->sources;

	if (b->download->release)
		return is_head(b, provider);
	for (const struct provider *one = s->all; one < s->all + s->round.count; one++)
		if (one->has_delivered && addr_equal(&one->at, provider))
			return true;
	return false;
}

/* Picks the providers to try for a file. The directory returns them in random order, so the first
 * ones are taken. For the last pick, the line's head is preferred, or else a provider that has
 * already delivered a file. */
static void add_wish(struct batch *b, struct small_file *job, const struct dht_answer *a)
{
	struct lookup *lookup = b->lookup;
	struct wish w = {.job = job};
	size_t count = 0;

	/* In a line, download.h waits for a head whose dht share is being restarted. */
	if (a->error == 0 && a->provider_count == 0 && !b->download->release)
		job->result = SMALL_NOBODY;
	for (size_t i = 0; i < a->provider_count; i++) {
		struct addr one = {.port = a->providers[i].port};
		memcpy(one.ip.b, a->providers[i].ip, sizeof(one.ip.b));
		if (one.port == 0 || !lookup_allows(lookup, &one.ip) ||
			lookup_is_barred(lookup, &one, job->sha256))
			continue;
		bool is_good = is_preferred(b, &one);
		if (count < CANDIDATES)
			w.candidates[count++] = one;
		else if (is_good)
			w.candidates[CANDIDATES - 1] = one;
		if (count == CANDIDATES && is_good)
			break;
	}
	if (count > 0)
		b->wishes[b->wish_count++] = w;
}

static void look_up(struct batch *b)
{
	size_t count = b->job_count < SMALL_LOOKUP ? b->job_count : SMALL_LOOKUP;
	struct dht_hash hashes[SMALL_LOOKUP];
	struct dht_answer *answers = NULL;

	for (size_t i = 0; i < count; i++) {
		hashes[i].len = 32;
		memcpy(hashes[i].bytes, b->jobs[i].sha256, 32);
	}
	int err = b->has_lost_directory ? 0 : dht_get(b->conf->dht, hashes, count, &answers);
	b->has_lost_directory = b->has_lost_directory || (err != 0 && err != DHT_ERR_PARTIAL);
	b->wish_count = b->next_wish = 0;
	if (b->has_lost_directory && !b->download->release) {
		b->error = err != 0 ? err : DHT_ERR_TIMEOUT;
		b->job_count = count = 0;
	}
	for (size_t i = 0; i < count; i++)
		if (b->has_lost_directory)
			b->wishes[b->wish_count++] = (struct wish){
				.job = &b->jobs[i], .candidates = {b->download->line.head}};
		else
			add_wish(b, &b->jobs[i], &answers[i]);
	b->jobs += count;
	b->job_count -= count;
	dht_answers_free(answers, count);
}

/* ---- Asking for one file ---- */

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct slot *s = arg;

	if (len > s->request.ask.size_max - s->len)
		return PEER_STOP;
	memcpy(s->data + s->len, data, len);
	s->len += len;
	return PEER_TAKEN;
}

static void start_request(struct batch *b, struct slot *s, struct provider *source, bool has_claim)
{
	const struct small_file *job = s->wish.job;
	char header[LINE_HEADER_MAX];

	if (!s->data && !(s->data = malloc(SMALL_FILE_MAX))) {
		b->error = DHT_ERR_MEMORY;
		b->is_ended = true;
		return;
	}
	if (has_claim) {
		struct line_claim claim = member_claim(b->download->member);
		claim.step = job->step;
		line_write_header(&claim, header);
	}
	s->source = source;
	s->has_claim = has_claim;
	s->follows = has_claim && b->action.verb == MEMBER_FOLLOW;
	s->len = 0;
	sources_begin(&b->sources, source);
	peer_request_start(&s->request, &b->pool,
		&(struct peer_ask){.to = source->at,
			.sha256 = job->sha256,
			.header = has_claim ? header : NULL,
			.size_max = job->size > 0 && job->size < SMALL_FILE_MAX
	                                    ? job->size
	                                    : SMALL_FILE_MAX - 1,
			.may_lack_length = true,
			.least_rate = s->follows ? 0 : PEER_SLOW_RATE,
			.take = take_bytes,
			.arg = s});
}

static void end_request(
	struct batch *b, struct slot *s, enum source_end end, const struct peer_error *why)
{
	peer_request_fini(&s->request);
	sources_end(&b->sources, s->source, end, why);
	s->source = NULL;
}

/* Returns the machine's entry, with what is known of it now. */
static struct provider *describe(struct batch *b, const struct addr *machine)
{
	struct provider *source = sources_get(&b->sources, machine);

	source->has_lied = lookup_lies(b->lookup, machine);
	source->is_near = is_head(b, machine) && b->download->release->is_head_near;
	source->awaited = 0;
	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (s->source != source || !s->has_claim)
			continue;
		uint64_t size = s->wish.job->size != UINT64_MAX ? s->wish.job->size
		                                                : b->bytes / (b->files + 1);
		source->awaited += size > s->len ? size - s->len : 0;
	}
	return source;
}

/* Requests the slot's file from its best candidate, as soon as that can take a request. Frees the
 * slot if no candidate is left. */
static void ask_provider(struct batch *b, struct slot *s)
{
	struct provider *best = NULL;

	for (struct addr *p = s->wish.candidates; p < s->wish.candidates + CANDIDATES; p++) {
		if (p->port == 0 || lookup_is_barred(b->lookup, p, s->wish.job->sha256))
			continue;
		struct provider *one = describe(b, p);
		if (!best || sources_is_better(&b->sources, one, best))
			best = one;
	}
	if (!best)
		s->wish.job = NULL;
	else if (sources_has_room(&b->sources, best))
		start_request(b, s, best, is_head(b, &best->at) && b->action.verb == MEMBER_LOAD);
}

static void ask_next(struct batch *b, struct slot *s)
{
	if (b->action.verb == MEMBER_PAUSE || clock_ms() < s->again_ms)
		return;
	if (b->action.verb == MEMBER_LOAD || s->wish.is_lacking) {
		ask_provider(b, s);
		return;
	}
	struct provider *upstream = describe(b, &b->action.to);
	if (sources_has_room(&b->sources, upstream))
		start_request(b, s, upstream, true);
}

/* ---- A request has ended ---- */

static bool is_right(const struct slot *s)
{
	struct sha256_ctx state;
	uint8_t found[32];

	sha256_init(&state);
	sha256_update(&state, s->len, s->data);
	sha256_result(&state, found);
	return memcmp(found, s->wish.job->sha256, sizeof(found)) == 0;
}

static void blame(struct batch *b, const struct addr *p)
{
	char at[ADDR_TEXT_MAX], line[ADDR_TEXT_MAX + 20];

	addr_format(p, at);
	snprintf(line, sizeof(line), "%s sent wrong bytes", at);
	if (!lookup_lies(b->lookup, p))
		b->conf->note(b->conf->arg, line);
	lookup_lied(b->lookup, p);
}

static void take_file(struct batch *b, struct slot *s)
{
	uint64_t connect_us = peer_request_connect_us(&s->request);
	struct small_file *job = s->wish.job;

	job->result = SMALL_DONE;
	b->bytes += s->len;
	b->files++;
	if (connect_us > 0 && (b->rtt_us == 0 || connect_us < b->rtt_us))
		b->rtt_us = connect_us;
	if (s->has_claim)
		member_served(b->download->member);
	if (!b->is_ended && !b->conf->take(b->conf->arg, job, s->data, s->len, &s->source->at))
		b->is_ended = true;
}

static void drop_provider(struct slot *s)
{
	s->wish.is_lacking = s->wish.is_lacking || s->follows;
	for (size_t i = 0; i < CANDIDATES; i++)
		if (addr_equal(&s->wish.candidates[i], &s->source->at))
			s->wish.candidates[i].port = 0;
}

static bool has_other_provider(const struct slot *s)
{
	for (const struct addr *p = s->wish.candidates; p < s->wish.candidates + CANDIDATES; p++)
		if (p->port != 0 && !addr_equal(p, &s->source->at))
			return true;
	return false;
}

/* Lets the member deal with a failed request, after which the file is asked for again. Returns
 * false if it is not the member's business. */
static bool fail_in_line(struct batch *b, struct slot *s, const struct peer_error *why)
{
	int status = why->kind == PEER_ERR_STATUS ? why->code : 0;

	if (s->follows ? status != LINE_HTTP_LACKS : s->has_claim && status == LINE_HTTP_PASSED) {
		member_refused(b->download->member, why, clock_ms());
		return true;
	}
	if (!is_head(b, &s->source->at) || has_other_provider(s) ||
		!from_line_awaits_head(b->download))
		return false;
	s->again_ms = clock_ms() + POLL_MS;
	return true;
}

static bool is_void(const struct batch *b, const struct slot *s)
{
	return s->has_claim && b->turn != member_turn(b->download->member);
}

static void judge(struct batch *b, struct slot *s)
{
	const struct peer_request *r = &s->request;
	const struct peer_error why = peer_request_error(r);
	struct small_file *job = s->wish.job;
	bool has_come = r->is_accepted && r->result == CURLE_OK;
	enum source_end end = r->result == CURLE_OPERATION_TIMEDOUT ? ASKED_TOO_SLOW : ASKED_FAILED;

	b->largest = s->len > b->largest ? s->len : b->largest;
	if (has_come && is_right(s)) {
		take_file(b, s);
		end = ASKED_DELIVERED;
	} else if (has_come) {
		blame(b, &why.provider);
	} else if (r->flaw == peer_request_too_large && job->size >= SMALL_FILE_MAX) {
		job->result = SMALL_LARGE;
	} else if (is_void(b, s) || fail_in_line(b, s, &why)) {
		end_request(b, s, ASKED_LEFT, NULL);
		return;
	} else if (why.kind == PEER_ERR_SILENT ||
		   (why.kind == PEER_ERR_UNREACHABLE && !is_head(b, &why.provider))) {
		lookup_bar(b->lookup, &why, NULL, 0);
	}
	drop_provider(s);
	if (job->result != SMALL_LEFT)
		s->wish.job = NULL;
	end_request(b, s, end, &why);
}

/* ---- All files ---- */

static bool take_wish(struct batch *b, struct slot *s)
{
	while (b->next_wish == b->wish_count && b->job_count > 0)
		look_up(b);
	if (b->next_wish == b->wish_count)
		return false;
	s->wish = b->wishes[b->next_wish++];
	if (s->wish.job->size != UINT64_MAX && s->wish.job->size > b->largest)
		b->largest = s->wish.job->size;
	return true;
}

static void count_progress(const struct batch *b, struct release_line *line)
{
	uint64_t step = b->next_wish < b->wish_count ? b->wishes[b->next_wish].job->step
	                : b->job_count > 0           ? b->jobs[0].step
	                                             : UINT64_MAX;

	line->had = b->had + b->bytes;
	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		line->had += s->source ? s->len : 0;
		step = s->wish.job && s->wish.job->step < step ? s->wish.job->step : step;
	}
	line->step = step == UINT64_MAX ? line->step : step;
}

/* Tells the member how far this machine is, and finds out which machine to ask. */
static void follow_line(struct batch *b)
{
	struct download *d = b->download;

	count_progress(b, d->release);
	b->sources.window = sources_window(b->bytes, clock_ms() - b->begun_ms, b->rtt_us);
	d->file.slack = 2 * (b->sources.window + b->largest);
	do {
		if (!from_line_join(d))
			release_end(d, false);
		b->action = member_next(d->member, clock_ms());
	} while (b->action.verb == MEMBER_JOIN);
	if (b->action.verb == MEMBER_FOLLOW)
		member_asks(d->member, &b->action.to);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->source && is_void(b, s))
			end_request(b, s, ASKED_LEFT, NULL);
	b->turn = member_turn(d->member);
}

/* Returns the slot that has waited longest, of those that were not tried yet. */
static struct slot *next_waiting(struct batch *b, const bool was_tried[static SMALL_SLOTS])
{
	struct slot *next = NULL;

	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->wish.job && !s->source && !was_tried[s - b->slots] &&
			(!next || s->wish.job < next->wish.job))
			next = s;
	return next;
}

/* Starts a request in each idle slot, in the order of the files. Returns false when all work is
 * done. */
static bool fill_slots(struct batch *b)
{
	bool was_tried[SMALL_SLOTS] = {0}, is_busy = false;

	if (b->download->release)
		follow_line(b);
	for (struct slot *s; !b->is_ended && (s = next_waiting(b, was_tried));) {
		was_tried[s - b->slots] = true;
		ask_next(b, s);
	}
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS && !b->is_ended; s++) {
		while (!s->wish.job && take_wish(b, s))
			ask_next(b, s);
		is_busy = is_busy || s->wish.job;
	}
	return is_busy && !b->is_ended;
}

int small_files_fetch(const struct small_files_conf *conf, struct small_file *jobs, size_t count)
{
	struct download *d = conf->download;
	struct batch *b = calloc(1, sizeof(*b));

	if (!b)
		return DHT_ERR_MEMORY;
	b->conf = conf;
	b->download = d;
	b->lookup = d->lookup;
	b->pool = (struct peer_pool){.connections = 4L * SMALL_SLOTS, .limit = &d->limit};
	b->begun_ms = clock_ms();
	b->had = d->release ? d->release->had : 0;
	b->jobs = jobs;
	b->job_count = count;
	sources_init(&b->sources, d->limits);
	b->sources.width = WIDTH;
	b->error = peer_pool_open(&b->pool) ? 0 : DHT_ERR_MEMORY;
	b->is_ended = b->error != 0;
	while (fill_slots(b)) {
		peer_pool_run(&b->pool, d->release ? LINE_POLL_MS : POLL_MS);
		for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
			if (s->source && !peer_request_is_running(&s->request))
				judge(b, s);
	}
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		peer_request_fini(&s->request);
		free(s->data);
	}
	/* download.h gets the files that are left, and gives each provider another chance. */
	lookup_forget(b->lookup);
	if (d->release)
		d->release->had = b->had + b->bytes;
	int error = b->error;
	peer_pool_fini(&b->pool);
	free(b);
	return error;
}
