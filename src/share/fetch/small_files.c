/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/small_files.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/sha256.h"
#include "share/peers/peer_request.h"
#include "sys/clock.h"

#define CANDIDATES   4 /* most providers to try for one file */
#define WIDTH        8 /* parallel requests to one provider */
#define SILENT_MS    5000
#define TOTAL_MS     60000L /* timeout for one file */
#define POLL_MS      500
#define LINE_POLL_MS 15 /* in a line, which measures round trips */
#define AGAIN_MS     20 /* before the upstream machine is asked again */
/* In a line, one machine is asked for so many bytes at once, or for those of WINDOW_MS and two
 * round trips. More would arrive out of order, and hold up the next machine. */
#define WINDOW_BYTES 65536
#define WINDOW_MS    10

/* A job that has been looked up, with the providers that were not tried yet. */
struct wish {
	struct small_file *job;
	struct addr candidates[CANDIDATES]; /* port 0: none */
	bool is_lacking;                    /* the upstream machine cannot deliver it */
};

struct slot {
	struct wish wish; /* wish.job == NULL: the slot is free */
	bool is_asking;   /* false: waiting until a provider can take a request */
	struct addr provider;
	struct addr delivered; /* the provider that has sent this slot's last file */
	struct peer_request request;
	uint8_t *data; /* SMALL_FILE_MAX bytes */
	size_t len;
	uint64_t heard_ms;
	struct batch *batch;
	bool is_large;
	bool is_paused;           /* by the rate limit */
	struct curl_slist *claim; /* NULL: the request is not part of a line */
	uint64_t again_ms;
};

struct batch {
	const struct small_files_conf *conf;
	struct download *download;
	struct lookup *lookup;
	CURLM *multi;
	struct small_file *jobs; /* not looked up yet */
	size_t job_count;
	struct wish wishes[SMALL_LOOKUP];
	size_t wish_count, next_wish;
	unsigned width; /* most parallel requests to a provider that has delivered a file */
	struct slot slots[SMALL_SLOTS];
	struct addr source;                       /* the upstream machine; port 0: none */
	uint64_t begun_ms, bytes, files, largest; /* of the files so far */
	uint64_t had;                             /* of the release, before the first */
	uint64_t rtt_us; /* the shortest time that a connection took; 0: none yet */
	bool is_ended;
	int error;
};

/* ---- Looking up ---- */

static bool has_delivered(const struct batch *b, const struct addr *provider)
{
	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (addr_equal(&s->delivered, provider))
			return true;
	return false;
}

static bool is_head(const struct batch *b, const struct addr *provider)
{
	return b->download->release && addr_equal(provider, &b->download->line.head);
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
		bool is_good = b->download->release ? is_head(b, &one) : has_delivered(b, &one);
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
	uint64_t begun_ms = clock_ms();

	for (size_t i = 0; i < count; i++) {
		hashes[i].len = 32;
		memcpy(hashes[i].bytes, b->jobs[i].sha256, 32);
	}
	int err = dht_get(b->conf->dht, hashes, count, &answers);
	b->wish_count = b->next_wish = 0;
	if (err != 0 && err != DHT_ERR_PARTIAL) {
		b->error = err;
		b->job_count = 0;
	} else {
		for (size_t i = 0; i < count; i++)
			add_wish(b, &b->jobs[i], &answers[i]);
		b->jobs += count;
		b->job_count -= count;
	}
	dht_answers_free(answers, count);
	for (size_t i = 0; i < SMALL_SLOTS; i++)
		b->slots[i].heard_ms += clock_ms() - begun_ms;
}

/* ---- One file ---- */

static int limit_left_ms(const struct batch *b)
{
	return clock_left_ms(ratelimit_due_ms(&b->download->limit));
}

static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
	struct slot *s = arg;

	(void)one;
	s->is_paused = limit_left_ms(s->batch) > 0;
	if (s->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	s->heard_ms = clock_ms();
	ratelimit_pay(&s->batch->download->limit, len, s->heard_ms);
	if (s->len == 0 && peer_request_status(&s->request) == 200) {
		uint64_t length = peer_request_length(&s->request);
		s->is_large = length >= SMALL_FILE_MAX && length != UINT64_MAX;
	}
	if (s->is_large || len > SMALL_FILE_MAX - s->len)
		return 0;
	memcpy(s->data + s->len, data, len);
	s->len += len;
	s->batch->largest = s->len > s->batch->largest ? s->len : s->batch->largest;
	return len;
}

static bool add_claim(const struct batch *b, struct slot *s)
{
	const struct line_claim claim = release_claim(b->download, s->wish.job->step);
	char header[LINE_HEADER_MAX];

	line_write_header(&claim, header);
	s->claim = curl_slist_append(NULL, header);
	return s->claim &&
	       curl_easy_setopt(s->request.curl, CURLOPT_HTTPHEADER, s->claim) == CURLE_OK;
}

static void free_request(struct slot *s)
{
	s->is_paused = false;
	peer_request_fini(&s->request);
	curl_slist_free_all(s->claim);
	s->claim = NULL;
}

static void start_request(struct batch *b, struct slot *s, const struct addr *p, bool in_line)
{
	CURL *curl = peer_request_init(&s->request, p, s->wish.job->sha256) ? s->request.curl
	                                                                    : NULL;

	if (!s->data)
		s->data = malloc(SMALL_FILE_MAX);
	if (!curl || !s->data || (in_line && !add_claim(b, s)) ||
		curl_easy_setopt(curl, CURLOPT_PRIVATE, s) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEDATA, s) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS,
			b->download->limit.rate ? 0 : TOTAL_MS) != CURLE_OK ||
		curl_multi_add_handle(b->multi, curl) != CURLM_OK) {
		free_request(s);
		b->error = DHT_ERR_MEMORY;
		b->is_ended = true;
		return;
	}
	s->provider = *p;
	s->is_asking = true;
	s->batch = b;
	s->len = 0;
	s->is_large = false;
	s->heard_ms = clock_ms();
}

static void end_request(struct batch *b, struct slot *s)
{
	curl_multi_remove_handle(b->multi, s->request.curl);
	free_request(s);
	s->is_asking = false;
}

static unsigned count_requests(const struct batch *b, const struct addr *provider)
{
	unsigned count = 0;

	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		count += s->is_asking && addr_equal(&s->provider, provider);
	return count;
}

static uint64_t window_bytes(const struct batch *b)
{
	uint64_t bytes = b->bytes * (WINDOW_MS + 2 * b->rtt_us / 1000) /
	                 (clock_ms() - b->begun_ms + 1);

	return bytes > WINDOW_BYTES ? bytes : WINDOW_BYTES;
}

/* Whether the provider may get a further request. */
static bool has_room(const struct batch *b, const struct addr *provider)
{
	uint64_t awaited = 0;

	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (!s->is_asking || !s->claim || !addr_equal(&s->provider, provider))
			continue;
		uint64_t size = s->wish.job->size != UINT64_MAX ? s->wish.job->size
		                                                : b->bytes / (b->files + 1);
		awaited += size > s->len ? size - s->len : 0;
	}
	return awaited < window_bytes(b) &&
	       count_requests(b, provider) < (has_delivered(b, provider) ? b->width : 1);
}

/* Requests the slot's file from its least busy candidate, if one is below its limit. One that has
 * sent wrong bytes is asked last. Frees the slot if no candidate is left. */
static void ask_provider(struct batch *b, struct slot *s)
{
	struct addr *best = NULL;
	unsigned least = UINT_MAX;
	bool is_any = false;
	bool keeps_near = b->download->release && b->download->release->is_head_near;

	for (struct addr *p = s->wish.candidates; p < s->wish.candidates + CANDIDATES; p++) {
		if (p->port == 0 || lookup_is_barred(b->lookup, p, s->wish.job->sha256))
			continue;
		unsigned running = count_requests(b, p);
		bool is_free = has_room(b, p);
		unsigned cost = (is_free ? running : WIDTH) +
		                (lookup_lies(b->lookup, p) ? 4 * WIDTH : 0) +
		                (keeps_near && !is_head(b, p) ? 2 * WIDTH : 0);
		is_any = true;
		if (cost < least) {
			least = cost;
			best = is_free ? p : NULL;
		}
	}
	if (!is_any)
		s->wish.job = NULL;
	if (!best)
		return;
	start_request(b, s, best, is_head(b, best) && b->source.port == 0);
}

static void ask_next(struct batch *b, struct slot *s)
{
	if (clock_ms() < s->again_ms)
		return;
	if (b->source.port == 0 || s->wish.is_lacking)
		ask_provider(b, s);
	else if (has_room(b, &b->source))
		start_request(b, s, &b->source, true);
}

/* Ends the requests in the line. Their files are asked for again. */
static void void_claims(struct batch *b)
{
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->is_asking && s->claim)
			end_request(b, s);
}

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

static void note_failure(struct batch *b, const struct peer_error *t)
{
	if (t->kind == PEER_ERR_FULL && b->width > 1)
		b->width /= 2;
	else if (t->kind == PEER_ERR_SILENT ||
		 (t->kind == PEER_ERR_UNREACHABLE && !is_head(b, &t->provider)))
		lookup_bar(b->lookup, t, NULL, 0);
}

static void note_rtt(struct batch *b, const struct slot *s)
{
	curl_off_t us = 0;
	long connections = 0;

	curl_easy_getinfo(s->request.curl, CURLINFO_NUM_CONNECTS, &connections);
	curl_easy_getinfo(s->request.curl, CURLINFO_CONNECT_TIME_T, &us);
	if (connections > 0 && (b->rtt_us == 0 || (uint64_t)us < b->rtt_us))
		b->rtt_us = (uint64_t)us;
}

static void drop_provider(struct slot *s)
{
	s->wish.is_lacking = s->wish.is_lacking || addr_equal(&s->provider, &s->batch->source);
	for (size_t i = 0; i < CANDIDATES; i++)
		if (addr_equal(&s->wish.candidates[i], &s->provider))
			s->wish.candidates[i].port = 0;
}

static bool has_other_provider(const struct slot *s)
{
	for (const struct addr *p = s->wish.candidates; p < s->wish.candidates + CANDIDATES; p++)
		if (p->port != 0 && !addr_equal(p, &s->provider))
			return true;
	return false;
}

/* Lets the line's rules deal with a failed request, after which the file is asked for again.
 * Returns false if they do not apply. */
static bool fail_in_line(struct batch *b, struct slot *s, const struct peer_error *t)
{
	int status = t->kind == PEER_ERR_STATUS ? t->code : 0;
	bool is_ruled = s->claim && (b->source.port != 0 ? status != LINE_HTTP_LACKS
							 : status == LINE_HTTP_PASSED);

	if (!is_ruled && (!is_head(b, &s->provider) || has_other_provider(s) ||
				 !release_awaits_head(b->download)))
		return false;
	s->again_ms = clock_ms() + (is_ruled ? AGAIN_MS : POLL_MS);
	end_request(b, s);
	if (is_ruled && release_refused(b->download, t))
		void_claims(b);
	return true;
}

static void judge(struct batch *b, struct slot *s, CURLcode result)
{
	struct small_file *job = s->wish.job;
	const struct addr *p = &s->provider;

	if (s->is_large) {
		job->result = SMALL_LARGE;
	} else if (result != CURLE_OK || peer_request_status(&s->request) != 200) {
		struct peer_error t = peer_request_error(&s->request, result);
		t.provider = *p;
		if (result == CURLE_PARTIAL_FILE || (result == CURLE_RECV_ERROR && s->len > 0))
			t.kind = PEER_ERR_STOPPED;
		if (fail_in_line(b, s, &t))
			return;
		note_failure(b, &t);
	} else if (!is_right(s)) {
		blame(b, p);
	} else {
		job->result = SMALL_DONE;
		s->delivered = *p;
		b->bytes += s->len;
		b->files++;
		note_rtt(b, s);
		if (s->claim)
			release_served(b->download);
		b->is_ended = b->is_ended || !b->conf->take(b->conf->arg, job, s->data, s->len, p);
	}
	drop_provider(s);
	if (job->result != SMALL_LEFT)
		s->wish.job = NULL;
	end_request(b, s);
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

/* Tells the line how far this machine is, and finds out which machine to ask. */
static void follow_line(struct batch *b)
{
	struct release_line *line = b->download->release;
	uint64_t step = b->next_wish < b->wish_count ? b->wishes[b->next_wish].job->step
	                : b->job_count > 0           ? b->jobs[0].step
	                                             : UINT64_MAX;
	bool has_moved;

	line->had = b->had + b->bytes;
	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		line->had += s->is_asking ? s->len : 0;
		step = s->wish.job && s->wish.job->step < step ? s->wish.job->step : step;
	}
	line->step = step == UINT64_MAX ? line->step : step;
	const struct addr *source = release_watch(
		b->download, 2 * (window_bytes(b) + b->largest), &has_moved);
	b->source = source ? *source : (struct addr){0};
	if (has_moved || !b->download->release)
		void_claims(b);
}

/* Returns the slot that has waited longest, of those that were not tried yet. */
static struct slot *next_waiting(struct batch *b, const bool was_tried[static SMALL_SLOTS])
{
	struct slot *next = NULL;

	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->wish.job && !s->is_asking && !was_tried[s - b->slots] &&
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

/* Lets the requests that wait for the rate limit go on, in the order of the files. Their wait is
 * not held against the providers. */
static void resume(struct batch *b)
{
	for (size_t i = 0; i < SMALL_SLOTS; i++) {
		struct slot *next = NULL;
		for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
			if (s->is_paused) {
				s->heard_ms = clock_ms();
				next = !next || s->wish.job < next->wish.job ? s : next;
			}
		if (!next || limit_left_ms(b) > 0)
			return;
		next->is_paused = false;
		if (curl_easy_pause(next->request.curl, CURLPAUSE_CONT) != CURLE_OK)
			judge(b, next, CURLE_WRITE_ERROR);
	}
}

static int poll_ms(const struct batch *b)
{
	int most = b->download->release ? LINE_POLL_MS : POLL_MS;

	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->is_paused && limit_left_ms(b) < most)
			return limit_left_ms(b);
	return most;
}

/* Runs libcurl, and handles finished and timed-out requests. Returns whether there were any. */
static bool advance(struct batch *b)
{
	uint64_t now = clock_ms();
	const struct CURLMsg *m;
	bool has_ended = false;
	int count;

	resume(b);
	if (curl_multi_perform(b->multi, &count) != CURLM_OK) {
		b->error = DHT_ERR_MEMORY;
		return b->is_ended = true;
	}
	for (; (m = curl_multi_info_read(b->multi, &count)); has_ended = true) {
		struct slot *s = NULL;
		curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &s);
		judge(b, s, m->data.result);
	}
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		if (s->is_asking && !(s->claim && b->source.port) &&
			now > s->heard_ms + SILENT_MS) {
			judge(b, s, CURLE_OPERATION_TIMEDOUT);
			has_ended = true;
		}
	return has_ended;
}

int small_files_fetch(const struct small_files_conf *conf, struct small_file *jobs, size_t count)
{
	struct batch *b = calloc(1, sizeof(*b));

	if (!b || !(b->multi = curl_multi_init())) {
		free(b);
		return DHT_ERR_MEMORY;
	}
	b->conf = conf;
	b->download = conf->download;
	b->lookup = conf->download->lookup;
	b->begun_ms = clock_ms();
	b->had = b->download->release ? b->download->release->had : 0;
	b->jobs = jobs;
	b->job_count = count;
	b->width = WIDTH;
	curl_multi_setopt(b->multi, CURLMOPT_MAXCONNECTS, 4L * SMALL_SLOTS);
	while (fill_slots(b))
		if (!advance(b))
			curl_multi_poll(b->multi, NULL, 0, poll_ms(b), NULL);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (s->is_asking)
			end_request(b, s);
		free(s->data);
	}
	/* download.h gets the files that are left, and gives each provider another chance. */
	lookup_forget(b->lookup);
	if (b->download->release)
		b->download->release->had = b->had + b->bytes;
	int error = b->error;
	curl_multi_cleanup(b->multi);
	free(b);
	return error;
}
