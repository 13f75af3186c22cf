/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads from a provider: a machine that has proved that it has the whole file. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "share/download/download_impl.h"
#include "sys/clock.h"

#define LOOK_MS 10000  /* between lookups, while the rest would take several times as long */
#define LIAR_MS 600000 /* how long a provider that surely lied is barred for that file */

struct visit {
	struct download *download;
	struct provider *source;
	uint64_t window_ms, window_size; /* at the start of the measurement of its speed */
	uint64_t looked_ms;
	uint64_t transferred; /* at the start of that measurement */
	struct windows *windows;
	bool is_warm; /* the transfer has had time to gain speed */
	/* Once another provider is chosen, it leaves at this time, or at this size. */
	uint64_t leaves_ms, leaves_at;
};

/* Handles a complete file with the wrong hash: reports the provider, and discards its part. */
static enum download_end blame(struct download *d)
{
	struct verify *v = &d->verify;
	bool unknown = verify_begins_unknown(v), sure = !unknown && v->part_count == 1;
	char at[ADDR_TEXT_MAX];

	addr_format(&d->source, at);
	snprintf(d->failure, sizeof(d->failure), "%s sent %s", at,
		unknown ? "bytes that do not match the partial file on the disk"
		: sure  ? "wrong bytes"
			: "wrong bytes, or a provider before it did");
	if (sure || (!unknown && !d->shares_lookup))
		lookup_lied(d->lookup, &d->source);
	if (sure && d->shares_lookup)
		lookup_bar(d->lookup, &(struct peer_error){d->source, PEER_ERR_LIED, 0}, v->sha256,
			LIAR_MS);
	d->note(d->arg, d->failure);
	member_quit(d->member);
	sources_rewound(&d->sources);
	if (verify_blame(v) == 0)
		return DOWNLOAD_GOES_ON;
	d->error = errno;
	return DOWNLOAD_BROKEN;
}

/* In a release, a faster provider pays for all its files. Returns 0 if the size is not known. */
static uint64_t bytes_left(const struct download *d, uint64_t total)
{
	uint64_t size = d->verify.size;

	if (total == UINT64_MAX || total <= size)
		return 0;
	if (d->release && d->release->total > d->release->had + total)
		return d->release->total - d->release->had - size;
	return total - size;
}

static void begin_measurement(struct visit *v, uint64_t now)
{
	v->window_ms = now;
	v->transferred = v->download->transferred;
	v->window_size = v->download->verify.size;
}

/* With several windows or ranges, the file grows by only a part of what arrives. */
static void measure(struct visit *v, uint64_t now)
{
	struct download *d = v->download;
	uint64_t arrived = d->transferred - v->transferred;

	if (v->windows->count > 0)
		arrived = choice_file_bytes(v->windows->choice, arrived);
	lookup_measured(d->lookup, &v->source->at, MAX(arrived, d->verify.size - v->window_size),
		now - v->window_ms);
	lookup_inform(d->lookup, &d->sources);
	begin_measurement(v, now);
}

/* A faster provider may have come. With the present one known, a silent directory costs little. */
static void look_for_more(struct visit *v, uint64_t now)
{
	struct download *d = v->download;
	const struct lookup_wish wish = {.sha256 = d->verify.sha256, .known = v->source->at};
	struct lookup_answer found;

	if (lookup_wait(d->lookup, &wish, &found) == 0)
		sources_found(&d->sources, &found, 0);
	lookup_inform(d->lookup, &d->sources);
	v->looked_ms = now;
}

/* Whether another provider may be faster, and is worth the change. After wrong bytes none is: with
 * fewer parts it is easier to find the provider at fault. */
static bool is_outpaced(struct visit *v, uint64_t now)
{
	struct download *d = v->download;
	uint64_t left = bytes_left(d, v->source->size);
	uint64_t rate = (d->transferred - v->transferred) * 1000 / (now - v->window_ms);

	measure(v, now);
	bool is_at_own_limit = d->limit.rate != 0 && rate > d->limit.rate / 4 * 3;
	if (is_at_own_limit || left < LINE_FILE_MIN || d->verify.blamed_count > 0)
		return false;
	if (now >= v->looked_ms + LOOK_MS && left / (v->source->pace.rate / 1000 + 1) > 3 * LOOK_MS)
		look_for_more(v, now);
	return sources_prefer_other(&d->sources, v->source, left, now);
}

static void begin_leaving(struct visit *v, uint64_t now)
{
	const struct download *d = v->download;
	const struct provider *next = d->sources.round.chosen;
	uint64_t kept = windows_kept(v->windows);
	uint64_t asked = kept > 0 ? v->windows->file.asked - d->verify.size : 0;
	char at[ADDR_TEXT_MAX];

	v->windows->is_closing = true;
	v->leaves_at = d->verify.size + asked;
	v->leaves_ms = now + pace_drain_ms(&v->source->pace, &next->pace, asked,
				     asked - MIN(asked, kept), now);
	addr_format(&next->at, at);
	trace(&v->source->at,
		"changes to %s within %" PRIu64 " ms, because that %s (%" PRIu64
		" kB/s here, %" PRIu64 " kB/s there; %" PRIu64 " kB to go)",
		at, v->leaves_ms - now,
		pace_is_known(&next->pace, now) ? "was faster" : "is not measured yet",
		v->source->pace.rate / 1000, next->pace.rate / 1000,
		bytes_left(d, v->source->size) / 1000);
}

/* A provider that stands in for one file says nothing about the upstream machine. */
static void note_served(struct download *d, const struct transfer *t)
{
	if (t->accepted && d->line.state != MEMBER_FOLLOWING)
		member_served(d->member);
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct visit *v = arg;
	uint64_t now = clock_ms();

	note_served(v->download, t);
	if (!download_step(v->download, t))
		return false;
	if (!v->is_warm && now >= v->download->source_ms +
					   PACE_START_TRIPS * (uint64_t)v->source->pace.trip_ms) {
		v->is_warm = true;
		begin_measurement(v, now);
	}
	bool is_due = v->is_warm && !v->windows->is_closing && now >= v->window_ms + PACE_WINDOW_MS;
	if (is_due && is_outpaced(v, now))
		begin_leaving(v, now);
	return !v->windows->is_closing ||
	       (now < v->leaves_ms && v->download->verify.size < v->leaves_at);
}

/* Another provider of a release's file may be in its line, and would refuse our position. */
static bool needs_claim(const struct download *d, const struct provider *source)
{
	return d->line.state == MEMBER_FIRST &&
	       (!d->release || addr_equal(&source->at, &d->line.head));
}

static enum source_end note_failure(struct download *d, const struct transfer *t)
{
	memcpy(d->failure, t->text, sizeof(d->failure));
	if (t->failure.kind == PEER_ERR_LIED)
		d->file.spoiler = t->from;
	/* Otherwise each of the next files would wait for it too. */
	if (t->failure.kind == PEER_ERR_SILENT && d->shares_lookup)
		lookup_bar(d->lookup, &t->failure, NULL, 0);
	if (t->refusal == verify_no_room)
		return ASKED_TOO_LARGE;
	if (t->was_cut && d->line.is_placed)
		return ASKED_CUT;
	return t->was_slow ? ASKED_TOO_SLOW : ASKED_FAILED;
}

/* The coding may be at fault for wrong bytes. So the provider is asked again, for plain ones. Bad
 * pieces have been repaired already. */
static enum download_end blame_coding(struct visit *v, bool is_whole)
{
	struct download *d = v->download;
	uint64_t from = d->file.coded_from;

	sources_end(&d->sources, v->source, ASKED_LEFT, NULL);
	d->file.is_plain = true;
	d->file.coded_from = UINT64_MAX;
	if (!is_whole)
		return DOWNLOAD_GOES_ON;
	member_quit(d->member);
	sources_restart(&d->sources);
	if (verify_rewind(&d->verify, from) == 0)
		return DOWNLOAD_GOES_ON;
	d->error = errno;
	return DOWNLOAD_BROKEN;
}

/* Handles a request that has not completed the file. */
static enum download_end judge(
	struct visit *v, const struct transfer *t, enum transfer_end how, bool is_probe)
{
	struct download *d = v->download;
	bool is_refused = t->claim && t->failure.kind == PEER_ERR_STATUS &&
	                  t->failure.code == LINE_HTTP_PASSED;
	enum source_end end = ASKED_FAILED;
	bool is_spoiled = how == TRANSFER_WHOLE && d->file.unproved_from < d->verify.size;
	bool is_wrong = how == TRANSFER_WHOLE || t->failure.kind == PEER_ERR_LIED;

	if (is_wrong && !is_spoiled && d->file.coded_from < d->verify.size)
		return blame_coding(v, how == TRANSFER_WHOLE);
	if (how == TRANSFER_LEFT)
		end = ASKED_LEFT;
	else if (is_refused)
		end = ASKED_BUSY;
	else if (how == TRANSFER_FAILED)
		end = note_failure(d, t);
	sources_end(&d->sources, v->source, end, &t->failure);
	if (how == TRANSFER_WHOLE)
		return is_spoiled ? from_line_spoiled(d) : blame(d);
	if (is_refused && !is_probe) {
		member_refused(d->member, &t->failure, clock_ms());
		sources_restart(&d->sources);
	}
	return DOWNLOAD_GOES_ON;
}

enum download_end from_provider(struct download *d, const struct sources_step *step)
{
	struct visit v = {d, step->source, .looked_ms = clock_ms()};
	uint64_t size = v.source->size != UINT64_MAX ? v.source->size : 0;
	bool claims = needs_claim(d, v.source);
	struct line_claim claim = claims ? member_claim(d->member) : (struct line_claim){};
	struct transfer t = {.from = v.source->at,
		.claim = claims || step->is_probe ? &claim : NULL,
		/* One of them lies, and must not hold the download with a rate limit. */
		.doubts_limit = sources_is_disputed(&d->sources, v.source),
		.windows = {download_choice(d, &v.source->at, false), .file.size = size},
		.step = on_step,
		.arg = &v};
	enum transfer_end how;

	if (!verify_trusts(&d->verify, &v.source->at)) {
		sources_distrust(&d->sources, v.source);
		return DOWNLOAD_GOES_ON;
	}
	t.windows.choice->is_offered = v.source->has_coding;
	v.windows = &t.windows;
	begin_measurement(&v, clock_ms());
	claim.if_idle = step->is_probe;
	trace(&v.source->at, "chooses this provider among %zu", d->sources.round.count);
	sources_begin(&d->sources, v.source);
	enum download_end end = download_transfer(d, &t, &how);
	note_served(d, &t);
	if (end == DOWNLOAD_DONE && d->release && d->verify.size >= v.window_size + LINE_FILE_MIN)
		measure(&v, clock_ms());
	return end == DOWNLOAD_GOES_ON ? judge(&v, &t, how, step->is_probe) : end;
}
