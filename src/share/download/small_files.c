/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts the requests for small files, and deals with their ends. */
#include <inttypes.h>
#include <stdlib.h>

#include "share/download/small_files_impl.h"
#include "sys/clock.h"

#define WIDTH     8   /* parallel requests to a provider that sends one file in each */
#define GROWTH    8   /* a request asks for so many times the files that the last one brought */
#define LAST_RATE 200 /* the least_rate of a file's last provider: the link may be slow */
/* On a slow link, each further request needs so many bytes per second. */
#define REQUEST_RATE 32000
/* How often, for all files together, and how long to wait for a head that lacks a file. */
#define HEAD_WAITS   20
#define HEAD_WAIT_MS 50
/* It leaves the line after so many lost files in a row. In a line, each costs several requests. */
#define LOST_MAX 32
/* Outside a line a request is for no more than this, so that a slow provider holds up little. */
#define REQUEST_BYTES ((uint64_t)4 << 20)

/* ---- Asking ---- */

static bool follows_line(const struct small_batch *b, const struct wish *w)
{
	return b->action.verb == MEMBER_FOLLOW && !w->is_lacking;
}

static bool is_candidate(
	const struct small_batch *b, const struct wish *w, const struct addr *provider)
{
	bool is_known = !w->is_looked_up && !b->doubts_head && small_is_head(b, provider);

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

/* Moves w into the slot, and those behind it that the same request may ask for, with up to
 * `most` bytes. Returns their number, and writes the request's body. */
static size_t gather(struct small_batch *b, struct small_slot *s, struct wish *w, uint64_t most)
{
	size_t count = 0, len = 0;
	uint64_t bytes = 0;

	b->body[0] = '\0';
	for (struct wish *next; w && (count == 0 || count < s->source->files_at_once); w = next) {
		next = wish_after(&b->waiting, &w->link);
		if (follows_line(b, w) != s->follows ||
			(!s->follows && !is_candidate(b, w, &s->source->at)))
			continue;
		bytes += w->job->size != UINT64_MAX ? w->job->size : b->largest;
		if (count > 0 && (bytes > most || w->start || wish_first(&s->wishes)->start))
			break;
		if (count++ > 0)
			len += bulk_write_line(w->job->sha256, w->job->step, b->body + len);
		link_remove(&w->link);
		link_append(&s->wishes, &w->link);
		if (w->job->size != UINT64_MAX && w->job->size > b->largest)
			b->largest = w->job->size;
		if (bytes >= REQUEST_BYTES && !s->has_claim)
			break;
	}
	return count;
}

static void start_request(
	struct small_batch *b, struct small_slot *s, struct wish *w, struct provider *source)
{
	char header[LINE_HEADER_MAX];

	if (!s->inbox && !(s->inbox = inbox_new())) {
		small_out_of_memory(b);
		return;
	}
	s->source = source;
	s->follows = follows_line(b, w);
	s->has_claim = s->follows ||
	               (small_is_head(b, &source->at) && b->action.verb == MEMBER_LOAD);
	if (s->has_claim) {
		struct line_claim claim = member_claim(b->download->member);
		claim.step = w->job->step;
		line_write_header(&claim, header);
	}
	uint32_t least_rate = may_have_others(w, &source->at) ? PEER_SLOW_RATE : LAST_RATE;
	const struct choice_plan plan = small_plan(s, w);
	/* The plan is for the first file, which may be the only one without an old version. */
	s->reason = plan.reason == CHOICE_NO_OLD ? s->choice->setback : plan.reason;
	/* A coded plan limits the bytes, so the number of files need not grow slowly. */
	if (choice_is_coded(&plan))
		source->files_at_once = BULK_FILES_MAX;
	bool is_bulk = gather(b, s, w, plan.bytes) > 1 || choice_is_coded(&plan);
	if (is_bulk)
		trace(&source->at, "asks for small files, %s (link %" PRIu64 " kB/s)",
			choice_is_coded(&plan) ? "compressed" : "plain", s->choice->link / 1000);
	struct peer_ask ask = {.to = source->at,
		.sha256 = w->job->sha256,
		.route = is_bulk ? "files" : NULL,
		.post = is_bulk ? b->body : NULL,
		.header = s->has_claim ? header : NULL,
		.least_rate = s->follows ? 0 : least_rate,
		.is_bulky = is_bulk};
	small_prepare(s, &ask);
	sources_begin(&b->sources, source);
	if (!choice_is_coded(&plan) || !small_start_coded(s, &ask))
		peer_request_start(&s->request, &b->pool, &ask);
}

/* The head is in this machine's zone if any holder of the list is. The others may be anywhere. */
static struct provider *best_provider(struct small_batch *b, const struct wish *w)
{
	const struct addr *all = w->is_looked_up ? w->candidates : &b->download->line.head;
	struct provider *best = NULL;

	for (const struct addr *p = all; p < all + (w->is_looked_up ? CANDIDATES : 1); p++) {
		if (p->port == 0 || !is_candidate(b, w, p))
			continue;
		struct provider *one = sources_get(&b->sources, p);
		one->has_lied = lookup_lies(b->lookup, p);
		one->is_near = small_is_head(b, p);
		if (!best || sources_is_better(&b->sources, one, best))
			best = one;
	}
	return best;
}

/* On a slow link, parallel requests starve each other until they time out. */
static bool link_has_room(const struct small_batch *b)
{
	const struct pace *link = &b->download->link;

	return !pace_is_known(link, clock_ms()) || b->pool.count <= link->rate / REQUEST_RATE;
}

/* Does the next thing for a wish. Returns false if it has to wait. */
static bool advance(struct small_batch *b, struct small_slot *s, struct wish *w)
{
	if (b->action.verb == MEMBER_PAUSE || clock_ms() < w->again_ms || clock_ms() < b->resume_ms)
		return false;
	struct provider *source = follows_line(b, w) ? sources_get(&b->sources, &b->action.to)
	                                             : best_provider(b, w);
	if (w->is_unannounced && b->lost >= LOST_MAX) {
		w->job->result = SMALL_NOBODY;
		source = NULL;
	}
	b->lost += !source && w->is_unannounced;
	if (!source && !w->is_looked_up)
		wishes_look_up(b, w);
	else if (!source)
		wish_end(b, w);
	else if (sources_has_room(&b->sources, source) && link_has_room(b))
		start_request(b, s, w, source);
	else
		return false;
	return true;
}

/* ---- A request has ended ---- */

/* The start of the file may have been wrong, so this provider is not blamed. */
static bool is_bad_resume(const struct small_slot *s)
{
	return s->request.ask.first > 0 && (s->is_wrong || peer_request_status(&s->request) == 416);
}

static void count_reason(struct small_batch *b, struct small_slot *s)
{
	b->download->small_reasons[s->coded ? coded_miss(s->coded) : s->reason] += s->replacing;
	s->replacing = 0;
}

static void end_request(struct small_batch *b, struct small_slot *s, enum source_end end,
	const struct peer_error *why)
{
	unsigned more = s->request.head.has_files ? GROWTH * s->delivered : 0;

	if (end != ASKED_LEFT)
		s->source->files_at_once = more < BULK_FILES_MAX ? more : BULK_FILES_MAX;
	count_reason(b, s);
	small_end_growth(b, s);
	if (s->arriving && !s->is_wrong && !is_bad_resume(s))
		wish_keep_start(b, s->arriving, s->inbox->file.data, s->inbox->file.len);
	wishes_put_back(b, s);
	peer_request_fini(&s->request);
	coded_free(s->coded);
	s->coded = NULL;
	sources_end(&b->sources, s->source, end, why);
	s->source = NULL;
}

static void blame(struct small_batch *b, const struct addr *p)
{
	char at[ADDR_TEXT_MAX], line[ADDR_TEXT_MAX + 20];

	addr_format(p, at);
	snprintf(line, sizeof(line), "%s sent wrong bytes", at);
	if (!lookup_lies(b->lookup, p))
		b->conf->note(b->conf->arg, line);
	lookup_lied(b->lookup, p);
}

static void drop_provider(struct small_batch *b, const struct small_slot *s, struct wish *w)
{
	w->is_lacking = w->is_lacking || s->follows;
	b->doubts_head = b->doubts_head || small_is_head(b, &s->source->at);
	for (size_t i = 0; i < CANDIDATES; i++)
		if (addr_equal(&w->candidates[i], &s->source->at))
			w->candidates[i].port = 0;
}

/* A release may be published before the head has hashed all its files. If the first member skipped
 * those, each machine behind it would get them from the head. Returns whether to ask again. */
static bool await_hashing(struct small_batch *b)
{
	if (clock_ms() >= b->resume_ms && b->head_waits++ < HEAD_WAITS)
		b->resume_ms = clock_ms() + HEAD_WAIT_MS;
	return clock_ms() < b->resume_ms;
}

/* Lets the member deal with a failed request, after which the files are asked for again. Returns
 * false if it is not the member's business. */
static bool fail_in_line(struct small_batch *b, const struct small_slot *s, struct wish *w,
	const struct peer_error *why)
{
	int status = why->kind == PEER_ERR_STATUS ? why->code : 0;

	if (s->follows ? status != LINE_HTTP_LACKS : s->has_claim && status == LINE_HTTP_PASSED) {
		member_refused(b->download->member, why, clock_ms());
		return true;
	}
	if (!small_is_head(b, &s->source->at) || may_have_others(w, &s->source->at))
		return false;
	if (s->has_claim && status == LINE_HTTP_GONE && await_hashing(b))
		return true;
	if (!from_line_awaits_head(b->download))
		return false;
	w->again_ms = clock_ms() + POLL_MS;
	return true;
}

static bool is_void(const struct small_batch *b, const struct small_slot *s)
{
	return s->has_claim && b->turn != member_turn(b->download->member);
}

/* A failure counts against the file that was to come next. */
static void judge(struct small_batch *b, struct small_slot *s)
{
	const struct peer_request *r = &s->request;
	struct peer_error why = peer_request_error(r);
	struct wish *w = wish_first(&s->wishes);
	bool is_in_file = s->is_wrong || s->inbox->file.size_len > 0;
	bool has_delivered = !w || (r->result == CURLE_OK && s->delivered > 0 && !is_in_file);
	bool is_too_large = s->is_too_large || r->flaw == peer_request_too_large;
	bool is_large = w && is_too_large && !s->is_wrong && w->job->size >= SMALL_FILE_MAX;

	if (s->coded && !is_large)
		coded_end(s->coded, has_delivered);
	else if (!s->coded && has_delivered)
		coded_note_plain(s->choice, r);
	if (has_delivered) {
		end_request(b, s, ASKED_DELIVERED, NULL);
		return;
	}
	if (s->delivered > 0 || is_in_file)
		why.kind = PEER_ERR_STOPPED;
	if (is_large) {
		w->job->result = SMALL_LARGE;
		s->arriving = NULL;
		wish_end(b, w);
		end_request(b, s, ASKED_LEFT, NULL);
		return;
	}
	/* The coding may be at fault. The next request is plain, and shows what is wrong. */
	bool is_excused = is_bad_resume(s) || (s->coded && !coded_has_stalled(s->coded));
	if (s->is_wrong && !is_excused) {
		blame(b, &why.provider);
	} else if (is_excused || is_void(b, s) || fail_in_line(b, s, w, &why)) {
		end_request(b, s, ASKED_LEFT, NULL);
		return;
	} else if (why.kind == PEER_ERR_SILENT ||
		   (why.kind == PEER_ERR_UNREACHABLE && !small_is_head(b, &why.provider))) {
		lookup_bar(b->lookup, &why, NULL, 0);
	}
	drop_provider(b, s, w);
	end_request(
		b, s, r->result == CURLE_OPERATION_TIMEDOUT ? ASKED_TOO_SLOW : ASKED_FAILED, &why);
}

/* ---- All files ---- */

/* Tells the member how far this machine is, and finds out which machine to ask. */
static void follow_line(struct small_batch *b)
{
	struct download *d = b->download;

	small_count_progress(b);
	d->file.slack = WIDTH * b->largest;
	do {
		if (b->lost >= LOST_MAX || !from_line_join(d))
			release_end(d, false);
		b->action = member_next(d->member, clock_ms());
	} while (b->action.verb == MEMBER_JOIN);
	if (b->action.verb == MEMBER_FOLLOW)
		member_asks(d->member, &b->action.to);
	for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->source && is_void(b, s))
			end_request(b, s, ASKED_LEFT, NULL);
	b->turn = member_turn(d->member);
}

/* Starts requests in the free slots, in the order of the files. Returns false when all work is
 * done. */
static bool fill_slots(struct small_batch *b)
{
	const struct link *passed = &b->waiting;
	unsigned passed_count = 0;
	bool is_busy = false;

	if (b->download->release)
		follow_line(b);
	for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		while (!s->source && passed_count < SMALL_SLOTS && !b->is_ended) {
			if (!wish_after(&b->waiting, passed))
				wishes_add(b);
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
	struct small_batch *b = calloc(1, sizeof(*b));

	if (!b)
		return DHT_ERR_MEMORY;
	b->conf = conf;
	b->download = d;
	b->lookup = d->lookup;
	b->pool = (struct peer_pool){
		.connections = 4L * SMALL_SLOTS, .limit = &d->limit, .link = &d->link};
	b->pool.transferred = &d->transferred;
	b->pool.shares_connections = d->pool.shares_connections;
	b->pool.run_bytes = INBOX_FULL - PEER_BUFFER; /* to have many files to hash at once */
	b->had = d->release ? d->release->had : 0;
	b->jobs = jobs;
	b->job_count = count;
	link_init(&b->waiting);
	for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		s->batch = b;
		link_init(&s->wishes);
	}
	sources_init(&b->sources, d->limits);
	b->sources.width = WIDTH;
	if (!peer_pool_open(&b->pool))
		small_out_of_memory(b);
	while (fill_slots(b)) {
		small_receive(b);
		for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
			if (s->source && (s->is_wrong || !small_is_running(s)))
				judge(b, s);
		small_grow(b);
	}
	for (struct small_slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		count_reason(b, s); /* the last file may have come before its response has ended */
		small_end_growth(b, s);
		wishes_put_back(b, s);
		peer_request_fini(&s->request);
		coded_free(s->coded);
		free(s->inbox);
	}
	for (struct wish *w = wish_first(&b->waiting), *next; w; w = next) {
		next = wish_after(&b->waiting, &w->link);
		wish_end(b, w);
	}
	/* download.h gets the files that are left, and gives each provider another chance. */
	lookup_forget(b->lookup);
	if (d->release)
		d->release->had = b->had;
	d->is_preparing = false;
	int error = b->error;
	peer_pool_fini(&b->pool);
	free(b);
	return error;
}
