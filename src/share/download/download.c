/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/download/download.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "share/download/download_impl.h"
#include "sys/clock.h"

/* Give up after this many rounds (passes over all providers) without progress. */
#define IDLE_ROUNDS   3
#define IDLE_MS       5000   /* or after one such round that took this long */
#define PAUSE_MS      500    /* pause after the first such round; later ones are longer */
#define STEP_MIN      4096   /* fewer bytes in a round are no progress */
#define FULL_MS       600000 /* how long to wait for a provider at its connection limit */
#define REFUSED_MS    5000   /* how long, if it refuses without saying why */
#define HURRIED_MS    5000   /* time limit for waits and retries with download.hurried */
#define FULL_PAUSE_MS 250    /* first retry delay; it grows to four times this */
#define CONNECTIONS   8L     /* kept open for the next file */

/* The state that is kept from one pass over the providers (a round) to the next. */
struct run {
	bool proved;      /* some provider has proved that it has the file */
	unsigned idle;    /* consecutive rounds without progress */
	unsigned waits;   /* consecutive waits for an overloaded provider */
	uint64_t full_ms; /* when the first of these waits began */
};

/* ---- One transfer ---- */

bool download_step(struct download *d, const struct transfer *t)
{
	if (d->verify.size != d->grown_size) {
		d->grown_size = d->verify.size;
		d->grown_ms = clock_ms();
	}
	member_tell(d, t);
	d->is_cancelled = d->is_cancelled || !d->step(d->arg, t);
	return !d->is_cancelled;
}

enum download_end download_transfer(struct download *d, struct transfer *t, enum transfer_end *how)
{
	t->multi = d->multi;
	t->client = d->client;
	t->limit = &d->limit;
	t->verify = &d->verify;
	d->source = t->from;
	(void)download_step(d, NULL); /* a short transfer may end before its first step */
	*how = transfer_run(t);
	member_tell(d, t);
	if (*how == TRANSFER_BROKEN) {
		d->error = t->error;
		return d->is_cancelled ? DOWNLOAD_CANCELLED : DOWNLOAD_BROKEN;
	}
	if (*how == TRANSFER_WHOLE && verify_is_right(&d->verify))
		return DOWNLOAD_DONE;
	return d->is_cancelled ? DOWNLOAD_CANCELLED : DOWNLOAD_GOES_ON;
}

/* Finishes a file that may be complete already, from an earlier run. */
static enum download_end settle(struct download *d)
{
	enum verify_result result = verify_settle(&d->verify);

	if (result != VERIFY_BROKEN)
		return result == VERIFY_OK && verify_is_right(&d->verify) ? DOWNLOAD_DONE
		                                                          : DOWNLOAD_GOES_ON;
	d->error = errno;
	return d->is_cancelled ? DOWNLOAD_CANCELLED : DOWNLOAD_BROKEN;
}

/* ---- One round: a pass over all providers ---- */

/* Tries each provider once. A lookup returns only the first few that answer. If those do not
 * deliver, another one asks for more. */
static enum download_end run_round(struct download *d, struct round *r)
{
	enum download_end end;
	size_t before;

	r->begun_ms = clock_ms();
	r->size = d->verify.size;
	r->taken_back = d->verify.taken_back;
	do {
		const struct lookup_wish wish = {.sha256 = d->verify.sha256,
			.patient = !d->hurried || d->verify.size > 0,
			.except = r->found,
			.except_count = r->found_count};
		before = r->found_count;
		d->error = lookup_wait(d->lookup, &wish, &d->answer);
		if (member_learn_zone(d) && d->answer.named > 1)
			d->error = lookup_wait(d->lookup, &wish, &d->answer);
		d->was_answered = d->was_answered || d->error == 0;
		if (d->answer.failure.kind > r->failure.kind)
			r->failure = d->answer.failure;
		from_pieces_table(d);
		if (!download_step(d, NULL))
			return DOWNLOAD_CANCELLED;
		/* Without a provider, only the hash can say whether the file is complete. */
		if ((verify_is_complete(&d->verify) ||
			    (d->answer.count == 0 && !d->verify.file->has_table)) &&
			(end = settle(d)) != DOWNLOAD_GOES_ON)
			return end;
		r->is_void = member_join_holder(d);
		end = r->is_void ? DOWNLOAD_GOES_ON : from_provider(d, r);
	} while (end == DOWNLOAD_GOES_ON && !r->is_void && r->found_count > before &&
		 d->answer.unheard > 0 && r->found_count + LOOKUP_PROVIDERS <= ROUND_MAX &&
		 (!d->hurried || d->verify.size > 0 || clock_ms() - r->begun_ms < 2 * HURRIED_MS));
	return end;
}

/* ---- From round to round ---- */

enum download_end download_pause(struct download *d, unsigned ms)
{
	uint64_t end_ms = clock_ms() + ms;

	for (int left; (left = clock_left_ms(end_ms)) > 0;) {
		if (!download_step(d, NULL))
			return DOWNLOAD_CANCELLED;
		poll(NULL, 0, left < TRANSFER_STEP_MS ? left : TRANSFER_STEP_MS);
	}
	return DOWNLOAD_GOES_ON;
}

/* Whether to retry later because a provider is, or may be, at its connection limit. */
static bool shall_wait(struct download *d, struct run *run, const struct peer_error *t)
{
	uint64_t most_ms = t->kind == PEER_ERR_FULL ? (d->hurried ? HURRIED_MS : FULL_MS)
	                   : t->kind == PEER_ERR_REFUSED && !d->hurried ? REFUSED_MS
	                                                                : 0;
	char text[PEER_ERROR_TEXT_MAX], line[PEER_ERROR_TEXT_MAX + 20];

	if (most_ms == 0)
		return false;
	if (run->waits == 0)
		run->full_ms = clock_ms();
	if (run->waits++ == 0 && t->kind == PEER_ERR_FULL && !d->hurried) {
		snprintf(line, sizeof(line), "%s: waiting", peer_error_format(t, text));
		d->note(d->arg, line);
	}
	return clock_ms() - run->full_ms < most_ms;
}

/* Decides what to do after a pass over the providers has not completed the file. */
static enum download_end judge(struct download *d, struct run *run, const struct round *r)
{
	struct verify *a = &d->verify;

	run->proved = run->proved || r->found_count > 0;
	if (r->found_count > 0 && r->asked == 0 && verify_step_back(a))
		return DOWNLOAD_GOES_ON;
	if (a->size >= r->size + STEP_MIN || a->taken_back > r->taken_back) {
		run->idle = run->waits = 0;
		d->head_gone_ms = 0;
		return DOWNLOAD_GOES_ON;
	}
	if (shall_wait(d, run, &r->failure))
		return download_pause(d, FULL_PAUSE_MS * (run->waits < 4 ? run->waits : 4));
	if (r->found_count == 0 && !d->error && member_awaits_head(d))
		return download_pause(d, FULL_PAUSE_MS);
	if (!run->proved || (d->error && !d->hurried))
		return d->error ? DOWNLOAD_NO_DIRECTORY : DOWNLOAD_NO_PROVIDER;
	if (r->too_large > 0 && r->too_large == r->asked)
		return DOWNLOAD_NO_ROOM;
	if (++run->idle < IDLE_ROUNDS && !d->hurried && clock_ms() - r->begun_ms < IDLE_MS)
		return download_pause(d, PAUSE_MS * run->idle);
	/* The trusted providers deliver nothing. If a distrusted one may be innocent, give it
	 * another chance. */
	run->idle = 0;
	return r->asked < r->found_count && verify_doubts_blame(a) && verify_step_back(a)
	               ? DOWNLOAD_GOES_ON
	               : DOWNLOAD_UNDELIVERED;
}

/* Makes one pass over the providers. If they are then given up, falls back to the URL. */
static enum download_end go_on(struct download *d, struct run *run)
{
	struct round r = {0};
	enum download_end end = run_round(d, &r);

	if (end != DOWNLOAD_GOES_ON || r.is_void)
		return end;
	end = judge(d, run, &r);
	if (end == DOWNLOAD_NO_PROVIDER && d->await && d->await(d->arg))
		return DOWNLOAD_GOES_ON;
	if (!d->url || (end != DOWNLOAD_NO_DIRECTORY && end != DOWNLOAD_NO_PROVIDER &&
			       end != DOWNLOAD_UNDELIVERED))
		return end;
	*run = (struct run){0};
	return from_url(d, end == DOWNLOAD_NO_DIRECTORY);
}

/* A member of a release's line needs no provider, except for the table of a large file's pieces. */
static enum download_end prepare_in_release(struct download *d)
{
	uint64_t size = d->release->file_size;

	if (member_source(d) && (size == 0 || size >= PIECES_FILE_MIN)) {
		(void)lookup_wait(
			d->lookup, &(struct lookup_wish){.sha256 = d->verify.sha256}, &d->answer);
		from_pieces_table(d);
	}
	return size > 0 && d->verify.size >= size ? settle(d) : DOWNLOAD_GOES_ON;
}

enum download_end download_run(struct download *d)
{
	/* What is there of a large file is verified later, when its table may be known. */
	enum download_end end = d->verify.size < PIECES_FILE_MIN && verify_is_right(&d->verify)
	                                ? DOWNLOAD_DONE
	                                : DOWNLOAD_GOES_ON;
	struct run run = {0};

	if (!d->multi && (d->multi = curl_multi_init()))
		curl_multi_setopt(d->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS);
	d->error = ENOMEM;
	if (!d->multi)
		return DOWNLOAD_BROKEN;
	d->is_cancelled = false;
	d->verify.repair = from_pieces_repair;
	d->verify.repair_arg = d;
	d->spoiler.port = 0;
	d->url_ms = 0;
	d->failure[0] = '\0';
	d->grown_size = d->verify.size;
	member_begin(d);
	if (end == DOWNLOAD_GOES_ON && !d->lookup && (end = settle(d)) == DOWNLOAD_GOES_ON)
		end = from_url(d, true);
	if (d->release && end == DOWNLOAD_GOES_ON)
		end = prepare_in_release(d);
	while (end == DOWNLOAD_GOES_ON) {
		end = from_line(d);
		if (end == DOWNLOAD_GOES_ON)
			end = go_on(d, &run);
		/* Clear the table of peers, so that providers that failed are tried again. Skip
		 * this if a client is waiting (d->hurried): d->lookup is then shared with
		 * many other downloads, and there is no time for retries. */
		if (end == DOWNLOAD_GOES_ON && !d->hurried)
			lookup_forget(d->lookup);
	}
	/* Only now is the table proved that the pieces did not fit. */
	if (end == DOWNLOAD_DONE && d->spoiler.port != 0 && d->verify.file->has_table)
		lookup_lied(d->lookup, &d->spoiler);
	member_end(d, end == DOWNLOAD_DONE);
	return end;
}

void download_fini(struct download *d)
{
	if (d->multi)
		curl_multi_cleanup(d->multi);
	if (d->repairs)
		curl_multi_cleanup(d->repairs);
	d->multi = d->repairs = NULL;
	line_client_fini(&d->call);
}
