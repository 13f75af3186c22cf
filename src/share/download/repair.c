/* SPDX-License-Identifier: BSD-2-Clause */
/* Gets a file's table of pieces, and loads bad pieces again. Both come only from machines that have
 * the whole file, never from a line. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "folder/sha256_lanes.h"
#include "share/download/download_impl.h"
#include "share/peers/table_request.h"
#include "sys/clock.h"

/* A whole line asks for the same piece at once, so a provider may be slower than usual. */
#define LEAST_RATE  (PEER_SLOW_RATE / 10)
#define PATIENCE_MS 30000 /* for one piece, while no provider answers */
#define TRIED_MAX   24    /* providers that are asked for one piece */
#define NAMED_MAX   3     /* bad pieces of one file that get a message each */

/* Runs the request until it ends, or the download is cancelled. */
static void await_request(struct download *d, struct peer_pool *pool, struct peer_request *r)
{
	while (peer_request_is_running(r) && download_step(d, NULL))
		peer_pool_run(pool, TRANSFER_STEP_MS);
}

/* ---- The table ---- */

void repair_get_table(struct download *d)
{
	struct sources *s = &d->sources;
	struct table_request *t = NULL;

	d->pool.limit = NULL; /* a low one would make the request time out */
	for (size_t i = 0; i < s->round.count && d->verify.table_tries < TABLE_REQUEST_TRIES; i++) {
		struct provider *one = &s->all[i];
		if (!one->has_table || !sources_is_credible(s, one))
			continue;
		if (!t && !(t = malloc(sizeof(*t))))
			break;
		d->verify.table_tries++;
		one->has_table = false; /* the next try is for another provider */
		table_request_start(t, &d->pool, &one->at, d->verify.sha256);
		await_request(d, &d->pool, &t->request);
		if (table_request_end(t, one->size) &&
			verify_use_table(&d->verify, &t->table, &one->at))
			d->verify.table_tries = TABLE_REQUEST_TRIES;
	}
	d->pool.limit = &d->limit;
	free(t);
}

/* ---- A bad piece ---- */

struct repair {
	struct download *download;
	size_t piece;
	uint64_t first, end;
	const struct addr *source; /* of the bad piece */
	struct sources sources;
	unsigned unfit; /* providers that have delivered a piece that does not fit, in this round */
	int error;      /* the errno of a write */

	/* The current request. */
	uint64_t at;
	struct sha256_ctx hash;
};

static enum peer_take take_piece(void *arg, const void *data, size_t len)
{
	struct repair *r = arg;

	if (verify_rewrite(&r->download->verify, r->at, data, len) != 0) {
		r->error = errno;
		return PEER_STOP;
	}
	sha256_add(&r->hash, len, data);
	r->at += len;
	return PEER_TAKEN;
}

/* Loads the piece from a provider. Returns whether it fits. */
static bool load_piece(struct repair *r, struct provider *from)
{
	struct download *d = r->download;
	struct verify *v = &d->verify;
	const struct piece_table *table = pieces_table(v->pieces);
	struct peer_request request;

	r->at = r->first;
	piece_table_start(table, r->piece, &r->hash);
	sources_begin(&r->sources, from);
	peer_request_start(&request, &d->repairs,
		&(struct peer_ask){.to = from->at,
			.sha256 = v->sha256,
			.first = r->first,
			.end = r->end,
			.client = d->client,
			.least_rate = LEAST_RATE,
			.take = take_piece,
			.arg = r});
	await_request(d, &d->repairs, &request);
	struct peer_error why = peer_request_error(&request);
	peer_request_fini(&request);
	if (r->at == r->end && piece_table_fits(table, r->piece, &r->hash, v->sha256))
		return true;
	if (r->at == r->end) {
		why = (struct peer_error){from->at, PEER_ERR_LIED, 0};
		r->unfit++;
		if (addr_equal(&from->at, &v->author)) /* its table contradicts its file */
			lookup_lied(d->lookup, &from->at);
	}
	sources_end(&r->sources, from, ASKED_FAILED, &why);
	return false;
}

/* A round begins with the providers that the download knows. The piece's source is asked last. */
static void find_providers(struct repair *r, const struct sources_step *step)
{
	struct download *d = r->download;
	struct sources *s = &r->sources;
	struct lookup_answer found = d->answer;

	if (s->round.count == 0)
		r->unfit = 0;
	if (step->is_retry && !d->shares_lookup)
		lookup_forget(d->lookup);
	if (s->round.count == 0 && found.count > 0) {
		found.unheard++;
		found.failure.kind = PEER_ERR_NONE;
		sources_found(s, &found, 0);
		lookup_inform(d->lookup, s);
	} else {
		(void)lookup_sources(d->lookup,
			&(struct lookup_wish){.sha256 = d->verify.sha256, .patient = true}, s,
			&found);
	}
	for (struct provider *one = s->all; one < s->all + s->round.count; one++)
		one->has_lied = one->has_lied || addr_equal(&one->at, r->source);
}

/* Returns the provider that has delivered a piece that fits, or NULL. */
static const struct addr *ask_providers(struct repair *r)
{
	struct download *d = r->download;

	while (r->error == 0 && !d->is_cancelled) {
		const struct sources_step step = sources_next(&r->sources, r->end, clock_ms());
		if (step.verb == SOURCES_LOOK_UP)
			find_providers(r, &step);
		else if (step.verb == SOURCES_WAIT)
			(void)download_pause(d, step.pause_ms);
		else if (step.verb != SOURCES_ASK)
			break;
		else if (load_piece(r, step.source))
			return &step.source->at;
	}
	return NULL;
}

/* A machine in a line passes bytes on before it has verified them, so it may be innocent. by:
 * the provider of the good piece, or NULL. */
static void name_source(const struct repair *r, const struct addr *by)
{
	struct download *d = r->download;
	const struct addr *source = r->source;
	char from[ADDR_TEXT_MAX] = "the URL", again[ADDR_TEXT_MAX] = "", line[TRANSFER_TEXT_MAX];
	bool is_member = source->port != 0 &&
	                 !addrs_contain(d->answer.providers, d->answer.count, source);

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

/* A download that does not wait for its head to restart does not wait for another provider. */
static struct sources_limits limits_for(const struct sources_limits *own)
{
	uint32_t full_ms = own->full_ms < PATIENCE_MS ? own->full_ms : PATIENCE_MS;

	return (struct sources_limits){.full_ms = full_ms,
		.refused_ms = full_ms,
		.absent_ms = own->restart_ms != 0 ? PATIENCE_MS : 0,
		.providers = TRIED_MAX};
}

int repair_piece(void *download, size_t piece, const struct addr *source, struct addr *by)
{
	struct download *d = download;
	const struct piece_table *table = pieces_table(d->verify.pieces);
	const struct sources_limits limits = limits_for(d->limits);
	struct repair r = {d, piece, piece * table->piece, .source = source};

	r.end = r.first + piece_table_length(table, piece);
	if (r.end == r.first || !d->lookup)
		return 0;
	sources_init(&r.sources, &limits);
	const struct addr *good = ask_providers(&r);
	if (good) {
		*by = *good;
		if (d->verify.repaired < NAMED_MAX)
			name_source(&r, by);
		return 1;
	}
	errno = d->is_cancelled ? ECANCELED : r.error;
	/* It takes two providers to outvote the table. Until then a relay's client must not get the
	 * piece: it could not take that back, but it can load the rest elsewhere. */
	if (errno == 0 && d->verify.file->ring_size > 0 && r.unfit < 2) {
		name_source(&r, NULL);
		errno = EBADMSG;
	}
	return errno ? -1 : 0;
}
