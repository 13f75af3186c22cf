/* SPDX-License-Identifier: BSD-2-Clause */
/* A download as a member of a line of machines, each of which passes the file to the next
 * while it arrives. line/rules.h makes the decisions, and this file does the I/O. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "share/download/download_impl.h"
#include "sys/clock.h"

#define JOIN_MS     50 /* backoff per join, from the third on */
#define SPOILED_MAX 2  /* stop joining after so many lines with wrong bytes */
#define ASKED_MAX   3  /* most busy holders to ask before settling for the first */
#define CUTS_MAX    2  /* leave an upstream machine after so many early disconnects */
#define TELL_BYTES  32768
#define TELL_MOST                                                                                  \
	((uint64_t)1 << 20) /* on a fast link, progress is told in steps of up to this             \
	                     */
#define TELL_MS    10
#define ADVANCE_MS 10
#define LATER_MS   20

/* The position to report while in no line. Only machines at higher positions are served, so this
 * one serves none. */
static const struct line_place outside = {.number = UINT32_MAX};

/* ---- Reporting to this machine's dht share, which passes the file on ---- */

static void send_status(struct download *d, uint64_t now)
{
	struct membership *m = &d->line;

	m->status.size = d->verify.size;
	m->status.place = m->is_placed ? m->watch.ticket.place : outside;
	line_describe(&m->watch, &m->status, now);
	m->told_ms = now;
	if (m->addresses.count > 0)
		d->outlet.tell(d->outlet.arg, &m->status);
}

void member_become(struct download *d, enum line_role role)
{
	d->line.status.role = role;
	send_status(d, clock_ms());
}

void member_tell(struct download *d, const struct transfer *t)
{
	struct membership *m = &d->line;
	uint64_t now = clock_ms(), size = d->verify.size;
	bool is_news = t && t->accepted && t->total != m->status.total;

	if (is_news)
		m->status.total = t->total;
	if (m->status.role == LINE_MEMBER && m->status.is_waiting != m->watch.source.is_waiting)
		is_news = true;
	if (is_news || size >= m->status.size + TELL_MOST ||
		(size >= m->status.size + TELL_BYTES && now > m->told_ms) ||
		(size != m->status.size && now >= m->told_ms + TELL_MS))
		send_status(d, now);
}

void member_open(struct download *d, uint64_t total)
{
	struct membership *m = &d->line;

	if (m->is_open)
		return;
	m->is_open = true;
	if (!d->outlet.open || !d->outlet.open(d->outlet.arg, total, &m->addresses))
		m->addresses.count = 0;
}

void member_begin(struct download *d)
{
	d->line = (struct membership){.is_off = !d->joins_lines,
		.unproved_from = UINT64_MAX,
		.joins.size = d->verify.size};
}

void member_end(struct download *d, bool is_right)
{
	line_client_cancel(&d->call);
	d->line.is_placed = false;
	d->line.status.total = d->verify.size;
	member_become(d, is_right ? LINE_WHOLE : LINE_MEMBER);
}

/* ---- Joining a line ---- */

static unsigned common_bits(const struct ip *a, const struct ip *b)
{
	unsigned bits = 0;

	while (bits < 128 && !((a->b[bits / 8] ^ b->b[bits / 8]) & (0x80 >> bits % 8)))
		bits++;
	return bits;
}

/* This machine's serving address that shares the longest prefix with `other`. Port 0: it has
 * none. */
static struct addr own_address(const struct membership *m, const struct ip *other)
{
	struct addr best = {0};

	for (size_t i = 0; i < m->addresses.count; i++)
		if (i == 0 ||
			common_bits(&m->addresses.at[i].ip, other) > common_bits(&best.ip, other))
			best = m->addresses.at[i];
	return best;
}

/* Filters the upstream machines that the line's head has listed: removes our own address,
 * addresses outside the allowed networks, and machines that have sent wrong bytes. The head is not
 * trusted, and could name any address. */
static void sift(struct download *d, struct line_ticket *t, const struct addr *self)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->count; i++)
		if (!addr_equal(&t->before[i], self) &&
			lookup_allows(d->lookup, &t->before[i].ip) &&
			!lookup_lies(d->lookup, &t->before[i]))
			t->before[kept++] = t->before[i];
	t->count = kept;
}

/* Asks the head of a line for a position in it. Returns the HTTP status, or 0 without a valid
 * response. */
static long ask_for_place(struct download *d, const struct addr *head, bool loads, bool if_idle)
{
	struct membership *m = &d->line;
	const struct line_join join = {own_address(m, &head->ip), if_idle, m->spoiled_line};
	char *text = line_write_join(&join);
	struct line_ticket ticket;

	if (!text)
		return 0;
	m->is_placed = false;
	member_become(d, LINE_JOINING);
	line_client_start(&d->call, head, d->verify.sha256, text);
	free(text);
	while (line_client_is_running(&d->call))
		line_client_advance(&d->call, TRANSFER_STEP_MS);
	m->is_placed = d->call.status == 200 &&
	               line_read_ticket(d->call.text, d->call.len, &ticket);
	if (m->is_placed) {
		ticket.place.is_leaf = join.member.port == 0;
		sift(d, &ticket, &join.member);
		if (loads)
			ticket.before[ticket.count++] = *head;
		line_follow(&m->watch, &ticket, d->verify.size, clock_ms());
		m->head = *head;
		m->head_loads = loads;
		m->status.total = ticket.total;
	}
	member_become(d, LINE_MEMBER);
	return m->is_placed || d->call.status != 200 ? d->call.status : 0;
}

/* Counts an attempt to join a line, and backs off. Returns false if no more are allowed. */
static bool may_join(struct download *d)
{
	struct membership *m = &d->line;

	m->is_off = m->is_off || !line_may_join(&m->joins, d->verify.size);
	if (!m->is_off && m->joins.count > 2)
		(void)download_pause(d, JOIN_MS * m->joins.count);
	return !m->is_off;
}

bool member_join(struct download *d, const struct addr *head, bool loads)
{
	return may_join(d) && ask_for_place(d, head, loads, false) == 200;
}

/* Ranks two candidates for the head of the line, so that all machines in a rack choose the same:
 * the nearest by address prefix, up to /24 or /64, and then the lowest address. */
static bool is_nearer(const struct membership *m, const struct addr *a, const struct addr *b)
{
	const struct addr *both[] = {a, b};
	unsigned bits[2];

	for (size_t i = 0; i < 2; i++) {
		struct addr own = own_address(m, &both[i]->ip);
		unsigned rack = ip_is_v4(&both[i]->ip) ? 96 + 24 : 64;
		bits[i] = own.port ? common_bits(&own.ip, &both[i]->ip) : 0;
		bits[i] = bits[i] < rack ? bits[i] : rack;
	}
	return bits[0] != bits[1] ? bits[0] > bits[1] : addr_cmp(a, b) < 0;
}

/* Lists the providers that could be the head of the line, best first. Returns how many; 0 if too
 * little of the file is left for a line. */
static size_t find_heads(struct download *d, struct addr out[static LOOKUP_PROVIDERS])
{
	const struct lookup_answer *a = &d->answer;
	uint64_t total = UINT64_MAX;
	size_t count = 0;

	for (size_t i = 0; i < a->count; i++)
		if (a->sizes[i] < total && !lookup_lies(d->lookup, &a->providers[i]))
			total = a->sizes[i];
	if (total == UINT64_MAX || total < d->verify.size + LINE_FILE_MIN)
		return 0;
	member_open(d, total);
	for (size_t i = 0; i < a->count; i++) {
		if (a->sizes[i] != total || lookup_lies(d->lookup, &a->providers[i]))
			continue;
		size_t at = count++;
		for (; at > 0 && is_nearer(&d->line, &a->providers[i], &out[at - 1]); at--)
			out[at] = out[at - 1];
		out[at] = a->providers[i];
	}
	return count;
}

bool member_join_holder(struct download *d)
{
	struct membership *m = &d->line;
	struct addr heads[LOOKUP_PROVIDERS];
	size_t count = m->is_off || m->is_placed || m->has_no_head ? 0 : find_heads(d, heads);
	const struct addr *busy = NULL;

	if (count == 0 || !may_join(d))
		return false;
	for (size_t i = 0, asked = 0; i < count && asked < ASKED_MAX && !m->is_placed; i++)
		if (ask_for_place(d, &heads[i], false, count > 1) == LINE_HTTP_PASSED &&
			asked++ == 0)
			busy = &heads[i];
	if (!m->is_placed && busy)
		(void)ask_for_place(d, busy, false, false);
	m->has_no_head = !m->is_placed;
	return m->is_placed && line_source(&m->watch);
}

void member_passed(struct download *d)
{
	struct membership *m = &d->line;

	m->was_passed = m->is_placed;
	m->is_placed = false;
	member_become(d, m->is_off ? LINE_MEMBER : LINE_JOINING);
}

/* Discards wrong bytes that came through a line. No provider is blamed: the direct upstream
 * machine has probably only passed them on. */
enum download_end member_spoiled(struct download *d)
{
	struct membership *m = &d->line;

	snprintf(d->failure, sizeof(d->failure), "%s",
		verify_begins_unknown(&d->verify)
			? "other fetching machines sent bytes that do not match the partial file "
			  "on the disk"
			: "one of the machines that pass this file on sent wrong bytes");
	d->note(d->arg, d->failure);
	m->spoiled_line = m->watch.ticket.place.line;
	m->spoiled++;
	m->is_off = m->is_off || m->spoiled == SPOILED_MAX || verify_begins_unknown(&d->verify);
	member_passed(d);
	if (verify_rewind(&d->verify, m->unproved_from) != 0) {
		d->error = errno;
		return DOWNLOAD_BROKEN;
	}
	m->unproved_from = UINT64_MAX;
	m->joins.size = d->verify.size;
	return DOWNLOAD_GOES_ON;
}

/* ---- Downloading from the upstream machine ---- */

/* The state of downloading from one upstream machine. */
struct visit {
	struct download *download;
	uint64_t advance_ms;
	enum line_verdict verdict;
};

void member_check(struct download *d, uint64_t now)
{
	struct membership *m = &d->line;
	struct line_status status;

	if (!line_client_is_running(&d->call) && now >= m->asked_ms + LINE_CHECK_MS) {
		line_client_start(&d->call, &d->source, d->verify.sha256, NULL);
		m->asked_ms = now;
	}
	if (line_client_advance(&d->call, 0) && d->call.status == 200 &&
		line_read_status(d->call.text, d->call.len, &status))
		line_heard(&m->watch, &status, (uint32_t)(now - m->asked_ms), now);
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct visit *v = arg;
	struct download *d = v->download;
	uint64_t now = clock_ms();

	if (t && t->accepted)
		d->line.watch.ticket.total = t->total;
	if (now >= v->advance_ms) {
		v->advance_ms = now + ADVANCE_MS;
		member_check(d, now);
		v->verdict = line_step(&d->line.watch, d->verify.size, now);
	}
	return download_step(d, t) && v->verdict == LINE_STAY;
}

/* Sends one request to the upstream machine. Sets v->verdict, unless the same machine is to be
 * asked again. */
static enum download_end ask_source(struct visit *v, unsigned *cuts)
{
	struct download *d = v->download;
	struct membership *m = &d->line;
	const struct line_claim claim = {m->watch.ticket.place, false};
	struct transfer t = {.from = *line_source(&m->watch),
		.claim = &claim,
		.expected = m->watch.ticket.total,
		.may_wait = true,
		.step = on_step,
		.arg = v};
	uint64_t size = d->verify.size;
	enum transfer_end how;
	enum download_end end = download_transfer(d, &t, &how);
	int status = t.failure.kind == PEER_ERR_STATUS ? t.failure.code : 0;

	if (d->verify.size > size && size < m->unproved_from)
		m->unproved_from = size;
	if (end != DOWNLOAD_GOES_ON || how == TRANSFER_LEFT)
		return end;
	if (how == TRANSFER_WHOLE && m->unproved_from < d->verify.size)
		return member_spoiled(d);
	if (status == LINE_HTTP_LATER)
		return on_step(v, NULL) ? download_pause(d, LATER_MS) : end;
	/* After a disconnect ask again: the upstream machine gives the reason in its next
	 * response. */
	*cuts = d->verify.size >= size + TELL_BYTES ? 0 : *cuts + 1;
	if (status == LINE_HTTP_PASSED)
		v->verdict = LINE_TO_END;
	else if (!t.was_cut || *cuts >= CUTS_MAX)
		v->verdict = LINE_MOVE_UP;
	return end;
}

static enum download_end visit_source(struct download *d)
{
	struct membership *m = &d->line;
	enum download_end end = DOWNLOAD_GOES_ON;
	struct visit v = {.download = d};
	unsigned cuts = 0;

	m->asked_ms = 0;
	while (end == DOWNLOAD_GOES_ON && v.verdict == LINE_STAY && m->is_placed)
		end = d->is_cancelled ? DOWNLOAD_CANCELLED : ask_source(&v, &cuts);
	line_client_cancel(&d->call);
	if (v.verdict == LINE_MOVE_UP)
		line_move_up(&m->watch, clock_ms());
	if (v.verdict == LINE_MOVE_UP && m->head_loads && !line_source(&m->watch))
		election_shun(&m->election, &m->head);
	m->is_off = m->is_off || v.verdict == LINE_LEAVE;
	if (v.verdict == LINE_TO_END || v.verdict == LINE_LEAVE)
		member_passed(d);
	return end;
}

enum download_end from_line(struct download *d)
{
	struct membership *m = &d->line;
	enum download_end end = DOWNLOAD_GOES_ON;

	while (end == DOWNLOAD_GOES_ON) {
		if (m->was_passed && !member_join(d, &m->head, m->head_loads))
			member_become(d, LINE_MEMBER);
		m->was_passed = false;
		if (!m->is_placed || !line_source(&m->watch))
			break;
		end = visit_source(d);
	}
	return end;
}
