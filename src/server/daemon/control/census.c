/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/control/census.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/err.h"
#include "daemon/control/control.h"
#include "daemon/log/log.h"
#include "sys/number_json.h"
#include "sys/text_json.h"

#define RECENT_MS (HEALTH_WINDOW_S * UINT64_C(1000))
#define DAY_MS    (UINT64_C(24) * 3600 * 1000)
#define TIME_MAX  24

int census_init(struct census *c)
{
	*c = (struct census){
		.status = {.members = 1,
			.known = 1,
			.settled = true,
			.repair = {.owned = TABLE_PARTITIONS}},
		.all = calloc(RING_SLOTS, sizeof(*c->all)),
	};
	c->known = c->storing = 1;
	return c->all ? 0 : DHT_ENOMEM;
}

void census_fini(struct census *c)
{
	free(c->all);
}

static void count_members(struct census *c, const struct view *v)
{
	unsigned storing = v->known;

	c->known = v->alive;
	for (const struct view_member *m = v->members; m < v->members + v->slots; m++) {
		if (m->id.port == 0 || m->state != PEER_DEAD)
			continue;
		c->known++;
		if (m->speaks)
			storing--;
	}
	/* v->known also has those that died before it was clear what they speak. */
	c->storing = storing < v->alive ? storing : v->alive;
}

void census_take(
	struct census *c, struct cluster *cluster, struct seal *seal, const struct now *now)
{
	size_t count = members_list(cluster_members(cluster), now, c->all, RING_SLOTS);

	c->now_ms = now_mono_ms(now);
	c->wall_ms = now->wall_ms;
	c->count = count < RING_SLOTS ? count : RING_SLOTS;
	c->status = cluster_status(cluster);
	count_members(c, cluster_view(cluster));
	c->backlog = repair_backlog(cluster_repair(cluster), now, &c->backlog_with);
	c->changes = cluster_view(cluster)->epoch + members_restarts(cluster_members(cluster));
	c->drained = cluster_drained(cluster);
	c->starting = !cluster_view(cluster)->bootstrapped;
	c->expected = cluster_view(cluster)->expected;
	c->replicas = cluster_view(cluster)->replicas;
	c->write_quorum = cluster_view(cluster)->write_quorum;
	c->own_replicas = members_conf(cluster_members(cluster))->replicas;
	c->keepalive_port = members_conf(cluster_members(cluster))->keepalive_port;
	c->silent_count = members_silent_seeds(cluster_members(cluster), now, c->silent);
	c->unmet_count = members_list_unmet(cluster_members(cluster), c->unmet);
	c->clear = seal_is_clear(seal);
	c->rejected_count = rejected_list(seal_rejected(seal), c->rejected);
}

/* Whether a member or a seed has this address. */
static bool is_expected(const struct census *c, const struct ip *ip)
{
	for (size_t i = 0; i < c->seed_count; i++)
		if (ip_equal(&c->seeds[i].ip, ip))
			return true;
	for (size_t i = 0; i < c->count; i++)
		if (ip_equal(&c->all[i].id.ip, ip))
			return true;
	return false;
}

/* ---- Health messages ---- */

static bool is_up(const struct member_info *m)
{
	return peer_state_is_up(m->state);
}

/* Reports that no seed answers. It reports nothing if all other members were drained or dropped,
 * because then this server is alone on purpose. For a moment the counts may still include a member
 * that has left the list. */
static void tell_alone(const struct census *c, char *told)
{
	if (c->count == 0 && c->expected > c->status.known)
		snprintf(told, HEALTH_FAULT_MAX,
			"alone: none of cluster.seeds answers, so no record has a replica on "
			"another server (are they running, and listed with their peer port? Run "
			"'dhtctl peers' on both sides to compare keys; NAT needs listen.announce)");
}

unsigned census_leaving(const struct census *c)
{
	unsigned n = 0;

	for (size_t i = 0; i < c->count; i++)
		n += is_up(&c->all[i]) && c->all[i].profile.flags & PEER_MEMBER_LEAVING;
	return n;
}

/* Counts the other members that have not announced a shutdown. If such a member is silent, the
 * cause is unknown. */
static unsigned count_not_stopped(const struct census *c)
{
	unsigned n = 0;

	for (size_t i = 0; i < c->count; i++)
		n += c->all[i].speaks && !c->all[i].stopped;
	return n;
}

static void tell_quorum(const struct census *c, char *told)
{
	const struct cluster_status *s = &c->status;
	unsigned leaving = census_leaving(c) + s->leaving;
	unsigned alive = c->storing;

	if (alive < s->known && alive < c->write_quorum)
		snprintf(told, HEALTH_FAULT_MAX,
			"%u of %u members are alive, fewer than cluster.write_quorum (%u)%s", alive,
			s->known, c->write_quorum,
			alive == 1 && count_not_stopped(c) > 1
				? ": this server hears no other member (check its network, its "
				  "firewall, and that it has the current key)"
				: ": new announcements are stored on too few servers");
	else if (leaving > 0 && alive < c->write_quorum + leaving)
		snprintf(told, HEALTH_FAULT_MAX,
			"%u of %u members are drained or stopping, and the others are fewer than "
			"cluster.write_quorum (%u): stop a drained server, or run dhtctl undrain "
			"there",
			leaving, alive, c->write_quorum);
}

bool census_keeps_records(const struct member_info *m)
{
	bool said = m->profile.replicas != 0;
	uint8_t gives_up = is_up(m) ? PEER_MEMBER_LEAVING : PEER_MEMBER_DRAINED;

	return m->speaks && (!said || m->profile.weight > 0) && !(m->profile.flags & gives_up);
}

bool census_catches_up(const struct member_info *m)
{
	return is_up(m) && census_keeps_records(m) && !(m->profile.flags & PEER_MEMBER_SETTLED);
}

struct census_muster census_muster(const struct census *c)
{
	const struct repair_progress *r = &c->status.repair;
	struct census_muster all = {.up = !c->drained && (r->owned > 0 || r->kept > 0)};

	for (size_t i = 0; i < c->count; i++) {
		const struct member_info *m = &c->all[i];
		if (!census_keeps_records(m))
			continue;
		all.up += is_up(m);
		all.dead += !is_up(m);
		/* Prefer to name a member that died over one that was stopped, which is likely to
		 * come back without help. */
		if (!is_up(m) && (!all.missing || (all.missing->stopped && !m->stopped)))
			all.missing = m;
	}
	all.wanted = all.up + all.dead < c->replicas ? all.up + all.dead : c->replicas;
	return all;
}

/* Formats when the member was last heard: "14:02 UTC", with the date if that is a day or more ago.
 * The text may be read in another time zone, as on the status page. Writes "" if it has not been
 * heard since this server started. */
static void format_heard(
	const struct census *c, const struct member_info *m, char text[static TIME_MAX])
{
	/* On a one-way link we still hear the member, so a time of last contact would mislead. */
	bool heard = m->heard_ms < c->wall_ms && m->link != MEMBER_LINK_HALF_IN;
	time_t then = heard ? (time_t)((c->wall_ms - m->heard_ms) / 1000) : 0;
	struct tm day;

	text[0] = '\0';
	if (heard && gmtime_r(&then, &day))
		strftime(text, TIME_MAX, m->heard_ms < DAY_MS ? "%H:%M UTC" : "%Y-%m-%d %H:%M UTC",
			&day);
}

/* Writes a text such as "192.0.2.12:8471 has been dead since 14:02 UTC (and 1 more)". */
static void tell_missing(const struct census *c, const struct census_muster *all, char *told)
{
	const struct member_info *m = all->missing;
	char at[ADDR_TEXT_MAX], heard[TIME_MAX];

	addr_format(&m->id, at);
	format_heard(c, m, heard);
	if (m->stopped)
		snprintf(told, HEALTH_FAULT_MAX, "%s was stopped%s%s", at, heard[0] ? " at " : "",
			heard);
	else
		snprintf(told, HEALTH_FAULT_MAX, "%s %s%s", at,
			heard[0] ? "has been dead since " : "is dead", heard);
	log_text_more(told, HEALTH_FAULT_MAX, all->dead - 1);
}

/* Whether so many members are dead that they may have had all copies of some records. */
static bool may_have_all(const struct census *c, const struct census_muster *all)
{
	return all->dead > 0 && all->dead >= c->replicas;
}

/* Writes a message that names the dead members. The message is a health problem if records lack
 * replicas because of them, and otherwise only a note. as_trouble says which of the two the caller
 * wants; in the other case nothing is written. */
static void tell_dead(const struct census *c, char *told, bool as_trouble)
{
	struct census_muster all = census_muster(c);
	bool lack = all.up < all.wanted;
	char peer[ADDR_TEXT_MAX];

	if (!all.missing || as_trouble != (lack || may_have_all(c, &all)))
		return;
	tell_missing(c, &all, told);
	/* When all others seem to be dead, this server is probably the one that is cut off. */
	if (c->status.members <= 1 && all.dead > 1)
		return;
	addr_format_short(&all.missing->id, c->self.port, peer); /* as drop-peer takes it */
	size_t len = strlen(told);
	if (lack)
		snprintf(told + len, HEALTH_FAULT_MAX - len,
			": each record has %u of %u copies%s it never comes back: dhtctl drop-peer "
			"%s",
			all.up, all.wanted,
			all.missing->stopped ? " until it is back. If" : ". Start it, or, if",
			peer);
	else
		snprintf(told + len, HEALTH_FAULT_MAX - len,
			": %s. If it never comes back: dhtctl drop-peer %s",
			as_trouble ? "records that only the dead servers have are unavailable"
				   : "the other servers have taken over its partitions",
			peer);
}

void census_note(const struct census *c, char note[static HEALTH_FAULT_MAX])
{
	note[0] = '\0';
	tell_dead(c, note, false);
}

/* Reports replicas that are missing because a seed has never answered. That seed may be a member
 * that is down: a server with a new disk knows it only as a seed, until gossip mentions it. */
static void tell_unmet(const struct census *c, char *told)
{
	unsigned up = census_muster(c).up, all = up + (unsigned)c->unmet_count;
	char at[ADDR_TEXT_MAX];

	if (told[0] || c->unmet_count == 0 || c->count == 0 || up >= c->replicas)
		return;
	addr_format(&c->unmet[0], at);
	snprintf(told, HEALTH_FAULT_MAX, "each record has %u of %u copies: seed %s does not answer",
		up, all < c->replicas ? all : c->replicas, at);
	log_text_more(told, HEALTH_FAULT_MAX, c->unmet_count - 1);
}

/* A server that knows no other member gets no note, because tell_alone() reports that. */
void census_note_unmet(const struct census *c, char note[static HEALTH_FAULT_MAX])
{
	char at[ADDR_TEXT_MAX];

	note[0] = '\0';
	if (c->unmet_count == 0 || c->count == 0 || c->starting)
		return;
	addr_format(&c->unmet[0], at);
	snprintf(note, HEALTH_FAULT_MAX, "seed %s", at);
	log_text_more(note, HEALTH_FAULT_MAX, c->unmet_count - 1);
	size_t len = strlen(note);
	snprintf(note + len, HEALTH_FAULT_MAX - len,
		" has not answered yet, and keeps no copies (does it run, with that peer port and "
		"the same key? If there is no such server, take it out of cluster.seeds)");
}

/* Reports partitions that are still being copied. It is silent if no other member is up to copy
 * from, because another health message already reports that. */
static void tell_partial(const struct census *c, char *told)
{
	const struct repair_progress *r = &c->status.repair;

	if (r->partial > 0 && c->status.members > 1)
		snprintf(told, HEALTH_FAULT_MAX,
			"%u of the %u partitions that this server owns are not complete yet: it is "
			"copying the missing records from the other servers",
			r->partial, r->owned);
}

/* Reports partitions that are out of sync, unless tell_partial() already reports incomplete
 * ones. */
static void tell_backlog(const struct census *c, char *told)
{
	char at[ADDR_TEXT_MAX];

	if (c->backlog == 0 || c->status.repair.partial > 0)
		return;
	addr_format(&c->backlog_with, at);
	snprintf(told, HEALTH_FAULT_MAX,
		"%u partitions are not in sync with %s yet, and may lack copies (if this lasts, "
		"check whether one of the two servers is full, or the network between them drops "
		"large datagrams)",
		c->backlog, at);
}

static void tell_catching_up(const struct census *, const struct member_info *m, char *told)
{
	char at[ADDR_TEXT_MAX];

	addr_format(&m->id, at);
	if (m->state == PEER_SUSPECT && census_keeps_records(m))
		snprintf(told, HEALTH_FAULT_MAX,
			"member %s does not answer, so new records may lack their copy there", at);
	else if (census_catches_up(m))
		snprintf(told, HEALTH_FAULT_MAX, "member %s is still catching up with the cluster",
			at);
}

static void tell_key(const struct census *c, const struct rejected_sender *s, char *told)
{
	char ip[IP_TEXT_MAX], says[IP_TEXT_MAX];

	ip_format(&s->ip, ip);
	switch (s->fault) {
	case REJECTED_UNKNOWN_KEY:
		snprintf(told, HEALTH_FAULT_MAX,
			"%s encrypts with key %02x, which this server does not have (dhtctl keys)",
			ip, s->key_id);
		break;
	case REJECTED_FORGED:
		snprintf(told, HEALTH_FAULT_MAX,
			"%s encrypts with a different key than this server's %02x (dhtctl keys)",
			ip, s->key_id);
		break;
	case REJECTED_IN_CLEAR:
		snprintf(told, HEALTH_FAULT_MAX,
			"%s sends unencrypted, but this server has a key: set cluster.key_file "
			"there",
			ip);
		break;
	case REJECTED_SEALED:
		snprintf(told, HEALTH_FAULT_MAX,
			"%s encrypts with key %02x, but this server has none: set cluster.key_file "
			"here",
			ip, s->key_id);
		break;
	case REJECTED_ELSEWHERE:
		ip_format(&s->says, says);
		snprintf(told, HEALTH_FAULT_MAX,
			"%s %s but reports the address %s: it is behind NAT, so set "
			"listen.announce = \"%s\" on it",
			ip, c->clear ? "is a server" : "has our key", says, ip);
		break;
	}
}

/* Time since the sender was last seen. A worker may have seen it after now_ms was read. */
static uint64_t ago_ms(const struct census *c, const struct rejected_sender *s)
{
	return s->last_ms < c->now_ms ? c->now_ms - s->last_ms : 0;
}

/* Whether a sender with a wrong key or address affects health. It must have been seen recently, and
 * at the address of a member or seed, because anybody can send us datagrams. A server behind NAT
 * that has proven that it has our key counts at any address. */
static bool counts(const struct census *c, const struct rejected_sender *s)
{
	return ago_ms(c, s) <= RECENT_MS &&
	       (is_expected(c, &s->ip) || (s->fault == REJECTED_ELSEWHERE && !c->clear));
}

static void tell_wrong_keys(const struct census *c, char *told)
{
	size_t n = 0;

	for (size_t i = 0; i < c->rejected_count; i++) {
		const struct rejected_sender *s = &c->rejected[i];
		if (!counts(c, s))
			continue;
		if (n++ == 0)
			tell_key(c, s, told);
	}
	log_text_more(told, HEALTH_FAULT_MAX, n ? n - 1 : 0);
}

/* Reports a member whose cluster.replicas or write_quorum differs from ours, if we know its
 * settings. If both differ, it names replicas, because the owners are computed from that. */
static void tell_replicas(const struct census *c, const struct member_info *m, char *told)
{
	const struct peer_profile *p = &m->profile;
	bool other_ring = p->replicas != c->own_replicas;
	char at[ADDR_TEXT_MAX];

	if (!is_up(m) || !p->replicas || (!other_ring && p->quorum == c->write_quorum))
		return;
	addr_format(&m->id, at);
	snprintf(told, HEALTH_FAULT_MAX, "member %s has cluster.%s %u, this server %u", at,
		other_ring ? "replicas" : "write_quorum", other_ring ? p->replicas : p->quorum,
		other_ring ? c->own_replicas : c->write_quorum);
}

/* Says what is wrong with the network between a member and this server, if anything is. A member
 * that counts as dead may still be heard. */
static void tell_link(const struct census *c, const struct member_info *m, char *told)
{
	unsigned peer = m->id.port, own = c->self.port;
	unsigned keepalive = m->profile.keepalive_port ? m->profile.keepalive_port
	                                               : c->keepalive_port;
	char at[ADDR_TEXT_MAX], ip[IP_TEXT_MAX];

	addr_format(&m->id, at);
	ip_format(&m->id.ip, ip);
	if (m->link == MEMBER_LINK_HALF_IN)
		snprintf(told, HEALTH_FAULT_MAX,
			"half-open link: %s is heard, but does not hear this server (does a "
			"firewall there close ports %u and %u/udp?)",
			at, peer, keepalive);
	else if (is_up(m) && m->link == MEMBER_LINK_THROUGH)
		snprintf(told, HEALTH_FAULT_MAX,
			"half-open link: %s is heard by other servers only (does a firewall "
			"between close ports %u and %u/udp?)",
			at, peer, keepalive);
	else if (m->closed == MEMBER_CLOSED_PEER)
		snprintf(told, HEALTH_FAULT_MAX,
			"closed port: %s does not answer this server at port %u/udp, only at %u "
			"(does a firewall there close it?)",
			ip, peer, keepalive);
	else if (m->closed == MEMBER_CLOSED_OWN_PEER)
		snprintf(told, HEALTH_FAULT_MAX,
			"closed port: %s gets no answer from port %u/udp of this server (does a "
			"firewall here close it?)",
			ip, own);
	else if (m->closed == MEMBER_CLOSED_KEEP_ALIVE)
		snprintf(told, HEALTH_FAULT_MAX,
			"closed port: %s and this server do not hear each other at port %u/udp, "
			"only at %u (does a firewall close it, there or here?)",
			ip, keepalive, peer);
}

/* The absolute value, also of INT64_MIN: a member may report any number. */
static uint64_t size_of(int64_t ms)
{
	return ms < 0 ? 0 - (uint64_t)ms : (uint64_t)ms;
}

struct census_clocks census_clocks(const struct census *c)
{
	struct census_clocks all = {};

	for (size_t i = 0; i < c->count; i++) {
		const struct member_info *m = &c->all[i];
		if (!is_up(m) || !m->speaks)
			continue;
		if (!m->has_clock)
			all.unknown++;
		else if (all.known++ == 0 || m->clock_offset_ms < all.ahead_ms)
			all.ahead_ms = m->clock_offset_ms;
	}
	return all;
}

static void tell_clock(const struct census *, const struct member_info *m, char *told)
{
	uint64_t off_ms = size_of(m->clock_offset_ms);
	char at[ADDR_TEXT_MAX];

	if (!is_up(m) || !m->rtt_us || off_ms <= CENSUS_CLOCK_MS)
		return;
	addr_format(&m->id, at);
	snprintf(told, HEALTH_FAULT_MAX, "the clock of %s is %" PRIu64 " s %s this server's", at,
		off_ms / 1000, m->clock_offset_ms > 0 ? "ahead of" : "behind");
}

/* Calls tell() for each member. Keeps the first message that it writes, and appends the number of
 * further members that have a message. */
static void tell_members(const struct census *c, char *told,
	void (*tell)(const struct census *c, const struct member_info *m, char *told))
{
	size_t n = 0;

	for (size_t i = 0; i < c->count; i++) {
		char text[HEALTH_FAULT_MAX] = "";
		tell(c, &c->all[i], n ? text : told);
		n += (n ? text : told)[0] != '\0';
	}
	log_text_more(told, HEALTH_FAULT_MAX, n ? n - 1 : 0);
}

void census_troubles(const struct census *c, char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX])
{
	for (int i = HEALTH_STARTING; i < HEALTH_TROUBLES; i++)
		told[i][0] = '\0';
	if (c->starting)
		snprintf(told[HEALTH_STARTING], HEALTH_FAULT_MAX,
			"this server has just started, and looks for the others");
	tell_alone(c, told[HEALTH_ALONE]);
	tell_quorum(c, told[HEALTH_QUORUM]);
	tell_dead(c, told[HEALTH_COPIES], true);
	tell_unmet(c, told[HEALTH_COPIES]);
	tell_partial(c, told[HEALTH_PARTIAL]);
	tell_backlog(c, told[HEALTH_BACKLOG]);
	tell_members(c, told[HEALTH_CATCHING_UP], tell_catching_up);
	tell_wrong_keys(c, told[HEALTH_WRONG_KEY]);
	tell_members(c, told[HEALTH_REPLICAS], tell_replicas);
	tell_members(c, told[HEALTH_LINK], tell_link);
	tell_members(c, told[HEALTH_CLOCK], tell_clock);
}

/* ---- JSON ---- */

static const char *const state_names[] = {
	[PEER_ALIVE] = "alive",
	[PEER_SUSPECT] = "suspect",
	[PEER_LEAVING] = "leaving",
	[PEER_DEAD] = "dead",
	[PEER_LEFT] = "dead",
};

const char *census_state_name(enum peer_state state)
{
	return state_names[state];
}

static const char *const link_names[] = {
	[MEMBER_LINK_GOOD] = "good",
	[MEMBER_LINK_HALF_IN] = "heardOnly",
	[MEMBER_LINK_THROUGH] = "throughOthers",
	[MEMBER_LINK_NONE] = "none",
};

static const char *const fault_names[] = {
	[REJECTED_UNKNOWN_KEY] = "unknownKey",
	[REJECTED_FORGED] = "otherKey",
	[REJECTED_IN_CLEAR] = "inClear",
	[REJECTED_SEALED] = "sealed",
};

static json_t *key_id(uint8_t id)
{
	return json_sprintf("%02x", id);
}

static json_t *key_ids(const struct peer_profile *p)
{
	json_t *list = json_array();
	int err = 0;

	for (uint8_t i = 0; i < p->key_count; i++)
		err |= json_array_append_new(list, key_id(p->key_ids[i]));
	return control_whole(list, err);
}

/* Converts a string that a member sent to JSON. If it is not valid UTF-8, every byte that is not
 * printable ASCII becomes '?'. */
static json_t *text(const char *bytes, size_t len)
{
	json_t *value = json_stringn(bytes, len);
	char shown[PEER_ZONE_MAX];

	if (value)
		return value;
	for (size_t i = 0; i < len; i++)
		shown[i] = bytes[i] > ' ' && bytes[i] < 0x7f ? bytes[i] : '?';
	return json_stringn(shown, len);
}

static json_t *peer_json(const struct member_info *m)
{
	const struct peer_profile *p = &m->profile;
	char ip[IP_TEXT_MAX];

	ip_format(&m->id.ip, ip);
	return json_pack(
		"{s:s, s:i, s:i, s:s, s:b, s:s, s:o, s:i, s:o, s:o, s:o, s:i, s:o, s:o, s:b, s:o, "
		"s:i, s:i}",
		"address", ip, "port", (int)m->id.port, "clientPort", (int)p->client_port, "state",
		census_state_name(m->state), "stopped", (int)m->stopped, "link",
		link_names[m->link], "roundTripMicroseconds", number_json(m->rtt_us),
		"lossPermille", (int)m->loss_permille, "lastHeardMilliseconds",
		m->heard_ms == UINT64_MAX ? json_null() : number_json(m->heard_ms),
		"clockOffsetMilliseconds",
		m->rtt_us ? json_integer(m->clock_offset_ms) : json_null(), "zone",
		text(p->zone, p->zone_len), "weight", (int)p->weight, "version",
		text(p->version, p->version_len), "incarnation", number_json(m->incarnation),
		"settled", (p->flags & PEER_MEMBER_SETTLED) != 0, "keyIds", key_ids(p), "replicas",
		(int)p->replicas, "writeQuorum", (int)p->quorum);
}

static json_t *rejected_json(const struct census *c, const struct rejected_sender *s)
{
	char ip[IP_TEXT_MAX];
	bool clear = s->fault == REJECTED_IN_CLEAR;

	ip_format(&s->ip, ip);
	return json_pack("{s:s, s:s, s:o, s:o, s:o, s:b}", "address", ip, "fault",
		fault_names[s->fault], "keyId", clear ? json_null() : key_id(s->key_id),
		"lastMilliseconds", number_json(ago_ms(c, s)), "count", number_json(s->count),
		"expected", is_expected(c, &s->ip));
}

static json_t *seed_json(const struct member_seed *s)
{
	char ip[IP_TEXT_MAX];

	ip_format(&s->id.ip, ip);
	return json_pack("{s:s, s:i, s:o}", "address", ip, "port", (int)s->id.port, "silentSeconds",
		number_json(s->silent_ms / 1000));
}

/* Puts the list into the object, unless it is empty. Takes ownership of list. 0 or -1. */
static int set_unless_empty(json_t *object, const char *key, json_t *list)
{
	if (list && json_array_size(list) > 0)
		return json_object_set_new(object, key, list);
	json_decref(list);
	return list ? 0 : -1;
}

/* The member as JSON, with the field linkFault if its link has a problem. */
static json_t *linked_peer_json(const struct census *c, const struct member_info *m)
{
	json_t *peer = peer_json(m);
	char fault[HEALTH_FAULT_MAX] = "";

	tell_link(c, m, fault);
	if (!fault[0])
		return peer;
	return control_whole(peer, json_object_set_new(peer, "linkFault", text_json(fault)));
}

json_t *census_peers(const struct census *c)
{
	json_t *peers = json_array(), *wrong = json_array(), *silent = json_array();
	json_t *object = json_object();
	int err = 0;

	for (size_t i = 0; i < c->count; i++)
		err |= json_array_append_new(peers, linked_peer_json(c, &c->all[i]));
	for (size_t i = 0; i < c->rejected_count; i++)
		if (c->rejected[i].fault != REJECTED_ELSEWHERE)
			err |= json_array_append_new(wrong, rejected_json(c, &c->rejected[i]));
	for (size_t i = 0; i < c->silent_count; i++)
		err |= json_array_append_new(silent, seed_json(&c->silent[i]));
	err |= json_object_set_new(object, "peers", peers);
	err |= set_unless_empty(object, "wrongKeys", wrong);
	err |= set_unless_empty(object, "silentSeeds", silent);
	return control_whole(object, err);
}

json_t *census_partitions(const struct census *c)
{
	const struct repair_progress *r = &c->status.repair;

	return json_pack("{s:i, s:i, s:i}", "owned", (int)r->owned, "partial", (int)r->partial,
		"kept", (int)r->kept);
}
