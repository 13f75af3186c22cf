/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/small_files.h"

#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/sha256.h"
#include "share/peers/peer_request.h"
#include "sys/clock.h"

#define CANDIDATES 4 /* most providers to try for one file */
#define WIDTH      8 /* parallel requests to one provider */
#define SILENT_MS  5000
#define TOTAL_MS   60000L /* timeout for one file */
#define POLL_MS    500

/* A job that has been looked up, with the providers that were not tried yet. */
struct wish {
	struct small_file *job;
	struct addr candidates[CANDIDATES]; /* port 0: none */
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
};

struct batch {
	const struct small_files_conf *conf;
	CURLM *multi;
	struct small_file *jobs; /* not looked up yet */
	size_t job_count;
	struct wish wishes[SMALL_LOOKUP];
	size_t wish_count, next_wish;
	unsigned width; /* most parallel requests to a provider that has delivered a file */
	struct slot slots[SMALL_SLOTS];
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

/* Picks the providers to try for a file. The directory returns them in random order, so the first
 * ones are taken. For the last pick, a provider that has already delivered a file is preferred. */
static void add_wish(struct batch *b, struct small_file *job, const struct dht_answer *a)
{
	struct lookup *lookup = b->conf->lookup;
	struct wish w = {.job = job};
	size_t count = 0;

	if (a->error == 0 && a->provider_count == 0)
		job->result = SMALL_NOBODY;
	for (size_t i = 0; i < a->provider_count; i++) {
		struct addr one = {.port = a->providers[i].port};
		memcpy(one.ip.b, a->providers[i].ip, sizeof(one.ip.b));
		if (one.port == 0 || !lookup_allows(lookup, &one.ip) ||
			lookup_is_barred(lookup, &one, job->sha256))
			continue;
		bool is_good = has_delivered(b, &one);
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

/* Waits until the rate limit allows `len` more bytes. The time is not held against any provider. */
static void keep_to_limit(struct batch *b, size_t len)
{
	int left_ms = clock_left_ms(ratelimit_due_ms(b->conf->limit));

	if (left_ms > 0)
		poll(NULL, 0, left_ms);
	for (size_t i = 0; i < SMALL_SLOTS; i++)
		b->slots[i].heard_ms += (unsigned)left_ms;
	ratelimit_pay(b->conf->limit, len, clock_ms());
}

static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
	struct slot *s = arg;

	(void)one;
	keep_to_limit(s->batch, len);
	s->heard_ms = clock_ms();
	if (s->len == 0 && peer_request_status(&s->request) == 200) {
		uint64_t length = peer_request_length(&s->request);
		s->is_large = length >= SMALL_FILE_MAX && length != UINT64_MAX;
	}
	if (s->is_large || len > SMALL_FILE_MAX - s->len)
		return 0;
	memcpy(s->data + s->len, data, len);
	s->len += len;
	return len;
}

static bool start_request(struct batch *b, struct slot *s, const struct addr *p)
{
	CURL *curl = peer_request_init(&s->request, p, s->wish.job->sha256) ? s->request.curl
	                                                                    : NULL;

	if (!s->data)
		s->data = malloc(SMALL_FILE_MAX);
	if (!curl || !s->data || curl_easy_setopt(curl, CURLOPT_PRIVATE, s) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEDATA, s) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, b->conf->limit->rate ? 0 : TOTAL_MS) !=
			CURLE_OK ||
		curl_multi_add_handle(b->multi, curl) != CURLM_OK) {
		peer_request_fini(&s->request);
		return false;
	}
	s->provider = *p;
	s->is_asking = true;
	s->batch = b;
	s->len = 0;
	s->is_large = false;
	s->heard_ms = clock_ms();
	return true;
}

static void end_request(struct batch *b, struct slot *s)
{
	curl_multi_remove_handle(b->multi, s->request.curl);
	peer_request_fini(&s->request);
	s->is_asking = false;
}

static unsigned count_requests(const struct batch *b, const struct addr *provider)
{
	unsigned count = 0;

	for (const struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++)
		count += s->is_asking && addr_equal(&s->provider, provider);
	return count;
}

/* Requests the slot's file from its least busy candidate, if one is below its limit. One that has
 * sent wrong bytes is asked last. Frees the slot if no candidate is left. */
static void ask_next(struct batch *b, struct slot *s)
{
	struct addr *best = NULL;
	unsigned least = UINT_MAX;
	bool is_any = false;

	for (struct addr *p = s->wish.candidates; p < s->wish.candidates + CANDIDATES; p++) {
		if (p->port == 0 || lookup_is_barred(b->conf->lookup, p, s->wish.job->sha256))
			continue;
		unsigned running = count_requests(b, p);
		bool is_free = running < (has_delivered(b, p) ? b->width : 1);
		unsigned cost = (is_free ? running : WIDTH) +
		                (lookup_lies(b->conf->lookup, p) ? 2 * WIDTH : 0);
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
	if (!start_request(b, s, best)) {
		b->error = DHT_ERR_MEMORY;
		b->is_ended = true;
	}
	best->port = 0;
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
	if (!lookup_lies(b->conf->lookup, p))
		b->conf->note(b->conf->arg, line);
	lookup_lied(b->conf->lookup, p);
}

static void note_failure(struct batch *b, const struct peer_error *t)
{
	if (t->kind == PEER_ERR_FULL && b->width > 1)
		b->width /= 2;
	else if (t->kind == PEER_ERR_SILENT || t->kind == PEER_ERR_UNREACHABLE)
		lookup_bar(b->conf->lookup, t, NULL, 0);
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
		note_failure(b, &t);
	} else if (!is_right(s)) {
		blame(b, p);
	} else {
		job->result = SMALL_DONE;
		s->delivered = *p;
		b->is_ended = b->is_ended || !b->conf->take(b->conf->arg, job, s->data, s->len, p);
	}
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
	return true;
}

/* Starts a request in each idle slot. Returns false when all work is done. */
static bool fill_slots(struct batch *b)
{
	bool is_busy = false;

	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS && !b->is_ended; s++) {
		if (s->wish.job && !s->is_asking)
			ask_next(b, s);
		while (!s->wish.job && take_wish(b, s))
			ask_next(b, s);
		is_busy = is_busy || s->wish.job;
	}
	return is_busy && !b->is_ended;
}

/* Runs libcurl, and handles finished and timed-out requests. Returns whether there were any. */
static bool advance(struct batch *b)
{
	uint64_t now = clock_ms();
	const struct CURLMsg *m;
	bool has_ended = false;
	int count;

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
		if (s->is_asking && now > s->heard_ms + SILENT_MS) {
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
	b->jobs = jobs;
	b->job_count = count;
	b->width = WIDTH;
	curl_multi_setopt(b->multi, CURLMOPT_MAXCONNECTS, 4L * SMALL_SLOTS);
	while (fill_slots(b))
		if (!advance(b))
			curl_multi_poll(b->multi, NULL, 0, POLL_MS, NULL);
	for (struct slot *s = b->slots; s < b->slots + SMALL_SLOTS; s++) {
		if (s->is_asking)
			end_request(b, s);
		free(s->data);
	}
	/* download.h gets the files that are left, and gives each provider another chance. */
	lookup_forget(conf->lookup);
	int error = b->error;
	curl_multi_cleanup(b->multi);
	free(b);
	return error;
}
