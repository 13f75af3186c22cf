/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/fetch/wait.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "share/progress/report.h"
#include "sys/clock.h"
#include "cli/text.h"
#include "cli/waiting.h"
#include "session/connect.h"

#define SAMPLE_MS         30000 /* how long one sample is watched */
#define PAUSE_PER_FILE_MS 100

static uint64_t less(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static bool has_code(const struct fault *f, const char *const *codes)
{
	for (; f->status != 0 && *codes; codes++)
		if (strcmp(f->code, *codes) == 0)
			return true;
	return false;
}

bool wait_may_help(const struct fault *f)
{
	return has_code(
		f, (const char *const[]){"nobody", "notNear", "noProvider", "undelivered", NULL});
}

/* Whether a dht server answers a lookup now. */
static bool is_answered(struct fetch *f)
{
	static const uint8_t nothing[32];
	struct lookup_answer answer;

	return fetch_connect(f) == 0 &&
	       lookup_wait(f->download.lookup, &(struct lookup_wish){.sha256 = nothing}, &answer) ==
	               0;
}

bool wait_for_servers(struct fetch_wait *w)
{
	static const char *const codes[] = {
		"unresolved", "unreachable", "shuttingDown", "noAnswer", NULL};
	struct console *c = &w->fetch->session->console;
	uint64_t begun_ms = clock_ms(), end_ms = begun_ms + w->left_ms;
	char span[TEXT_DURATION_MAX];
	bool is_back = false;

	/* Servers that answer this lookup, but soon fail another one again, were never back. */
	if (w->outage_ms == 0 || begun_ms > w->back_ms + WAIT_OUTAGE_MS ||
		w->fetch->download.grown_ms > w->back_ms)
		w->outage_ms = begun_ms;
	if (w->fetch->download.was_answered && end_ms < w->outage_ms + WAIT_OUTAGE_MS)
		end_ms = w->outage_ms + WAIT_OUTAGE_MS;
	if (!has_code(&c->fault, codes) || w->has_given_up || end_ms <= begun_ms)
		return false;
	text_duration((end_ms - begun_ms + 500) / 1000, span);
	w->fetch->progress(w->fetch->arg, NULL);
	reporter_wait(w->fetch->reporter, c->fault.message);
	console_note(c, "%s: waiting for up to %s", c->fault.message, span);
	while (!is_back && clock_left_ms(end_ms) > 0) {
		poll(NULL, 0, (int)less((uint64_t)clock_left_ms(end_ms), WAIT_PAUSE_MS / 2));
		is_back = is_answered(w->fetch);
	}
	w->back_ms = clock_ms();
	w->left_ms -= less(w->left_ms, w->back_ms - begun_ms);
	w->has_given_up = !is_back;
	if (!is_back)
		return false;
	c->fault = (struct fault){};
	w->fetch->unanswered = 0;
	return true;
}

static uint64_t next_pause_ms(uint64_t last_ms, size_t count)
{
	uint64_t most_ms = less(WAIT_PAUSE_MS + (count - 1) * PAUSE_PER_FILE_MS, SAMPLE_MS);

	return last_ms == 0 ? WAIT_PAUSE_MS : less(last_ms + last_ms / 8, most_ms);
}

static void tell_reason(struct fetch_wait *w, bool are_many)
{
	struct peer_error *refusal = &w->fetch->download.refusal;
	char text[PEER_ERROR_TEXT_MAX], reason[REPORT_REASON_MAX];

	if (refusal->kind == PEER_ERR_NONE) {
		reporter_wait(
			w->fetch->reporter, are_many ? "nobody has the files yet, or delivers them"
						     : "nobody has the file yet, or delivers it");
		return;
	}
	snprintf(reason, sizeof(reason), "%s: %s", peer_error_format(refusal, text),
		peer_error_hint(refusal));
	reporter_wait_for_access(w->fetch->reporter, reason);
	if (!w->has_told_refusal)
		console_note(&w->fetch->session->console, "waiting, because %s", reason);
	w->has_told_refusal = true;
	refusal->kind = PEER_ERR_NONE;
}

bool wait_more(struct fetch_wait *w, const struct wait_files *missing, uint64_t idle_ms)
{
	struct session *s = w->fetch->session;
	bool are_many = missing->count > 1, has_time = w->left_ms > 0;

	w->left_ms -= less(w->left_ms, idle_ms);
	if (w->left_ms == 0)
		return has_time && missing->is_sample;
	if (!s->dht && connect_open(s) != 0)
		return false;
	uint64_t end_ms = clock_ms() + w->left_ms, pause_ms = idle_ms > 0 ? w->pause_ms : 0;
	tell_reason(w, are_many);
	connect_tell_unjoined(s);
	waiting_start("until somebody has %s", are_many ? "the files" : "the file");
	poll(NULL, 0, (int)less(w->left_ms, pause_ms));
	uint64_t wait_ms = less(
		(uint64_t)clock_left_ms(end_ms), missing->is_sample ? SAMPLE_MS : UINT64_MAX);
	int err = wait_ms == 0 ? DHT_ERR_TIMEOUT
	                       : dht_want(s->dht, missing->hashes, missing->count,
					 (uint32_t)wait_ms, NULL, NULL);
	waiting_end();
	w->left_ms = end_ms - less(end_ms, clock_ms());
	w->pause_ms = next_pause_ms(err == DHT_ERR_TIMEOUT ? 0 : pause_ms, missing->count);
	if (w->fetch->download.lookup)
		lookup_forget(w->fetch->download.lookup);
	/* Go on even after an error from the directory: the next attempt will report it. A file may
	 * also have appeared during a long pause. */
	return err == 0 || w->left_ms > 0 || missing->is_sample || pause_ms > WAIT_PAUSE_MS;
}

static int fetch_until_over(struct fetch_wait *w, struct fetch_order order)
{
	struct fault *f = &w->fetch->session->console.fault;
	const struct wait_files missing = {order.hash, .count = 1};
	const struct origin_url *url = order.url;

	w->pause_ms = 0;
	for (;;) {
		uint64_t begun_ms = clock_ms();
		bool is_last = w->left_ms == 0;

		order.url = is_last ? url : NULL;
		if (fetch_file(w->fetch, &order) == 0)
			return 0;
		if (!url && wait_for_servers(w))
			continue;
		if (is_last)
			return f->status;
		if (url && w->fetch->unanswered)
			w->left_ms = 0;
		else if (!wait_may_help(f))
			return f->status;
		*f = (struct fault){};
		if (!wait_more(w, &missing, clock_ms() - begun_ms + 1) && f->status != 0)
			return f->status;
	}
}

int wait_fetch(struct fetch_wait *w, const struct fetch_order *order)
{
	struct fetch *f = w->fetch;

	reporter_begin(f->reporter, REPORTER_FILE, order->hash->bytes, order->to ? order->to : ".");
	int status = fetch_until_over(w, *order);
	dest_close(&f->dest);
	reporter_end(f->reporter, REPORTER_FILE, &f->session->console.fault, !f->unanswered);
	return status;
}
