/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The loop of a transfer from another machine. windows.h picks each request.
 *
 *     WINDOW ◀─▶ OPENING ─▶ LEADING ─▶ RANGES        and from the last two to the first two
 */
#include <errno.h>

#include "share/download/transfer_impl.h"
#include "sys/clock.h"

#define LINE_STEP_MS 15 /* how often step() runs in a line, as it measures round trips */

enum machine_state {
	MACHINE_WINDOW,  /* a request is coded, or ends before the file does */
	MACHINE_OPENING, /* a plain request for all the rest has just begun */
	MACHINE_LEADING, /* it brings the file, and ranges may run beside it */
	MACHINE_RANGES,  /* they have taken its place */
};

struct machine {
	struct transfer *transfer;
	enum machine_state state;
	struct peer_request request;
	char header[LINE_HEADER_MAX];
	struct ranges *ranges; /* NULL: it keeps to one connection */
	unsigned repaired;     /* pieces, before this transfer */
};

/* ---- One request ---- */

/* Whether the current request has got bytes of the file. */
static bool has_file(const struct machine *m)
{
	return m->transfer->windows.coded ? m->request.head.is_coded : m->request.is_accepted;
}

/* Once the provider has accepted a request, it is busy with this transfer. */
static void write_claim(struct machine *m)
{
	const struct transfer *t = m->transfer;
	struct line_claim claim = t->claim ? *t->claim : (struct line_claim){0};

	claim.if_idle = claim.if_idle && !t->accepted;
	line_write_header(&claim, m->header);
}

/* Checks the response, unless that has been done. Returns whether its body is added to the file. */
static bool accept_response(struct machine *m)
{
	struct transfer *t = m->transfer;

	if (t->accepted || t->refusal || !has_file(m))
		return t->accepted;
	t->total = t->windows.coded ? t->windows.file.size : m->request.total;
	if (!transfer_accept(t, t->total))
		return false;
	write_claim(m);
	return true;
}

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct machine *m = arg;
	struct transfer *t = m->transfer;

	if (!accept_response(m))
		return PEER_STOP;
	t->was_coded = t->was_coded || t->windows.coded;
	return transfer_collect(t, data, len);
}

static void start_request(struct machine *m)
{
	struct transfer *t = m->transfer;
	struct peer_ask ask = transfer_ask(t);

	ask.header = t->claim ? m->header : NULL;
	ask.least_rate = t->may_wait ? 0 : PEER_SLOW_RATE;
	ask.take = take_bytes;
	ask.arg = m;
	ranges_free(m->ranges);
	m->ranges = NULL;
	peer_request_fini(&m->request);
	windows_start(&t->windows, &m->request, t->pool, &ask, t->width);
	m->state = t->windows.is_bounded ? MACHINE_WINDOW : MACHINE_OPENING;
}

static bool is_running(const struct machine *m)
{
	const struct transfer *t = m->transfer;

	if (m->state == MACHINE_RANGES)
		return t->verify->size < t->total;
	return t->windows.coded ? coded_is_running(t->windows.coded)
	                        : peer_request_is_running(&m->request);
}

/* ---- Ranges ---- */

static bool has_own_limit(const struct transfer *t)
{
	return t->pool->limit && t->pool->limit->rate != 0;
}

static void begin_leading(struct machine *m)
{
	struct transfer *t = m->transfer;

	m->state = MACHINE_LEADING;
	if (!transfer_may_widen(t, &m->request))
		return;
	t->width->trip_ms = peer_pool_rtt(t->pool).least_ms;
	if (t->width->trip_ms < WIDTH_FAR_MS)
		return;
	/* A member of a line sends no faster than it receives. */
	if (!t->may_wait && !has_own_limit(t))
		width_begin_wide(t->width, t->total - t->verify->size);
	m->ranges = ranges_new(&m->request, t->verify->file, t->total, t->width);
}

/* Adds what the ranges have brought. Returns false if the transfer has to end. */
static bool run_ranges(struct machine *m)
{
	struct transfer *t = m->transfer;
	const uint8_t *data;

	for (size_t len; (len = ranges_next(m->ranges, &data, clock_ms())) > 0;) {
		peer_request_fini(&m->request);
		m->state = MACHINE_RANGES;
		if (!transfer_add(t, data, len))
			return false;
	}
	bool are_enough = ranges_advance(m->ranges, m->state == MACHINE_LEADING, clock_ms());
	if (m->state == MACHINE_RANGES && is_running(m) && !are_enough) {
		t->accepted = false;
		start_request(m);
	}
	return true;
}

/* ---- Windows ---- */

/* Finds out for the next window whether several connections may help. */
static void note_distance(const struct machine *m)
{
	const struct transfer *t = m->transfer;
	const struct peer_request *r = &m->request;

	if (!m->ranges && peer_request_is_running(r) && !r->is_paused)
		t->width->trip_ms = peer_pool_rtt(t->pool).least_ms;
	if (r->head.is_limited || has_own_limit(t) || (m->state == MACHINE_LEADING && !m->ranges))
		t->width->is_single = true;
}

/* Starts the next window, if it is due. */
static void advance_windows(struct machine *m)
{
	struct transfer *t = m->transfer;
	struct windows *w = &t->windows;

	if (w->is_bounded || w->wide.is_on)
		note_distance(m);
	bool ends_wide = w->wide.is_on && t->verify->size > w->wide.until && t->width->is_single;
	if (is_running(m) ? !ends_wide : !windows_end(w, &m->request, t->verify->size))
		return;
	if (t->was_coded && t->verify->repaired > m->repaired) /* the coding may be at fault */
		w->choice = NULL;
	start_request(m);
}

/* ---- The loop ---- */

/* Waits for the network once. Returns false if the transfer has to end. */
static bool advance(struct machine *m)
{
	struct transfer *t = m->transfer;
	int wait_ms = t->claim ? LINE_STEP_MS : TRANSFER_STEP_MS;

	peer_pool_run(t->pool, coded_is_busy(t->windows.coded) ? 0 : wait_ms);
	if (t->windows.coded)
		coded_advance(t->windows.coded);
	/* A provider that ignores the range sends much before the first byte that is new. */
	if (m->request.is_accepted)
		(void)accept_response(m);
	if (!transfer_flush(t))
		return false;
	if (m->state == MACHINE_OPENING && t->accepted && is_running(m))
		begin_leading(m);
	if (m->ranges && is_running(m) && !run_ranges(m))
		return false;
	advance_windows(m);
	return true;
}

static bool explain_failure(const struct machine *m)
{
	struct transfer *t = m->transfer;
	const struct peer_request *r = &m->request;

	if (r->flaw)
		return transfer_complain(t, " %s", r->flaw);
	t->failure = peer_request_error(r);
	if (has_file(m))
		t->failure = (struct peer_error){t->from, PEER_ERR_STOPPED, 0};
	t->was_slow = r->result == CURLE_OPERATION_TIMEDOUT;
	t->was_cut = has_file(m) && !t->was_slow;
	if (t->was_slow || t->was_cut)
		return transfer_complain(t, " stopped: %s", curl_easy_strerror(r->result));
	peer_error_format(&t->failure, t->text);
	return false;
}

/* Whether the provider has sent all that it has. */
static bool is_whole(const struct machine *m)
{
	struct transfer *t = m->transfer;
	const struct peer_request *r = &m->request;

	if (m->state == MACHINE_RANGES)
		return true;
	if (t->refusal)
		return false;
	/* The provider's file is no longer than what we have, so there is nothing more to get. */
	if (peer_request_status(r) == 416 && t->verify->size > 0) {
		verify_begin(t->verify, &t->from);
		return true;
	}
	bool has_all = t->windows.coded ? t->verify->size == t->windows.file.size
	                                : r->result == CURLE_OK && r->is_accepted;
	return has_all || explain_failure(m);
}

static enum transfer_end run_loop(struct machine *m)
{
	struct transfer *t = m->transfer;

	write_claim(m);
	start_request(m);
	while (is_running(m) && advance(m))
		if (is_running(m) && !t->step(t->arg, t))
			return TRANSFER_LEFT;
	if (!peer_request_is_running(&m->request) && m->request.result == CURLE_OUT_OF_MEMORY)
		t->error = ENOMEM;
	return t->error == 0 && !t->is_stopped && is_whole(m) ? TRANSFER_WHOLE : TRANSFER_FAILED;
}

enum transfer_end transfer_from_machine(struct transfer *t)
{
	struct machine m = {t, .repaired = t->verify->repaired};
	enum transfer_end end = run_loop(&m);

	ranges_free(m.ranges);
	peer_request_fini(&m.request);
	windows_fini(&t->windows);
	return end;
}
