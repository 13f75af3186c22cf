/* SPDX-License-Identifier: BSD-2-Clause */
/* Downloads from holders: machines that have proved that they have the whole file. */
#include <errno.h>
#include <stdio.h>

#include "share/download/download_impl.h"
#include "sys/clock.h"

#define LIAR_MS 600000 /* how long a provider that surely lied is barred for that file */
/* Try another provider only if the rest of the download would take longer than this
 * (pace_choose()). */
#define WORTH_MS 2000
/* Higher for a relay: each further provider could corrupt a file that is partly sent to the
 * client. */
#define WORTH_HURRIED_MS 10000

struct holder {
	struct addr at;
	uint64_t size;
	bool is_near; /* it is in this machine's zone */
	bool was_asked;
	bool is_busy; /* it has refused a trial, as it sends the file to another machine */
	bool was_cut; /* it has closed the connection once */
};

/* The machines that have the whole file (holders), from one lookup. */
struct holders {
	struct download *download;
	struct holder others[LOOKUP_PROVIDERS], current;
	size_t count;
	size_t next; /* index in `others` of the next to use; NONE: the best */
	/* time and file size at the start of the speed measurement */
	uint64_t window_ms, window_size;
};

#define NONE LOOKUP_PROVIDERS

/* Handles a complete file with the wrong hash: reports the provider, and discards its part. */
static enum download_end blame(struct download *d)
{
	struct verify *a = &d->verify;
	bool unknown = verify_begins_unknown(a), sure = !unknown && a->part_count == 1;
	char at[ADDR_TEXT_MAX];

	addr_format(&d->source, at);
	snprintf(d->failure, sizeof(d->failure), "%s sent %s", at,
		unknown ? "bytes that do not match the partial file on the disk"
		: sure  ? "wrong bytes"
			: "wrong bytes, or a provider before it did");
	if (sure || (!unknown && !d->hurried))
		lookup_lied(d->lookup, &d->source);
	if (sure && d->hurried)
		lookup_bar(d->lookup, &(struct peer_error){d->source, PEER_ERR_LIED, 0}, a->sha256,
			LIAR_MS);
	d->note(d->arg, d->failure);
	d->line.is_off = true;
	member_passed(d);
	if (verify_blame(a) == 0)
		return DOWNLOAD_GOES_ON;
	d->error = errno;
	return DOWNLOAD_BROKEN;
}

/* In a release, a faster holder pays for all its files. Returns 0 if the size is not known. */
static uint64_t bytes_left(const struct holders *h)
{
	const struct download *d = h->download;
	uint64_t size = d->verify.size;

	if (h->current.size == UINT64_MAX || h->current.size <= size)
		return 0;
	if (d->release && d->release->total > d->release->had + h->current.size)
		return d->release->total - d->release->had - size;
	return h->current.size - size;
}

/* Records the current holder's speed, and sets h->next if another holder may be faster. */
static void compare(struct holders *h, uint64_t now)
{
	const struct download *d = h->download;
	uint64_t size = d->verify.size;
	struct pace paces[LOOKUP_PROVIDERS];

	lookup_measured(d->lookup, &h->current.at, size - h->window_size, now - h->window_ms);
	const struct pace current = lookup_pace(d->lookup, &h->current.at);
	h->window_ms = now;
	h->window_size = size;
	if (d->limit.rate != 0 && current.rate > d->limit.rate / 4 * 3)
		return;
	/* Do not switch near the end, nor after wrong bytes: with fewer parts it is easier to find
	 * the provider at fault. */
	uint64_t left = bytes_left(h);
	if (left < LINE_FILE_MIN || d->verify.blamed_count > 0)
		return;
	for (size_t i = 0; i < h->count; i++) {
		const struct holder *one = &h->others[i];
		paces[i] = one->size == h->current.size && one->is_near >= h->current.is_near &&
		                           !one->is_busy && !lookup_lies(d->lookup, &one->at)
		                   ? lookup_pace(d->lookup, &one->at)
		                   : (struct pace){0, CLOCK_NEVER};
	}
	size_t next = pace_choose(
		&current, paces, h->count, left, d->hurried ? WORTH_HURRIED_MS : WORTH_MS, now);
	h->next = next < h->count ? next : NONE;
}

/* A member may also ask a holder for one file of a release, which its source does not have. */
static bool is_first(const struct download *d)
{
	return d->line.is_placed && !d->line.is_lacking;
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct holders *h = arg;
	struct download *d = h->download;
	uint64_t now = clock_ms();

	/* Measure the round-trip time to the holder. The next machine in the line compares its own
	 * with it, to tell whose link is congested. */
	if (is_first(d) && d->line.addresses.count > 0)
		member_check(d, d->release ? &d->line.head : &d->source, now);
	if (now >= h->window_ms + PACE_WINDOW_MS)
		compare(h, now);
	return download_step(d, t) && h->next == NONE;
}

static void note_failure(struct download *d, struct round *r, const struct transfer *t)
{
	memcpy(d->failure, t->text, sizeof(d->failure));
	r->too_large += t->refusal == verify_no_room;
	if (t->failure.kind > r->failure.kind)
		r->failure = t->failure;
	if (t->failure.kind == PEER_ERR_LIED)
		d->spoiler = t->from;
	/* Bar a provider that timed out. Otherwise each of the next files would wait for it too. */
	if (t->failure.kind == PEER_ERR_SILENT && d->hurried)
		lookup_bar(d->lookup, &t->failure, NULL, 0);
}

/* Downloads the missing bytes from the current holder, and puts it back into `others` if it may be
 * asked again. is_trial: the purpose is only to measure its speed, so the holder shall refuse if it
 * is sending the file to another machine. */
static enum download_end take_from(struct holders *h, struct round *r, bool is_trial)
{
	struct download *d = h->download;
	struct holder *one = &h->current;
	/* Another holder of a release's file may be in its line, and would refuse our position. */
	bool claims = is_first(d) && (!d->release || addr_equal(&one->at, &d->line.head));
	struct line_claim claim = claims ? member_claim(d) : (struct line_claim){0};
	struct transfer t = {.from = one->at, .step = on_step, .arg = h};
	enum transfer_end how;

	claim.if_idle = is_trial;
	if (claims || is_trial)
		t.claim = &claim;
	if (!d->line.is_lacking)
		member_become(d, LINE_FIRST);
	h->window_ms = clock_ms();
	h->window_size = d->verify.size;
	enum download_end end = download_transfer(d, &t, &how);
	if (!d->release)
		line_client_cancel(&d->call);
	bool refused = t.claim && t.failure.kind == PEER_ERR_STATUS &&
	               t.failure.code == LINE_HTTP_PASSED;
	if (end == DOWNLOAD_DONE && d->release && d->verify.size >= h->window_size + LINE_FILE_MIN)
		lookup_measured(d->lookup, &one->at, d->verify.size - h->window_size,
			clock_ms() - h->window_ms);
	if (end != DOWNLOAD_GOES_ON)
		return end;
	if (how == TRANSFER_WHOLE) {
		r->is_void = d->line.unproved_from < d->verify.size;
		return r->is_void ? member_spoiled(d) : blame(d);
	}
	if (refused && !is_trial) {
		member_passed(d);
		r->is_void = true;
	} else if (refused || how == TRANSFER_LEFT) {
		one->is_busy = refused;
		h->others[h->count++] = *one;
	} else if (d->line.is_placed && t.was_cut && !one->was_cut) {
		/* The holder may have closed the connection because another machine of the line
		 * has overtaken this one. Ask once more: its response will say so. */
		one->was_cut = true;
		h->others[h->next = h->count++] = *one;
	} else {
		h->next = NONE;
		note_failure(d, r, &t);
	}
	return end;
}

/* Ranks two holders. Those that have sent wrong bytes come last. Reported sizes are not trusted, so
 * the smallest comes first: a lie then costs least. */
static bool is_better(const struct download *d, const struct holder *a, const struct holder *b)
{
	bool lies = lookup_lies(d->lookup, &a->at);

	if (lies != lookup_lies(d->lookup, &b->at))
		return !lies;
	if (a->size != b->size)
		return a->size < b->size;
	if (a->is_near != b->is_near)
		return a->is_near;
	if (a->is_busy != b->is_busy)
		return b->is_busy;
	uint64_t rate_a = lookup_pace(d->lookup, &a->at).rate,
		 rate_b = lookup_pace(d->lookup, &b->at).rate;
	if (rate_a != rate_b)
		return rate_a > rate_b;
	return d->line.is_placed && addr_equal(&a->at, &d->line.head);
}

/* Makes the next holder the current one. */
static void take_next(struct holders *h)
{
	size_t next = h->next == NONE ? 0 : h->next;

	for (size_t i = 1; i < h->count && h->next == NONE; i++)
		if (is_better(h->download, &h->others[i], &h->others[next]))
			next = i;
	h->current = h->others[next];
	h->count--;
	memmove(&h->others[next], &h->others[next + 1], (h->count - next) * sizeof(h->current));
	h->next = NONE;
}

enum download_end from_provider(struct download *d, struct round *r)
{
	struct holders h = {.download = d, .count = d->answer.count, .next = NONE};
	enum download_end end = DOWNLOAD_GOES_ON;

	for (size_t i = 0; i < h.count; i++) {
		h.others[i] = (struct holder){.at = d->answer.providers[i],
			.size = d->answer.sizes[i],
			.is_near = d->answer.is_near[i]};
		r->found[r->found_count++] = h.others[i].at;
	}
	while (h.count > 0 && end == DOWNLOAD_GOES_ON && !r->is_void) {
		bool was_chosen = h.next != NONE;
		take_next(&h);
		if (!verify_trusts(&d->verify, &h.current.at))
			continue;
		bool is_new = !h.current.was_asked;
		r->asked += is_new;
		h.current.was_asked = true;
		end = take_from(&h, r, was_chosen && is_new);
	}
	return end;
}
