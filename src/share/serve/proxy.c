/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/serve/proxy.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/sha256.h"
#include "share/peers/peer_request.h"
#include "sys/clock.h"

#define BUFFER     ((size_t)256 * 1024)
#define WAIT_MS    100
#define CONNECT_MS 3000L
#define SILENT_MS  10000 /* a provider that sends nothing for so long has failed */
#define BUSY_MS    30000 /* how long to wait for providers at their connection limit */
#define RETRY_MS   250
#define SUSPECT_MS 60000

struct proxy {
	struct lookup *lookup;
	_Atomic(uint64_t) *loaded;
	uint8_t sha256[32];
	uint64_t size;
	uint64_t next, end; /* the bytes that have yet to arrive */
	bool is_whole, is_wrong;
	struct sha256_ctx hash; /* only of a whole file */

	struct addr providers[LOOKUP_PROVIDERS];
	bool has_sent[LOOKUP_PROVIDERS];
	size_t count, current;
	size_t failures;   /* of requests, since the last byte arrived */
	size_t waits;      /* for busy providers, since then */
	uint64_t retry_ms; /* no request starts before this */

	CURLM *multi;
	struct peer_request request; /* its handle is NULL between two requests */
	bool is_accepted, is_paused;
	uint64_t heard_ms;

	size_t filled, taken;
	uint8_t buffer[BUFFER];
};

static bool has_right_hash(const struct sha256_ctx *hash, const uint8_t sha256[static 32])
{
	uint8_t digest[32];

	sha256_result(hash, digest);
	return memcmp(digest, sha256, sizeof(digest)) == 0;
}

/* ---- One request to a provider ---- */

/* Whether the response's body is the file, from the offset `next` on. */
static bool is_expected(const struct proxy *p)
{
	const struct head *head = &p->request.head;
	long status = peer_request_status(&p->request);

	if (!head->proves || head->encoded)
		return false;
	if (status == 206)
		return head->has_range && head->first == p->next && head->total == p->size;
	return status == 200 && p->next == 0 && peer_request_length(&p->request) == p->size;
}

static void verify(struct proxy *p)
{
	p->is_wrong = !has_right_hash(&p->hash, p->sha256);
	for (size_t i = 0; p->is_wrong && i < p->count; i++)
		if (p->has_sent[i])
			lookup_bar(p->lookup,
				&(struct peer_error){p->providers[i], PEER_ERR_LIED, 0}, p->sha256,
				SUSPECT_MS);
}

static size_t on_body(char *data, size_t one, size_t len, void *arg)
{
	struct proxy *p = arg;
	size_t n = len < p->end - p->next ? len : (size_t)(p->end - p->next);

	(void)one;
	p->is_accepted = p->is_accepted || is_expected(p);
	if (!p->is_accepted || n == 0)
		return 0;
	p->is_paused = n > BUFFER - p->filled;
	if (p->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	memcpy(p->buffer + p->filled, data, n);
	p->filled += n;
	p->next += n;
	*p->loaded += n;
	p->has_sent[p->current] = true;
	p->failures = p->waits = 0;
	if (p->is_whole)
		sha256_update(&p->hash, n, (const uint8_t *)data);
	if (p->is_whole && p->next == p->end)
		verify(p);
	return len;
}

static bool start_request(struct proxy *p)
{
	char range[48];

	snprintf(range, sizeof(range), "%" PRIu64 "-%" PRIu64, p->next, p->end - 1);
	p->is_accepted = p->is_paused = false;
	p->heard_ms = clock_ms();
	if (lookup_is_barred(p->lookup, &p->providers[p->current], p->sha256) ||
		(!p->multi && !(p->multi = curl_multi_init())) ||
		!peer_request_init(&p->request, &p->providers[p->current], p->sha256))
		return false;
	CURL *curl = p->request.curl;
	return curl_easy_setopt(curl, CURLOPT_RANGE, range) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_WRITEDATA, p) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
	       curl_multi_add_handle(p->multi, curl) == CURLM_OK;
}

static void end_request(struct proxy *p)
{
	if (!p->request.curl)
		return;
	curl_multi_remove_handle(p->multi, p->request.curl);
	peer_request_fini(&p->request);
}

/* Fills the empty buffer with what has arrived. Returns false if the request is over. */
static bool receive(struct proxy *p)
{
	int running = 0;

	if (p->is_paused) {
		p->is_paused = false;
		if (curl_easy_pause(p->request.curl, CURLPAUSE_CONT) != CURLE_OK)
			return false;
	}
	if (curl_multi_perform(p->multi, &running) != CURLM_OK || running == 0)
		return false;
	if (p->filled > 0) {
		p->heard_ms = clock_ms();
		return true;
	}
	if (clock_ms() - p->heard_ms > SILENT_MS)
		return false;
	curl_multi_poll(p->multi, NULL, 0, WAIT_MS, NULL);
	return true;
}

/* ---- The client's side ---- */

/* Works for up to WAIT_MS. Returns false if no more bytes will come. A provider that has sent some
 * gets another turn: it closes the connection if the client pauses for long. */
static bool refill(struct proxy *p)
{
	p->filled = p->taken = 0;
	if (p->next == p->end || p->failures > p->count)
		return false;
	if (clock_ms() < p->retry_ms) {
		poll(NULL, 0, WAIT_MS);
		return true;
	}
	if ((p->request.curl || start_request(p)) && receive(p))
		return true;
	/* The client has its status already, so it cannot be told to retry. */
	if (p->request.curl && peer_request_error(&p->request, CURLE_OK).kind == PEER_ERR_FULL &&
		p->waits++ < BUSY_MS / RETRY_MS) {
		p->retry_ms = clock_ms() + RETRY_MS;
		p->failures = 0;
	} else {
		p->failures++;
	}
	end_request(p);
	p->current = (p->current + 1) % p->count;
	return true;
}

static ssize_t stream_read(void *arg, uint64_t at, void *buffer, size_t max)
{
	struct proxy *p = arg;

	(void)at; /* calls are sequential */
	if ((p->taken == p->filled && !refill(p)) || p->is_wrong)
		return -1;
	size_t n = p->filled - p->taken < max ? p->filled - p->taken : max;
	memcpy(buffer, p->buffer + p->taken, n);
	p->taken += n;
	/* Time that the client takes is not the provider's silence. */
	if (n > 0)
		p->heard_ms = clock_ms();
	return (ssize_t)n;
}

static void stream_close(void *arg)
{
	struct proxy *p = arg;

	end_request(p);
	if (p->multi)
		curl_multi_cleanup(p->multi);
	free(p);
}

/* Takes the providers that report the same size as the first. An empty response would have no last
 * bytes to hold back, so that size is checked here. */
static void choose_providers(struct proxy *p, const struct lookup_answer *found)
{
	struct sha256_ctx nothing;

	sha256_init(&nothing);
	bool is_empty = has_right_hash(&nothing, p->sha256);
	for (size_t i = 0; i < found->count; i++) {
		uint64_t size = found->sizes[i];

		if (size == UINT64_MAX || (size == 0) != is_empty ||
			(p->count > 0 && size != p->size))
			continue;
		p->size = size;
		p->providers[p->count++] = found->providers[i];
	}
}

bool proxy_open(const struct proxy_job *job, struct http_stream *stream, uint64_t *size)
{
	struct proxy *p = calloc(1, sizeof(*p));

	if (!p)
		return false;
	p->lookup = job->lookup;
	p->loaded = job->loaded;
	memcpy(p->sha256, job->sha256, sizeof(p->sha256));
	choose_providers(p, job->found);
	if (p->count == 0) {
		free(p);
		return false;
	}
	struct range part = http_part(job->request, job->etag, p->size);
	p->next = part.first;
	p->end = part.first + part.length;
	p->is_whole = part.length == p->size;
	sha256_init(&p->hash);
	*stream = (struct http_stream){stream_read, stream_close, p};
	*size = p->size;
	return true;
}
