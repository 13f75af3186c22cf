/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The loop of a transfer from another machine. coding/choice.h plans each request.
 *
 *     CODED ◀─▶ PIECE ─▶ OPENING ─▶ LEADING ─▶ RANGES
 *
 * A new plan is made when a window or a piece has ended, when a scout has paid, and when the ranges
 * are down to one connection. After a coded request has failed, a plain one asks the same source.
 */
#include <errno.h>

#include "share/progress/trace.h"
#include "share/download/transfer_impl.h"
#include "share/peers/distance.h"
#include "sys/clock.h"

#define LINE_STEP_MS 15 /* how often step() runs in a line, as it measures round trips */
#define SAMPLE_TRIPS 12 /* new connections need about so many to gain their speed */
#define SCOUT_LEFT   (2 * CHOICE_TRIAL) /* fewer bytes have come before a scout is back */

enum machine_state {
	MACHINE_CODED,   /* windows bring the file */
	MACHINE_PIECE,   /* a plain request ends before the file does */
	MACHINE_OPENING, /* a plain request for all the rest has just begun */
	MACHINE_LEADING, /* it brings the file, and ranges may run beside it */
	MACHINE_RANGES,  /* they have taken its place */
};

struct machine {
	struct transfer *transfer;
	struct windows *windows;
	enum machine_state state;
	struct choice_plan plan;
	struct peer_request plain;
	char header[LINE_HEADER_MAX];
	struct ranges *ranges;                /* NULL: it keeps to one connection */
	unsigned repaired;                    /* pieces, before this transfer */
	uint64_t counted;                     /* the file's size at the last count_bytes() */
	uint64_t measured_us, measured_bytes; /* the pool's, when the choice last heard of ranges */
};

/* ---- Requests ---- */

static const struct peer_request *current(const struct machine *m)
{
	return m->state == MACHINE_CODED ? &windows_front(m->windows)->request : &m->plain;
}

/* Whether the current request has got bytes of the file. */
static bool has_file(const struct machine *m)
{
	return m->state == MACHINE_CODED ? current(m)->head.is_coded : m->plain.is_accepted;
}

static bool is_running(const struct machine *m)
{
	switch (m->state) {
	case MACHINE_CODED: return coded_is_running(windows_front(m->windows)->coded);
	case MACHINE_RANGES: return m->transfer->verify->size < m->transfer->total;
	default: return peer_request_is_running(&m->plain);
	}
}

/* Once the provider has accepted a request, it is busy with this transfer. */
static bool asks_if_idle(const struct transfer *t)
{
	return t->claim && t->claim->if_idle && !t->accepted;
}

static void write_claim(struct machine *m)
{
	const struct transfer *t = m->transfer;
	struct line_claim claim = t->claim ? *t->claim : (struct line_claim){};

	claim.if_idle = asks_if_idle(t);
	line_write_header(&claim, m->header);
}

/* Checks the response, unless that has been done. Returns whether its body is added to the file. */
static bool accept_response(struct machine *m)
{
	struct transfer *t = m->transfer;

	if (t->accepted || t->refusal || !has_file(m))
		return t->accepted;
	t->total = m->state == MACHINE_CODED ? m->windows->file.size : m->plain.total;
	if (!transfer_accept(t, t->total))
		return false;
	m->windows->file.size = t->total;
	write_claim(m);
	return true;
}

static enum peer_take take_bytes(void *arg, const void *data, size_t len)
{
	struct machine *m = arg;

	if (!accept_response(m))
		return PEER_STOP;
	m->transfer->was_coded |= m->state == MACHINE_CODED;
	return transfer_collect(m->transfer, data, len);
}

static struct peer_ask ask_for_rest(struct machine *m)
{
	const struct transfer *t = m->transfer;
	struct peer_ask ask = transfer_ask(t);

	ask.header = t->claim ? m->header : NULL;
	ask.least_rate = t->may_wait ? 0 : PEER_SLOW_RATE;
	ask.take = take_bytes;
	ask.arg = m;
	return ask;
}

/* Notes why the latest bytes have come without a delta. */
static void count_bytes(struct machine *m, enum choice_reason reason)
{
	struct transfer *t = m->transfer;

	if (t->verify->size > m->counted)
		t->reasons[reason] += t->verify->size - m->counted;
	m->counted = t->verify->size;
}

/* Tells the choice what the requests for CHOICE_RANGES have brought, if that has taken so long. */
static void measure_ranges(struct machine *m, uint64_t trips)
{
	const struct peer_pool *pool = m->transfer->pool;
	uint64_t us = clock_monotonic_us() - m->measured_us;

	if (m->plan.kind != CHOICE_RANGES || us < trips * m->windows->file.trip_ms * 1000)
		return;
	choice_plain(m->windows->choice, pool->got_bytes - m->measured_bytes, 0, us);
	m->measured_us += us;
	m->measured_bytes = pool->got_bytes;
}

static void end_requests(struct machine *m)
{
	count_bytes(m, m->plan.reason);
	measure_ranges(m, 1);
	ranges_free(m->ranges);
	m->ranges = NULL;
	peer_request_fini(&m->plain);
	windows_drop(m->windows);
}

static void start_request(struct machine *m)
{
	struct transfer *t = m->transfer;
	struct windows *w = m->windows;
	struct peer_ask ask = ask_for_rest(m);

	end_requests(m);
	if (t->was_coded && t->verify->repaired > m->repaired) /* the coding may be at fault */
		w->choice = NULL;
	w->file.trip_ms = distance_ms(&t->from.ip);
	m->plan = windows_plan(w, ask.first);
	trace_plan(&t->from, &m->plan, ask.first, w->choice, &w->file);
	m->measured_us = clock_monotonic_us();
	m->measured_bytes = t->pool->got_bytes;
	m->state = MACHINE_CODED;
	if (choice_is_coded(&m->plan) && windows_add(w, &m->plan, &ask))
		return;
	uint64_t size = w->file.size != 0 ? w->file.size : UINT64_MAX;
	bool is_piece = m->plan.kind != CHOICE_RANGES && size > ask.first &&
	                m->plan.bytes < size - ask.first;
	m->state = is_piece ? MACHINE_PIECE : MACHINE_OPENING;
	ask.end = is_piece ? ask.first + m->plan.bytes : 0;
	peer_request_start(&m->plain, t->pool, &ask);
}

/* ---- Coded windows ---- */

static void advance_coded(struct machine *m)
{
	struct transfer *t = m->transfer;
	struct windows *w = m->windows;

	if (is_running(m)) {
		if (!asks_if_idle(t))
			windows_ask_ahead(w, ask_for_rest(m));
		return;
	}
	count_bytes(m, windows_end_front(w));
	if (t->verify->size >= w->file.size || coded_has_stalled(windows_front(w)->coded))
		return;
	if (!windows_shift(w, t->verify->size) || t->verify->repaired > m->repaired)
		start_request(m);
}

/* ---- Plain bytes ---- */

static bool has_own_limit(const struct transfer *t)
{
	return t->pool->limit && t->pool->limit->rate != 0;
}

static void begin_leading(struct machine *m)
{
	struct transfer *t = m->transfer;

	m->state = MACHINE_LEADING;
	t->width->trip_ms = m->plan.kind == CHOICE_RANGES ? m->windows->file.trip_ms
	                                                  : distance_ms(&t->from.ip);
	if (!transfer_may_widen(t, &m->plain) || t->width->trip_ms < CHOICE_FAR_MS)
		return;
	/* A member of a line sends no faster than it receives. */
	if (!t->may_wait && !has_own_limit(t))
		width_begin_wide(t->width, t->total - (t->was_coded ? 0 : t->verify->size));
	m->ranges = ranges_new(&m->plain, t->verify->file, t->total, t->width);
}

/* Sends a scout when a rest is over. Returns whether a connection is to be left to one. */
static bool run_scout(struct machine *m)
{
	const struct transfer *t = m->transfer;

	if (m->plan.kind != CHOICE_RANGES || windows_have_scout(m->windows))
		return windows_have_scout(m->windows);
	const struct choice_plan plan = windows_plan(m->windows, t->verify->size);
	if (!choice_is_coded(&plan) && plan.reason != CHOICE_NO_REASON) {
		count_bytes(m, m->plan.reason);
		m->plan.reason = plan.reason;
	}
	bool is_due = choice_is_coded(&plan) && t->verify->size + SCOUT_LEFT <= t->total;
	if (is_due && t->pool->count < t->width->most)
		windows_scout(m->windows, &plan, ask_for_rest(m));
	return is_due;
}

/* Adds what the ranges have brought. Returns false if the transfer has to end. */
static bool run_ranges(struct machine *m)
{
	struct transfer *t = m->transfer;
	const uint8_t *data;

	for (size_t len; (len = ranges_next(m->ranges, &data, clock_ms())) > 0;) {
		peer_request_fini(&m->plain);
		m->state = MACHINE_RANGES;
		if (!transfer_add(t, data, len))
			return false;
	}
	measure_ranges(m, SAMPLE_TRIPS);
	bool returns_to_coding = windows_end_scout(m->windows);
	bool has_scout = !returns_to_coding && run_scout(m);
	bool are_enough = ranges_advance(
		m->ranges, m->state == MACHINE_LEADING, has_scout, clock_ms());
	if (is_running(m) && (returns_to_coding || (m->state == MACHINE_RANGES && !are_enough)))
		start_request(m);
	return true;
}

static void end_plain(struct machine *m)
{
	const struct peer_request *r = &m->plain;
	uint64_t size = m->transfer->verify->size;

	if (!m->windows->choice || !r->is_accepted || r->result != CURLE_OK)
		return;
	if (m->plan.kind != CHOICE_RANGES)
		coded_note_plain(m->windows->choice, r);
	if (m->state == MACHINE_PIECE && size == r->ask.end && size < r->total)
		start_request(m);
}

/* Returns false if the transfer has to end. */
static bool advance_plain(struct machine *m)
{
	/* For CHOICE_RANGES it is known already that the machine has no rate limit. */
	bool is_known = m->plain.is_accepted || m->plan.kind == CHOICE_RANGES;

	if (!is_running(m)) {
		end_plain(m);
		return true;
	}
	if (m->state == MACHINE_OPENING && m->transfer->accepted && is_known)
		begin_leading(m);
	return !m->ranges || run_ranges(m);
}

/* ---- The loop ---- */

/* Waits for the network once. Returns false if the transfer has to end. */
static bool advance(struct machine *m)
{
	struct transfer *t = m->transfer;
	int wait_ms = t->claim ? LINE_STEP_MS : TRANSFER_STEP_MS;
	bool may_widen = m->state == MACHINE_OPENING && m->plan.kind == CHOICE_RANGES &&
	                 t->accepted;

	peer_pool_run(t->pool, windows_are_busy(m->windows) || may_widen ? 0 : wait_ms);
	windows_advance(m->windows);
	/* A provider that ignores the range sends much before the first byte that is new. */
	if (m->plain.is_accepted)
		(void)accept_response(m);
	if (!transfer_flush(t))
		return false;
	if (m->state != MACHINE_CODED)
		return advance_plain(m);
	advance_coded(m);
	return true;
}

static bool explain_failure(const struct machine *m)
{
	struct transfer *t = m->transfer;
	const struct peer_request *r = current(m);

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
	const struct peer_request *r = current(m);

	if (m->state == MACHINE_RANGES)
		return true;
	if (t->refusal)
		return false;
	/* The provider's file is no longer than what we have, so there is nothing more to get. */
	if (peer_request_status(r) == 416 && t->verify->size > 0) {
		verify_begin(t->verify, &t->from);
		return true;
	}
	bool has_all = m->state == MACHINE_CODED ? t->verify->size == m->windows->file.size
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
	if (!peer_request_is_running(current(m)) && current(m)->result == CURLE_OUT_OF_MEMORY)
		t->error = ENOMEM;
	return t->error == 0 && !t->is_stopped && is_whole(m) ? TRANSFER_WHOLE : TRANSFER_FAILED;
}

enum transfer_end transfer_from_machine(struct transfer *t)
{
	struct machine m = {
		t, &t->windows, .repaired = t->verify->repaired, .counted = t->verify->size};

	t->windows.pool = t->pool;
	t->windows.file.is_from_member = t->may_wait;
	t->windows.file.connections = has_own_limit(t) ? 1 : t->width->most;
	enum transfer_end end = run_loop(&m);
	end_requests(&m);
	return end;
}
