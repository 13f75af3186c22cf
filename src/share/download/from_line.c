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
#define CUTS_MAX    3  /* leave an upstream machine after so many early disconnects */
#define TELL_BYTES  32768
#define TELL_MOST                                                                                  \
	((uint64_t)1 << 20) /* on a fast link, progress is told in steps of up to this             \
	                     */
#define TELL_MS    10
#define ADVANCE_MS 10
#define LATER_MS   20
#define RESTART_MS 15000 /* how long a dht share may take to restart */

/* The position to report while in no line. Only machines at higher positions are served, so this
 * one serves none. */
static const struct line_place outside = {.number = UINT32_MAX};

/* ---- Reporting to this machine's dht share, which passes the file on ---- */

/* The bytes that this machine has of what goes through the line: a file or a release. */
static uint64_t line_size(const struct download *d)
{
	return (d->release ? d->release->had : 0) + (d->line.has_file ? d->verify.size : 0);
}

static const uint8_t *line_key(const struct download *d)
{
	return d->release ? d->release->key : d->verify.sha256;
}

static const struct outlet *line_outlet(const struct download *d)
{
	return d->release ? &d->release->outlet : &d->outlet;
}

static void send_status(struct download *d, uint64_t now)
{
	struct membership *m = &d->line;
	const struct addr *source = m->is_placed ? line_source(&m->watch) : NULL;

	m->status.size = line_size(d);
	m->status.place = m->is_placed ? m->watch.ticket.place : outside;
	m->status.source = source ? *source : d->source;
	if (d->release) {
		m->status.step = d->release->step + m->is_withheld;
		m->status.total = d->release->total > m->status.size
		                          ? d->release->total
		                          : m->status.size + (m->status.role != LINE_WHOLE);
	}
	m->watch.limit = d->limit.rate;
	m->watch.is_sender_limited = m->addresses.is_limited;
	line_describe(&m->watch, &m->status, now);
	m->status.is_waiting = m->status.is_waiting || m->is_busy;
	m->told_ms = now;
	if (m->addresses.count > 0)
		line_outlet(d)->tell(line_outlet(d)->arg, &m->status);
}

/* Reports the current file of a release. It has no line of its own. */
static void send_part(struct download *d, enum line_role role, uint64_t total)
{
	struct membership *m = &d->line;

	m->part = (struct line_status){
		.role = role, .place = outside, .size = d->verify.size, .total = total};
	if (m->addresses.count > 0 && !m->is_withheld)
		d->outlet.tell(d->outlet.arg, &m->part);
}

void member_become(struct download *d, enum line_role role)
{
	d->line.status.role = role;
	send_status(d, clock_ms());
}

static bool is_worth_telling(const struct download *d, uint64_t now)
{
	const struct membership *m = &d->line;
	uint64_t size = line_size(d);

	return size >= m->status.size + TELL_MOST ||
	       (size >= m->status.size + TELL_BYTES && now > m->told_ms) ||
	       (size != m->status.size && now >= m->told_ms + TELL_MS) ||
	       (d->release && d->release->step + m->is_withheld != m->status.step) ||
	       now >= m->told_ms + LINE_BEAT_MS;
}

void member_tell(struct download *d, const struct transfer *t)
{
	struct membership *m = &d->line;
	uint64_t now = clock_ms(), *total = d->release ? &m->part.total : &m->status.total;
	bool is_news = t && t->accepted && t->total != *total;

	if (t && t->accepted && m->status.role == LINE_FIRST)
		m->status.is_waiting = false;
	m->is_busy = m->is_busy && !t;
	if (is_news)
		*total = t->total;
	if (!is_news && !is_worth_telling(d, now))
		return;
	if (d->release && m->has_file)
		send_part(d, LINE_MEMBER, *total);
	send_status(d, now);
}

void member_open(struct download *d, uint64_t total)
{
	const struct outlet *outlet = line_outlet(d);
	struct membership *m = &d->line;

	if (m->is_open)
		return;
	m->is_open = true;
	if (!outlet->open || !outlet->open(outlet->arg, total, &m->addresses) ||
		(d->release && !m->addresses.knows_zones))
		m->addresses = (struct line_addresses){0};
}

/* If dht share is being restarted, the outlet offers the file again by itself. */
static void open_part(struct download *d)
{
	const struct outlet *release = &d->release->outlet;
	struct line_addresses addresses;

	if (d->outlet.open(d->outlet.arg, 0, &addresses))
		return;
	send_status(d, clock_ms());
	d->line.is_withheld = !release->is_away(release->arg) &&
	                      !d->outlet.open(d->outlet.arg, 0, &addresses);
}

void member_begin(struct download *d)
{
	struct membership *m = &d->line;

	if (!m->is_placed && !m->was_passed)
		d->release = NULL;
	if (!d->release) {
		*m = (struct membership){.is_off = !d->joins_lines, .joins.size = d->verify.size};
		d->last_head.port = 0;
	}
	m->has_file = true;
	m->is_lacking = false;
	m->unproved_from = UINT64_MAX;
	m->part.total = 0;
	if (d->release && m->addresses.count > 0)
		open_part(d);
}

void member_end(struct download *d, bool is_right)
{
	struct membership *m = &d->line;

	if (is_right)
		d->head_gone_ms = 0;
	if (d->release) {
		send_part(d, is_right ? LINE_WHOLE : LINE_MEMBER, d->verify.size);
		m->is_busy = true;
		send_status(d, clock_ms());
		m->has_file = m->is_lacking = m->is_withheld = false;
		return;
	}
	line_client_cancel(&d->call);
	m->is_placed = m->was_passed = false;
	m->status.total = d->verify.size;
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

struct addr download_own_address(const struct download *d, const struct ip *other)
{
	return own_address(&d->line, other);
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

static void await_reply(struct download *d)
{
	while (line_client_is_running(&d->call))
		line_client_advance(&d->call, TRANSFER_STEP_MS);
}

static struct line_join make_join(const struct download *d, const struct addr *head, bool if_idle)
{
	const struct membership *m = &d->line;
	struct line_join join = {.member = own_address(m, &head->ip),
		.if_idle = if_idle,
		.spoiled = m->spoiled_line,
		.knows_zones = m->addresses.knows_zones,
		.reason = addr_equal(head, &m->head) ? m->watch.reason : LINE_NEW,
		.size = line_size(d),
		.is_release = d->release != NULL};

	if (zone_is_label(m->addresses.zone, strlen(m->addresses.zone)))
		memcpy(join.label, m->addresses.zone, sizeof(join.label));
	if (d->release) {
		memcpy(join.anchor, d->release->anchor, sizeof(join.anchor));
		join.total = d->release->total > join.size ? d->release->total - join.size : 0;
	}
	return join;
}

static void take_ticket(struct download *d, const struct line_join *join, struct line_ticket *t)
{
	struct membership *m = &d->line;

	t->place.is_leaf = join->member.port == 0;
	if (d->release)
		t->total = d->release->total;
	sift(d, t, &join->member);
	if (m->head_loads)
		t->before[t->count++] = m->head;
	else
		d->last_head = m->head;
	if (!line_is_same_place(&m->status.place, &t->place))
		member_become(d, LINE_JOINING);
	line_joined(&m->joins, &m->watch.ticket.place, &t->place);
	line_follow(&m->watch, t, line_size(d), clock_ms());
	zone_name(join->label, &join->member.ip, m->watch.zone);
	m->watch.head = m->head;
	m->status.total = t->total;
	m->has_served = m->is_down = false;
	m->asked_ms = 0;
}

/* Asks the head of a line for a position in it. Returns the HTTP status, or 0 without a valid
 * response. A member may keep its position, so it goes on serving meanwhile. */
static long ask_for_place(struct download *d, const struct addr *head, bool loads, bool if_idle)
{
	struct membership *m = &d->line;
	const struct line_join join = make_join(d, head, if_idle);
	char *text = line_write_join(&join);
	struct line_ticket ticket;

	if (!text)
		return 0;
	if (!m->was_passed) {
		m->is_placed = false;
		member_become(d, LINE_JOINING);
	}
	line_client_start(&d->call, head, line_key(d), text, NULL);
	free(text);
	await_reply(d);
	m->is_placed = d->call.status == 200 &&
	               line_read_ticket(d->call.text, d->call.len, &ticket);
	if (m->is_placed) {
		m->head = *head;
		m->head_loads = loads;
		take_ticket(d, &join, &ticket);
	}
	member_become(d, LINE_MEMBER);
	return m->is_placed || d->call.status != 200 ? d->call.status : 0;
}

/* Counts an attempt to join a line, and backs off. Returns false if no more are allowed. */
static bool may_join(struct download *d)
{
	struct membership *m = &d->line;

	m->is_off = m->is_off || !line_may_join(&m->joins, line_size(d));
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

/* Lists the providers that could be the head of the line, best first: only those in this machine's
 * zone, if there are any. Returns how many; 0 if too little of the file is left for a line. */
static size_t find_heads(struct download *d, struct addr out[static LOOKUP_PROVIDERS])
{
	const struct lookup_answer *a = &d->answer;
	uint64_t total = UINT64_MAX;
	bool only_near = false;
	size_t count = 0;

	for (size_t i = 0; i < a->count; i++)
		if (a->sizes[i] < total && !lookup_lies(d->lookup, &a->providers[i]))
			total = a->sizes[i];
	if (total == UINT64_MAX || (!d->release && total < d->verify.size + LINE_FILE_MIN))
		return 0;
	member_open(d, total);
	for (size_t i = 0; i < a->count; i++) {
		if (a->sizes[i] != total || lookup_lies(d->lookup, &a->providers[i]) ||
			(only_near && !a->is_near[i]))
			continue;
		only_near = a->is_near[i];
		size_t at = count++;
		for (; at > 0 && is_nearer(&d->line, &a->providers[i], &out[at - 1]); at--)
			out[at] = out[at - 1];
		out[at] = a->providers[i];
	}
	return count;
}

/* A fetch learns its label from dht share only when it opens its first file. */
bool member_learn_zone(struct download *d)
{
	struct membership *m = &d->line;

	if (!m->is_open && !m->is_off)
		(void)find_heads(d, (struct addr[LOOKUP_PROVIDERS]){0});
	return m->addresses.zone[0] && lookup_set_zone(d->lookup, m->addresses.zone);
}

bool member_join_holder(struct download *d)
{
	struct membership *m = &d->line;
	struct addr heads[LOOKUP_PROVIDERS];
	size_t count = m->is_off || m->is_placed || m->has_no_head || (d->release && m->has_file)
	                       ? 0
	                       : find_heads(d, heads);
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
	if (m->is_off) {
		m->is_placed = false;
		member_become(d, LINE_MEMBER);
	}
}

static bool head_has(struct download *d, const uint8_t sha256[static 32])
{
	line_client_start(&d->call, &d->last_head, sha256, NULL, NULL);
	await_reply(d);
	return d->call.status == 200;
}

bool member_awaits_head(struct download *d)
{
	uint64_t now = clock_ms();

	if (d->last_head.port == 0 || d->hurried || d->url)
		return false;
	if (d->head_gone_ms == 0) {
		/* A head that has the file is back, and will announce it. One that lacks only this
		 * file of a release has not been away. */
		if (d->release && !(d->line.has_file && head_has(d, d->verify.sha256)) &&
			head_has(d, d->release->anchor))
			return false;
		d->head_gone_ms = now;
		d->note(d->arg,
			"the machine that had the file does not offer it now: waiting for it");
	}
	bool waits = now < d->head_gone_ms + RESTART_MS;
	if (!d->line.is_placed || !line_source(&d->line.watch)) {
		d->line.status.is_waiting = waits;
		member_become(d, LINE_FIRST);
	}
	return waits;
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
	m->is_placed = false;
	m->watch.reason = LINE_NEW;
	member_become(d, m->is_off ? LINE_MEMBER : LINE_JOINING);
	if (verify_rewind(&d->verify, m->unproved_from) != 0) {
		d->error = errno;
		return DOWNLOAD_BROKEN;
	}
	m->unproved_from = UINT64_MAX;
	m->joins.size = line_size(d);
	return DOWNLOAD_GOES_ON;
}

/* ---- Downloading from the upstream machine ---- */

/* The state of downloading from one upstream machine. */
struct visit {
	struct download *download;
	uint64_t advance_ms;
	enum line_verdict verdict;
};

struct line_claim member_claim(const struct download *d)
{
	struct line_claim claim = {0};

	if (!d->line.is_placed)
		return claim;
	claim.place = d->line.watch.ticket.place;
	claim.size = line_size(d);
	if (d->release) {
		claim.in_release = true;
		claim.step = d->release->step;
		memcpy(claim.release, d->release->key, sizeof(claim.release));
	}
	return claim;
}

void member_check(struct download *d, const struct addr *machine, uint64_t now)
{
	struct membership *m = &d->line;
	struct line_status status;

	if (!line_client_is_running(&d->call) && now >= m->asked_ms + line_check_ms(&m->watch)) {
		const struct line_claim claim = member_claim(d);
		line_client_start(&d->call, machine, line_key(d), NULL, &claim);
		m->asked_ms = now;
	}
	if (line_client_advance(&d->call, 0) && d->call.status == 200 &&
		line_read_status(d->call.text, d->call.len, &status)) {
		line_heard(&m->watch, &status, (uint32_t)(now - m->asked_ms), now);
		m->has_served = true;
	}
}

/* If dht share is being restarted here, it probably is on the upstream machine too. */
static bool is_restarting(struct download *d, uint64_t now)
{
	const struct outlet *outlet = line_outlet(d);
	struct membership *m = &d->line;
	bool is_away = m->addresses.count > 0 && outlet->is_away && outlet->is_away(outlet->arg);

	if (is_away && m->away_ms == 0)
		m->away_ms = now;
	if (!is_away && !m->is_down)
		m->away_ms = 0;
	return m->is_down && m->away_ms != 0 && now < m->away_ms + RESTART_MS;
}

enum line_verdict member_watch(struct download *d)
{
	struct membership *m = &d->line;
	const struct line_status *source = &m->watch.source;
	uint64_t now = clock_ms();

	member_check(d, line_source(&m->watch), now);
	if (is_restarting(d, now))
		line_excuse(&m->watch, now);
	/* A machine that needs only a little of a release does not wait for one that needs all. */
	if (d->release && source->total > 0 && source->role != LINE_WHOLE &&
		d->release->total > 0 && d->release->had > source->size + d->release->total / 2)
		return LINE_LEAVE;
	return line_step(&m->watch, line_size(d), now);
}

void member_served(struct download *d)
{
	d->line.cuts = 0;
	d->line.has_served = true;
	d->line.is_down = false;
}

enum line_verdict member_refused(struct download *d, const struct peer_error *why)
{
	struct membership *m = &d->line;
	int status = why->kind == PEER_ERR_STATUS ? why->code : 0;

	if (status == LINE_HTTP_PASSED)
		return LINE_TO_END;
	/* Until line_step() calls it dead, the machine may come back. Its new dht share knows the
	 * file only when the fetch there has found it. */
	m->is_down = m->is_down || (m->has_served && (why->kind == PEER_ERR_UNREACHABLE ||
							     why->kind == PEER_ERR_REFUSED));
	if (status == LINE_HTTP_LATER || m->is_down)
		return LINE_STAY;
	/* After a disconnect ask again: the next response gives the reason. */
	return why->kind == PEER_ERR_STOPPED && ++m->cuts < CUTS_MAX ? LINE_STAY : LINE_MOVE_UP;
}

/* Whether a relay has only fallen behind a machine that works. Its client sets its pace, so the
 * origin would be no faster. */
static bool only_lags(const struct download *d)
{
	const struct line_watch *w = &d->line.watch;

	return d->hurried && w->source.size > line_size(d) &&
	       clock_ms() - w->heard_ms < LINE_DEAD_MS / 2;
}

void member_follow(struct download *d, enum line_verdict verdict)
{
	struct membership *m = &d->line;
	bool blames = !only_lags(d);

	if (verdict == LINE_STAY)
		return;
	line_client_cancel(&d->call);
	m->asked_ms = m->cuts = 0;
	m->has_served = m->is_down = false;
	if (verdict == LINE_MOVE_UP)
		line_move_up(&m->watch, clock_ms());
	if (verdict == LINE_MOVE_UP && m->head_loads && !line_source(&m->watch) && blames)
		election_shun(&m->election, &m->head);
	m->is_off = m->is_off || verdict == LINE_LEAVE;
	if (verdict == LINE_TO_END || verdict == LINE_LEAVE)
		member_passed(d);
}

const struct addr *member_source(struct download *d)
{
	struct membership *m = &d->line;

	if (m->was_passed && !member_join(d, &m->head, m->head_loads)) {
		m->is_placed = false;
		member_become(d, LINE_MEMBER);
	}
	m->was_passed = false;
	return m->is_placed ? line_source(&m->watch) : NULL;
}

static bool on_step(void *arg, const struct transfer *t)
{
	struct visit *v = arg;
	struct download *d = v->download;
	uint64_t now = clock_ms();

	if (t && t->accepted && !d->release)
		d->line.watch.ticket.total = t->total;
	if (now >= v->advance_ms && v->verdict == LINE_STAY) {
		v->advance_ms = now + ADVANCE_MS;
		v->verdict = member_watch(d);
	}
	return download_step(d, t) && v->verdict == LINE_STAY;
}

/* Sends one request to the upstream machine. Sets v->verdict, unless the same machine is to be
 * asked again. */
static enum download_end ask_source(struct visit *v, const struct addr *source)
{
	struct download *d = v->download;
	struct membership *m = &d->line;
	const struct line_claim claim = member_claim(d);
	struct transfer t = {.from = *source,
		.claim = &claim,
		.expected = d->release ? d->release->file_size : m->watch.ticket.total,
		.may_wait = true,
		.step = on_step,
		.arg = v};
	uint64_t size = d->verify.size;
	enum transfer_end how;
	enum download_end end = download_transfer(d, &t, &how);

	if (d->verify.size > size && size < m->unproved_from)
		m->unproved_from = size;
	if (d->verify.size >= size + TELL_BYTES)
		member_served(d);
	if (end != DOWNLOAD_GOES_ON || how == TRANSFER_LEFT || v->verdict != LINE_STAY)
		return end;
	if (how == TRANSFER_WHOLE && m->unproved_from < d->verify.size)
		return member_spoiled(d);
	m->is_lacking = d->release && t.failure.kind == PEER_ERR_STATUS &&
	                t.failure.code == LINE_HTTP_LACKS;
	if (m->is_lacking)
		return end;
	v->verdict = member_refused(d, &t.failure);
	if (v->verdict != LINE_STAY || t.was_cut || !on_step(v, NULL))
		return end;
	return download_pause(d, LATER_MS);
}

enum download_end from_line(struct download *d)
{
	enum download_end end = DOWNLOAD_GOES_ON;
	const struct addr *source;

	while (end == DOWNLOAD_GOES_ON && (source = member_source(d)) && !d->line.is_lacking) {
		struct visit v = {.download = d};
		end = d->is_cancelled ? DOWNLOAD_CANCELLED : ask_source(&v, source);
		member_follow(d, v.verdict);
	}
	return end;
}
