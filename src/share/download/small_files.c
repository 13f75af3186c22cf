/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/small_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "share/download/download_impl.h"
#include "share/download/inbox.h"
#include "share/download/sha256_lanes.h"
#include "sys/clock.h"

#define CANDIDATES   4   /* most providers to try for one file */
#define WIDTH        8   /* parallel requests to a provider that sends one file in each */
#define GROWTH       8   /* a request asks for so many times the files that the last one brought */
#define LAST_RATE    200 /* the least_rate of a file's last provider: the link may be slow */
#define POLL_MS      500
#define LINE_POLL_MS 15 /* in a line, which measures round trips */
/* A file grows once it has been arriving for so long, and then at this interval. On a fast link
 * hardly any file does, which saves the work. */
#define GROW_MS 10
/* How often, for all files together, and how long to wait for a head that lacks a file. */
#define HEAD_WAITS   20
#define HEAD_WAIT_MS 50
/* Outside a line a request is for no more than this, so that a slow provider holds up little. */
#define REQUEST_BYTES ((uint64_t)4 << 20)

/* A job that has been begun. It is waiting, or in a slot. */
struct wish {
	struct link link;
	struct small_file *job;
	bool is_looked_up;                  /* until then, only the line's head is a provider */
	struct addr candidates[CANDIDATES]; /* those that were not tried yet; port 0: none */
	bool is_lacking;                    /* the upstream machine cannot deliver it */
	uint64_t again_ms;
};

struct slot {
	struct batch *batch;
	struct provider *source; /* that is being asked; NULL: the slot is free */
	struct peer_request request;
	struct link wishes;    /* that have not been verified yet */
	struct inbox *inbox;   /* their bytes; it has whole files only during receive() */
	struct wish *arriving; /* the first of them that is not whole, or NULL */
	unsigned delivered;    /* files that have come */
	bool has_claim;        /* the request is part of a line */
	bool follows;          /* it goes to the upstream machine */
	bool is_wrong, is_too_large;
};

struct batch {
	const struct small_files_conf *conf;
	struct download *download;
	struct lookup *lookup;
	struct peer_pool pool;
	struct sources sources;
	struct small_file *jobs; /* not begun yet */
	size_t job_count;
	struct link waiting; /* wishes, in the order of the jobs */
	struct slot slots[SMALL_SLOTS];
	struct member_action action; /* MEMBER_LOAD outside a line */
	unsigned turn;               /* the member's, for the requests with a claim */
	uint64_t had;                /* bytes of the release, without those in the slots */
	uint64_t largest;            /* of the files so far */
	uint64_t told_ms;
	size_t lanes;               /* from sha256_lanes_count() */
	const struct slot *growing; /* its file grows, or will at grow_ms; NULL: none */
	uint64_t grow_ms;
	unsigned head_waits;
	uint64_t resume_ms; /* no request begins before this time */
	bool doubts_head;   /* it has failed to deliver a file, so all files are looked up */
	bool is_ended;
	int error;
	char body[BULK_FILES_MAX * BULK_LINE_MAX];
};

/* ---- Wishes ---- */

/* The wish that follows `link` in a list, or NULL. */
static struct wish *wish_after(const struct link *list, const struct link *link)
{
	return link->next == list ? NULL : container_of(link->next, struct wish, link);
}

static struct wish *first_wish(const struct link *list)
{
	return wish_after(list, list);
}

static void end_wish(struct wish *w)
{
	link_remove(&w->link);
	free(w);
}

static void run_out_of_memory(struct batch *b)
{
	b->error = DHT_ERR_MEMORY;
	b->is_ended = true;
}

static void add_wishes(struct batch *b)
{
	for (size_t i = 0; i < SMALL_LOOKUP && b->job_count > 0; i++, b->job_count--) {
		struct wish *w = malloc(sizeof(*w));
		if (!w) {
			run_out_of_memory(b);
			return;
		}
		*w = (struct wish){.job = b->jobs++};
		link_append(&b->waiting, &w->link);
	}
}

static void put_back(struct batch *b, struct slot *s)
{
	struct wish *later = first_wish(&b->waiting);

	for (struct wish *w; (w = first_wish(&s->wishes));) {
		while (later && later->job < w->job)
			later = wish_after(&b->waiting, &later->link);
		link_remove(&w->link);
		link_append(later ? &later->link : &b->waiting, &w->link);
	}
}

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
static void pick_candidates(struct batch *b, struct wish *w, const struct dht_answer *a)
{
	size_t count = 0;

	w->is_looked_up = true;
	/* A head whose dht share is being restarted announces nothing. */
	if (a->provider_count == 0 && b->download->release)
		w->candidates[0] = b->download->line.head;
	else if (a->provider_count == 0 && a->error == 0)
		w->job->result = SMALL_NOBODY;
	for (size_t i = 0; i < a->provider_count; i++) {
		const struct addr one = lookup_address(&a->providers[i]);
		if (one.port == 0 || !lookup_allows(b->lookup, &one.ip) ||
			lookup_is_barred(b->lookup, &one, w->job->sha256))
			continue;
		bool is_good = is_preferred(b, &one);
		if (count < CANDIDATES)
			w->candidates[count++] = one;
		else if (is_good)
			w->candidates[CANDIDATES - 1] = one;
		if (count == CANDIDATES && is_good)
			break;
	}
}

/* Looks up this wish, and those that wait behind it. */
static void look_up(struct batch *b, struct wish *w)
{
	static const struct dht_answer lost = {.error = DHT_ERR_TIMEOUT};
	struct wish *wishes[SMALL_LOOKUP];
	struct dht_hash hashes[SMALL_LOOKUP];
	struct dht_answer *answers = NULL;
	size_t count = 0;

	for (; w && count < SMALL_LOOKUP; w = wish_after(&b->waiting, &w->link)) {
		wishes[count] = w;
		hashes[count].len = 32;
		memcpy(hashes[count].bytes, w->job->sha256, 32);
		count += !w->is_looked_up;
	}
	int err = b->error ? b->error : dht_get(b->conf->dht, hashes, count, &answers);
	bool is_lost = !answers || (err != 0 && err != DHT_ERR_PARTIAL);
	/* A line goes on with its head, and asks the directory again when that fails again. */
	b->doubts_head = b->doubts_head && !is_lost;
	if (is_lost && !b->download->release) {
		b->error = err;
		b->job_count = 0;
	}
	for (size_t i = 0; i < count; i++)
		pick_candidates(b, wishes[i], is_lost ? &lost : &answers[i]);
	dht_answers_free(answers, count);
}

/* ---- The file that grows ---- */

/* The size of the file that is arriving, as the response has it; 0: not known. */
static size_t arriving_size(const struct slot *s)
{
	if (!s->source || s->inbox->file.len == 0)
		return 0;
	return (size_t)(s->request.is_accepted ? s->request.total : load_be64(s->inbox->file.size));
}

/* The next machine asks for the files in their order, so the earliest one is picked. */
static const struct slot *pick_growing(const struct batch *b)
{
	const struct slot *best = NULL;

	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (arriving_size(s) >= LINE_BYTES_MIN &&
			(!best || first_wish(&s->wishes)->job < first_wish(&best->wishes)->job))
			best = s;
	return best;
}

static void grow(struct batch *b)
{
	const struct slot *s = b->growing;

	if (!b->download->release || !b->download->line.passes_on || (s && clock_ms() < b->grow_ms))
		return;
	if (s)
		b->conf->grow(b->conf->arg, first_wish(&s->wishes)->job, s->inbox->file.data,
			s->inbox->file.len, arriving_size(s));
	else
		b->growing = pick_growing(b);
	b->grow_ms = clock_ms() + GROW_MS;
}

static void end_growth(struct batch *b, const struct slot *s)
{
	if (b->growing != s)
		return;
	b->conf->end_growth(b->conf->arg);
	b->growing = NULL;
}

/* ---- Receiving ---- */

/* Brings the release's step and bytes up to date. */
static void count_progress(struct batch *b)
{
	struct release_line *line = b->download->release;
	const struct wish *w = first_wish(&b->waiting);
	uint64_t step = w ? w->job->step : b->job_count > 0 ? b->jobs[0].step : UINT64_MAX;

	line->had = b->had;
	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (!(w = first_wish(&s->wishes)))
			continue;
		line->had += s->inbox->file.len;
		step = w->job->step < step ? w->job->step : step;
	}
	line->step = step == UINT64_MAX ? line->step : step;
	b->told_ms = clock_ms();
}

static void await_file(struct slot *s, struct wish *w)
{
	s->arriving = w;
	inbox_await(s->inbox, w ? w->job->size : 0);
}

/* Hands the slot's first file to the caller, if it is right. */
static void take_file(struct batch *b, struct slot *s, const struct inbox_file *file)
{
	struct wish *w = first_wish(&s->wishes);

	s->is_wrong = memcmp(file->sha256, w->job->sha256, sizeof(file->sha256)) != 0;
	if (s->is_wrong)
		return;
	w->job->result = SMALL_DONE;
	s->delivered++;
	b->had += file->len;
	b->largest = file->len > b->largest ? file->len : b->largest;
	if (s->has_claim)
		member_served(b->download->member);
	if (!b->is_ended &&
		!b->conf->take(b->conf->arg, w->job, file->data, file->len, &s->source->at))
		b->is_ended = true;
	end_growth(b, s);
	end_wish(w);
	/* On a slow disk, the files of one read from the socket take long. */
	if (b->download->release && clock_ms() >= b->told_ms + LINE_POLL_MS) {
		count_progress(b);
		from_line_tell(b->download, NULL);
	}
}

static void take_whole_files(struct batch *b, struct slot *s)
{
	inbox_hash(s->inbox, b->lanes);
	for (size_t i = 0; i < s->inbox->count && !s->is_wrong; i++)
		take_file(b, s, &s->inbox->whole[i]);
	inbox_clear(s->inbox);
}

static void end_file(struct slot *s)
{
	struct wish *next = wish_after(&s->wishes, &s->arriving->link);

	if (inbox_end_file(s->inbox))
		take_whole_files(s->batch, s);
	await_file(s, next);
}

static enum peer_take take_one(void *arg, const void *data, size_t len)
{
	struct bulk_reader *file = &((struct slot *)arg)->inbox->file;

	if (len > file->size_max - file->len)
		return PEER_STOP;
	memcpy(file->data + file->len, data, len);
	file->len += len;
	return PEER_TAKEN;
}

static enum peer_take take_many(void *arg, const void *data, size_t len)
{
	struct slot *s = arg;
	const uint8_t *bytes = data;

	if (peer_request_status(&s->request) != 200)
		return PEER_STOP;
	while (len > 0) {
		if (!s->arriving || s->is_wrong)
			return PEER_STOP;
		enum bulk_state state = bulk_read_file(&s->inbox->file, &bytes, &len);
		if (state == BULK_WHOLE)
			end_file(s);
		s->is_too_large = state == BULK_TOO_LARGE;
		if (s->is_too_large)
			return PEER_STOP;
	}
	return PEER_TAKEN;
}

static void receive(struct batch *b)
{
	peer_pool_run(&b->pool, b->download->release ? LINE_POLL_MS : POLL_MS);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->source && s->inbox->count > 0)
			take_whole_files(b, s);
}

/* ---- Asking ---- */

static bool follows_line(const struct batch *b, const struct wish *w)
{
	return b->action.verb == MEMBER_FOLLOW && !w->is_lacking;
}

static bool is_candidate(const struct batch *b, const struct wish *w, const struct addr *provider)
{
	bool is_known = !w->is_looked_up && !b->doubts_head && is_head(b, provider);

	is_known = is_known || addrs_contain(w->candidates, CANDIDATES, provider);
	return is_known && !lookup_is_barred(b->lookup, provider, w->job->sha256);
}

static bool may_have_others(const struct wish *w, const struct addr *provider)
{
	for (const struct addr *p = w->candidates; p < w->candidates + CANDIDATES; p++)
		if (p->port != 0 && !addr_equal(p, provider))
			return true;
	return !w->is_looked_up;
}

/* Moves w into the slot, and those behind it that the same request may ask for. Returns their
 * number, and writes the request's body. */
static size_t gather(struct batch *b, struct slot *s, struct wish *w)
{
	size_t count = 0, len = 0;
	uint64_t bytes = 0;

	for (struct wish *next; w && (count == 0 || count < s->source->files_at_once); w = next) {
		next = wish_after(&b->waiting, &w->link);
		if (follows_line(b, w) != s->follows ||
			(!s->follows && !is_candidate(b, w, &s->source->at)))
			continue;
		if (count++ > 0)
			len += bulk_write_line(w->job->sha256, w->job->step, b->body + len);
		link_remove(&w->link);
		link_append(&s->wishes, &w->link);
		if (w->job->size != UINT64_MAX && w->job->size > b->largest)
			b->largest = w->job->size;
		bytes += w->job->size != UINT64_MAX ? w->job->size : b->largest;
		if (bytes >= REQUEST_BYTES && !s->has_claim)
			break;
	}
	return count;
}

static void start_request(struct batch *b, struct slot *s, struct wish *w, struct provider *source)
{
	char header[LINE_HEADER_MAX];

	if (!s->inbox && !(s->inbox = calloc(1, sizeof(*s->inbox)))) {
		run_out_of_memory(b);
		return;
	}
	s->source = source;
	s->follows = follows_line(b, w);
	s->has_claim = s->follows || (is_head(b, &source->at) && b->action.verb == MEMBER_LOAD);
	s->delivered = 0;
	s->is_wrong = s->is_too_large = false;
	if (s->has_claim) {
		struct line_claim claim = member_claim(b->download->member);
		claim.step = w->job->step;
		line_write_header(&claim, header);
	}
	uint32_t least_rate = may_have_others(w, &source->at) ? PEER_SLOW_RATE : LAST_RATE;
	bool is_bulk = gather(b, s, w) > 1;
	await_file(s, first_wish(&s->wishes));
	sources_begin(&b->sources, source);
	peer_request_start(&s->request, &b->pool,
		&(struct peer_ask){.to = source->at,
			.sha256 = w->job->sha256,
			.route = is_bulk ? "files" : NULL,
			.post = is_bulk ? b->body : NULL,
			.header = s->has_claim ? header : NULL,
			.size_max = s->inbox->file.size_max,
			.may_lack_length = true,
			.least_rate = s->follows ? 0 : least_rate,
			.is_bulky = is_bulk,
			.take = is_bulk ? take_many : take_one,
			.arg = s});
}

/* The head is in this machine's zone if any holder of the list is. The others may be anywhere. */
static struct provider *best_provider(struct batch *b, const struct wish *w)
{
	const struct addr *all = w->is_looked_up ? w->candidates : &b->download->line.head;
	struct provider *best = NULL;

	for (const struct addr *p = all; p < all + (w->is_looked_up ? CANDIDATES : 1); p++) {
		if (p->port == 0 || !is_candidate(b, w, p))
			continue;
		struct provider *one = sources_get(&b->sources, p);
		one->has_lied = lookup_lies(b->lookup, p);
		one->is_near = is_head(b, p);
		if (!best || sources_is_better(&b->sources, one, best))
			best = one;
	}
	return best;
}

/* Does the next thing for a wish. Returns false if it has to wait. */
static bool advance(struct batch *b, struct slot *s, struct wish *w)
{
	if (b->action.verb == MEMBER_PAUSE || clock_ms() < w->again_ms || clock_ms() < b->resume_ms)
		return false;
	struct provider *source = follows_line(b, w) ? sources_get(&b->sources, &b->action.to)
	                                             : best_provider(b, w);
	if (!source && !w->is_looked_up)
		look_up(b, w);
	else if (!source)
		end_wish(w);
	else if (sources_has_room(&b->sources, source))
		start_request(b, s, w, source);
	else
		return false;
	return true;
}

/* ---- A request has ended ---- */

static void end_request(
	struct batch *b, struct slot *s, enum source_end end, const struct peer_error *why)
{
	unsigned more = s->request.head.has_files ? GROWTH * s->delivered : 0;

	if (end != ASKED_LEFT)
		s->source->files_at_once = more < BULK_FILES_MAX ? more : BULK_FILES_MAX;
	end_growth(b, s);
	put_back(b, s);
	peer_request_fini(&s->request);
	sources_end(&b->sources, s->source, end, why);
	s->source = NULL;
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

static void drop_provider(struct batch *b, const struct slot *s, struct wish *w)
{
	w->is_lacking = w->is_lacking || s->follows;
	b->doubts_head = b->doubts_head || is_head(b, &s->source->at);
	for (size_t i = 0; i < CANDIDATES; i++)
		if (addr_equal(&w->candidates[i], &s->source->at))
			w->candidates[i].port = 0;
}

/* A release may be published before the head has hashed all its files. If the first member skipped
 * those, each machine behind it would get them from the head. Returns whether to ask again. */
static bool await_hashing(struct batch *b)
{
	if (clock_ms() >= b->resume_ms && b->head_waits++ < HEAD_WAITS)
		b->resume_ms = clock_ms() + HEAD_WAIT_MS;
	return clock_ms() < b->resume_ms;
}

/* Lets the member deal with a failed request, after which the files are asked for again. Returns
 * false if it is not the member's business. */
static bool fail_in_line(
	struct batch *b, const struct slot *s, struct wish *w, const struct peer_error *why)
{
	int status = why->kind == PEER_ERR_STATUS ? why->code : 0;

	if (s->follows ? status != LINE_HTTP_LACKS : s->has_claim && status == LINE_HTTP_PASSED) {
		member_refused(b->download->member, why, clock_ms());
		return true;
	}
	if (!is_head(b, &s->source->at) || may_have_others(w, &s->source->at))
		return false;
	if (s->has_claim && status == LINE_HTTP_GONE && await_hashing(b))
		return true;
	if (!from_line_awaits_head(b->download))
		return false;
	w->again_ms = clock_ms() + POLL_MS;
	return true;
}

static bool is_void(const struct batch *b, const struct slot *s)
{
	return s->has_claim && b->turn != member_turn(b->download->member);
}

/* A failure counts against the file that was to come next. */
static void judge(struct batch *b, struct slot *s)
{
	const struct peer_request *r = &s->request;
	struct peer_error why = peer_request_error(r);

	if (r->is_accepted && r->result == CURLE_OK) {
		end_file(s);
		take_whole_files(b, s);
	}
	struct wish *w = first_wish(&s->wishes);
	bool is_in_file = s->is_wrong || s->inbox->file.size_len > 0;
	if (!w || (r->result == CURLE_OK && s->delivered > 0 && !is_in_file)) {
		end_request(b, s, ASKED_DELIVERED, NULL);
		return;
	}
	if (s->delivered > 0 || is_in_file)
		why.kind = PEER_ERR_STOPPED;
	bool is_too_large = s->is_too_large || r->flaw == peer_request_too_large;
	if (is_too_large && !s->is_wrong && w->job->size >= SMALL_FILE_MAX) {
		w->job->result = SMALL_LARGE;
		end_wish(w);
		end_request(b, s, ASKED_LEFT, NULL);
		return;
	}
	if (s->is_wrong) {
		blame(b, &why.provider);
	} else if (is_void(b, s) || fail_in_line(b, s, w, &why)) {
		end_request(b, s, ASKED_LEFT, NULL);
		return;
	} else if (why.kind == PEER_ERR_SILENT ||
		   (why.kind == PEER_ERR_UNREACHABLE && !is_head(b, &why.provider))) {
		lookup_bar(b->lookup, &why, NULL, 0);
	}
	drop_provider(b, s, w);
	end_request(
		b, s, r->result == CURLE_OPERATION_TIMEDOUT ? ASKED_TOO_SLOW : ASKED_FAILED, &why);
}

/* ---- All files ---- */

/* Tells the member how far this machine is, and finds out which machine to ask. */
static void follow_line(struct batch *b)
{
	struct download *d = b->download;

	count_progress(b);
	d->file.slack = WIDTH * b->largest;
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

/* Starts requests in the free slots, in the order of the files. Returns false when all work is
 * done. */
static bool fill_slots(struct batch *b)
{
	const struct link *passed = &b->waiting;
	unsigned passed_count = 0;
	bool is_busy = false;

	if (b->download->release)
		follow_line(b);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		while (!s->source && passed_count < SMALL_SLOTS && !b->is_ended) {
			if (!wish_after(&b->waiting, passed))
				add_wishes(b);
			struct wish *w = wish_after(&b->waiting, passed);
			if (!w)
				break;
			if (!advance(b, s, w)) {
				passed = &w->link;
				passed_count++;
			}
		}
		is_busy = is_busy || !link_alone(&s->wishes);
	}
	return (is_busy || passed_count > 0) && !b->is_ended;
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
	b->pool.run_bytes = INBOX_FULL - PEER_BUFFER; /* to have many files to hash at once */
	b->had = d->release ? d->release->had : 0;
	b->lanes = sha256_lanes_count();
	b->jobs = jobs;
	b->job_count = count;
	link_init(&b->waiting);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		s->batch = b;
		link_init(&s->wishes);
	}
	sources_init(&b->sources, d->limits);
	b->sources.width = WIDTH;
	if (!peer_pool_open(&b->pool))
		run_out_of_memory(b);
	while (fill_slots(b)) {
		receive(b);
		for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
			if (s->source && (s->is_wrong || !peer_request_is_running(&s->request)))
				judge(b, s);
		grow(b);
	}
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		end_growth(b, s);
		put_back(b, s);
		peer_request_fini(&s->request);
		free(s->inbox);
	}
	for (struct wish *w = first_wish(&b->waiting), *next; w; w = next) {
		next = wish_after(&b->waiting, &w->link);
		free(w);
	}
	/* download.h gets the files that are left, and gives each provider another chance. */
	lookup_forget(b->lookup);
	if (d->release)
		d->release->had = b->had;
	int error = b->error;
	peer_pool_fini(&b->pool);
	free(b);
	return error;
}
