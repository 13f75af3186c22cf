/* SPDX-License-Identifier: BSD-2-Clause */
/* Gets a file's table of pieces, and loads bad pieces again. Both come only from machines that have
 * the whole file, never from a line. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/hex.h"
#include "share/download/download_impl.h"
#include "sys/clock.h"

#define TABLE_MS    5000L
#define TABLE_TRIES 2 /* providers that are asked for a table */
#define CONNECT_MS  3000L
/* A whole line asks for the same piece at once, so a provider may be slower than usual. */
#define SLOW_BYTES ((long)TRANSFER_SLOW_BYTES / 10)
#define ROUNDS                                                                                     \
	20 /* for one piece, while no provider answers, or one is at its connection limit          \
	    */
#define PAUSE_MS  250
#define TRIED_MAX 24 /* providers that are asked for one piece */
#define NAMED_MAX 3  /* bad pieces of one file that get a message each */

/* Runs the request, whose body goes to `take`. Returns its result. */
static CURLcode perform(
	struct download *d, CURLM *multi, CURL *curl, curl_write_callback take, void *arg)
{
	CURLcode result = CURLE_ABORTED_BY_CALLBACK;
	int count;

	if (curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take) != CURLE_OK ||
		curl_easy_setopt(curl, CURLOPT_WRITEDATA, arg) != CURLE_OK ||
		curl_multi_add_handle(multi, curl) != CURLM_OK)
		return CURLE_OUT_OF_MEMORY;
	while (curl_multi_perform(multi, &count) == CURLM_OK && download_step(d, NULL)) {
		const struct CURLMsg *m = curl_multi_info_read(multi, &count);
		if (m) {
			result = m->data.result;
			break;
		}
		curl_multi_poll(multi, NULL, 0, TRANSFER_STEP_MS, NULL);
	}
	curl_multi_remove_handle(multi, curl);
	return result;
}

/* ---- The table ---- */

struct table_reply {
	size_t len;
	uint8_t bytes[PIECE_TABLE_MAX];
	struct piece_table table;
};

static size_t take_table(char *data, size_t one, size_t len, void *arg)
{
	struct table_reply *reply = arg;

	(void)one;
	if (len > sizeof(reply->bytes) - reply->len)
		return 0;
	memcpy(reply->bytes + reply->len, data, len);
	reply->len += len;
	return len;
}

static bool load_table(struct download *d, const struct addr *from, struct table_reply *reply)
{
	char hash[65], path[100];
	struct peer_request r;

	hex_encode(d->verify.sha256, 32, hash);
	snprintf(path, sizeof(path), "/v1/pieces/%s", hash);
	reply->len = 0;
	bool ok = peer_request_init(&r, from, d->verify.sha256) && peer_request_aim(&r, path) &&
	          curl_easy_setopt(r.curl, CURLOPT_TIMEOUT_MS, TABLE_MS) == CURLE_OK &&
	          perform(d, d->multi, r.curl, take_table, reply) == CURLE_OK &&
	          peer_request_status(&r) == 200;
	peer_request_fini(&r);
	return ok && piece_table_decode(&reply->table, reply->bytes, reply->len);
}

void from_pieces_table(struct download *d)
{
	const struct lookup_answer *a = &d->answer;
	struct table_reply *reply = NULL;
	uint64_t total = UINT64_MAX; /* the size that is tried first */

	for (size_t i = 0; i < a->count; i++)
		if (a->sizes[i] < total && !lookup_lies(d->lookup, &a->providers[i]))
			total = a->sizes[i];
	for (size_t i = 0; i < a->count && d->verify.table_tries < TABLE_TRIES; i++) {
		if (!a->has_table[i] || a->sizes[i] != total ||
			lookup_lies(d->lookup, &a->providers[i]))
			continue;
		if (!reply && !(reply = malloc(sizeof(*reply))))
			break;
		d->verify.table_tries++;
		if (load_table(d, &a->providers[i], reply) && reply->table.size == total &&
			verify_use_table(&d->verify, &reply->table, &a->providers[i]))
			d->verify.table_tries = TABLE_TRIES;
	}
	free(reply);
}

/* ---- A bad piece ---- */

struct repair {
	struct download *download;
	size_t piece;
	uint64_t first, end;
	struct addr tried[TRIED_MAX];
	size_t tried_count;
	bool is_full;   /* a provider is at its connection limit */
	unsigned unfit; /* providers that have delivered a piece that does not fit */
	int error;      /* the errno of a write */

	/* The current request. */
	struct peer_request request;
	uint64_t at;
	struct sha256_ctx hash;
};

static size_t take_piece(char *data, size_t one, size_t len, void *arg)
{
	struct repair *r = arg;
	const struct head *head = &r->request.head;

	(void)one;
	if (peer_request_status(&r->request) != 206 || !head->has_range ||
		head->first != r->first || len > r->end - r->at ||
		(r->download->client && !head->admits))
		return 0;
	if (verify_rewrite(&r->download->verify, r->at, data, len) != 0) {
		r->error = errno;
		return 0;
	}
	sha256_update(&r->hash, len, (const uint8_t *)data);
	r->at += len;
	/* The transfers after it make up for these bytes. */
	ratelimit_pay(&r->download->limit, len, clock_ms());
	return len;
}

/* Loads the piece from a provider, unless that was asked already. Returns whether it fits. */
static bool load_piece(struct repair *r, const struct addr *from)
{
	struct download *d = r->download;
	struct verify *v = &d->verify;
	const struct piece_table *table = pieces_table(v->pieces);
	CURLcode result = CURLE_OUT_OF_MEMORY;
	char range[48];

	for (size_t i = 0; i < r->tried_count; i++)
		if (addr_equal(&r->tried[i], from))
			return false;
	if (r->tried_count == TRIED_MAX || r->error || d->is_cancelled)
		return false;
	r->tried[r->tried_count++] = *from;
	(void)download_pause(d, (unsigned)clock_left_ms(ratelimit_due_ms(&d->limit)));
	r->at = r->first;
	piece_table_start(table, r->piece, &r->hash);
	snprintf(range, sizeof(range), "%" PRIu64 "-%" PRIu64, r->first, r->end - 1);
	CURL *curl = peer_request_init(&r->request, from, v->sha256) ? r->request.curl : NULL;
	if (curl && (!d->client || peer_request_for(&r->request, d->client)) &&
		curl_easy_setopt(curl, CURLOPT_RANGE, range) == CURLE_OK &&
		curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS) == CURLE_OK &&
		curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, SLOW_BYTES) == CURLE_OK &&
		curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, TRANSFER_SLOW_MS / 1000L) ==
			CURLE_OK)
		result = perform(d, d->repairs, curl, take_piece, r);
	if (curl)
		r->is_full |= peer_request_error(&r->request, result).kind >= PEER_ERR_REFUSED;
	peer_request_fini(&r->request);
	if (r->at < r->end)
		return false;
	if (piece_table_fits(table, r->piece, &r->hash, v->sha256))
		return true;
	r->unfit++;
	if (addr_equal(from, &v->author)) /* its table and its file contradict each other */
		lookup_lied(d->lookup, from);
	return false;
}

/* Asks the providers that are known, the piece's source last, and then looks for more. Returns
 * whether the last one in r->tried has delivered the piece. */
static bool ask_providers(struct repair *r, const struct addr *source)
{
	struct download *d = r->download;
	struct lookup_answer found = d->answer;
	size_t before;

	r->tried_count = r->unfit = 0;
	r->is_full = false;
	for (int last = 0; last < 2; last++)
		for (size_t i = 0; i < found.count; i++) {
			const struct addr *one = &found.providers[i];
			if (last == (addr_equal(one, source) || lookup_lies(d->lookup, one)) &&
				load_piece(r, one))
				return true;
		}
	do {
		const struct lookup_wish wish = {.sha256 = d->verify.sha256,
			.patient = true,
			.except = r->tried,
			.except_count = before = r->tried_count};
		if (r->error || d->is_cancelled || lookup_wait(d->lookup, &wish, &found) != 0)
			return false;
		for (size_t i = 0; i < found.count; i++)
			if (load_piece(r, &found.providers[i]))
				return true;
	} while (r->tried_count > before && found.unheard > 0);
	return false;
}

/* A machine in a line passes bytes on before it has verified them, so it may be innocent. by:
 * the provider of the good piece, or NULL. */
static void name_source(const struct repair *r, const struct addr *source, const struct addr *by)
{
	struct download *d = r->download;
	char from[ADDR_TEXT_MAX] = "the URL", again[ADDR_TEXT_MAX] = "", line[TRANSFER_TEXT_MAX];
	bool is_member = source->port != 0;

	for (size_t i = 0; i < d->answer.count; i++)
		is_member = is_member && !addr_equal(source, &d->answer.providers[i]);
	if (source->port != 0)
		addr_format(source, from);
	if (by)
		addr_format(by, again);
	snprintf(line, sizeof(line), "bytes %" PRIu64 "-%" PRIu64 " from %s were damaged%s: %s%s%s",
		r->first, r->end - 1, verify_is_nobody(source) ? "the partial file" : from,
		is_member ? " there or earlier in the line" : "",
		by ? "loaded them again from " : "no other machine has them", again,
		by && d->verify.repaired + 1 == NAMED_MAX ? "; further ones are not listed" : "");
	d->note(d->arg, line);
}

/* Whether to ask the providers again. A relay's client has the registry, and does not wait for a
 * provider that may be restarting. */
static bool is_worth_waiting(const struct repair *r)
{
	return r->error == 0 && (r->is_full || (r->unfit == 0 && !r->download->hurried));
}

int from_pieces_repair(void *download, size_t piece, const struct addr *source, struct addr *by)
{
	struct download *d = download;
	const struct piece_table *table = pieces_table(d->verify.pieces);
	struct repair r = {.download = d, .piece = piece, .first = piece * table->piece};
	bool fits = false;

	r.end = r.first + piece_table_length(table, piece);
	if (r.end == r.first || !d->lookup || (!d->repairs && !(d->repairs = curl_multi_init())))
		return 0;
	for (unsigned i = 1;
		!(fits = ask_providers(&r, source)) && is_worth_waiting(&r) && i < ROUNDS; i++) {
		if (download_pause(d, d->hurried ? PAUSE_MS : PAUSE_MS * (i < 8 ? i : 8)) !=
			DOWNLOAD_GOES_ON)
			break;
		if (!d->hurried)
			lookup_forget(d->lookup);
	}
	if (fits) {
		*by = r.tried[r.tried_count - 1];
		if (d->verify.repaired < NAMED_MAX)
			name_source(&r, source, by);
		return 1;
	}
	errno = d->is_cancelled ? ECANCELED : r.error;
	/* It takes two providers to outvote the table. Until then a relay's client must not get the
	 * piece: it could not take that back, but it can load the rest elsewhere. */
	if (errno == 0 && d->hurried && r.unfit < 2) {
		name_source(&r, source, NULL);
		errno = EBADMSG;
	}
	return errno ? -1 : 0;
}
