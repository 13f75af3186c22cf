/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/cluster/cluster.h"

#include <assert.h>
#include <stdlib.h>

#include "core/seal/envelope.h"
#include "core/state/lane.h"

/* Membership changes within this time are batched into one new view. The time grows by the same
 * amount for each PUBLISH_MANY members. */
#define PUBLISH_EVERY_US UINT64_C(20000)
#define PUBLISH_MANY     100

#define RETIRED_MAX 8

struct cluster {
	struct server *server;
	struct seal *seal;
	struct lane *lane;
	struct members *members;
	struct repair *repair;
	struct explain *explain;
	struct survey *survey;
	size_t datagram_max;
	const struct view *view; /* the published view; this struct owns it */
	uint64_t epoch;          /* members_epoch() when the view was made */
	uint64_t published_us;   /* when a view was last published, or could not be made */
	bool leaving;
	struct view
		*retired[RETIRED_MAX]; /* old views, until cluster_retired_view() returns them */
	size_t retired_count;
};

/* When the next view may be published. */
static uint64_t publish_due_us(const struct cluster *c)
{
	return c->published_us + PUBLISH_EVERY_US * (1u + c->view->alive / PUBLISH_MANY);
}

/* Publishes a new view if the members have changed. It checks the rate limit first, because
 * members_epoch() updates the ring, which is most of the work while a large cluster forms. */
static void publish(struct cluster *c, const struct now *now)
{
	if (now->mono_us < publish_due_us(c))
		return;
	uint64_t epoch = members_epoch(c->members);
	if (epoch == c->epoch)
		return;
	struct view *v = c->retired_count < RETIRED_MAX ? members_view(c->members) : NULL;
	c->published_us = now->mono_us; /* also delays the retry if memory ran out */
	if (!v)
		return;
	stats_inc(&c->lane->stats, STATS_CLUSTER_VIEWS);
	repair_set_view(c->repair, v, now);
	atomic_store(&c->server->view, v);
	c->retired[c->retired_count++] = (struct view *)(uintptr_t)c->view;
	c->view = v;
	c->epoch = epoch;
}

/* Updates this server's 'settled' flag, which tells the others that it has caught up. The flag
 * stays unset while too few servers are up and this one remembers a missing member that it has not
 * gossiped about. Otherwise a server with a new disk would think that the cluster is complete. */
static void settle_members(struct cluster *c)
{
	bool knows_more = c->view->alive < c->view->replicas && members_has_untold(c->members);
	bool settled = c->view->bootstrapped && repair_caught_up(c->repair) && !knows_more;

	if (settled != members_settled(c->members))
		members_settle(c->members, settled);
}

/* To be called after each input, which may have changed the members. */
static void follow(struct cluster *c, const struct now *now)
{
	settle_members(c);
	publish(c, now);
}

static bool init_cluster(struct cluster *c, const struct cluster_conf *conf, uint64_t random,
	bool has_seeds, struct span memory, const struct now *now)
{
	c->members = members_new(&conf->member, c->seal, &c->lane->stats, random, has_seeds, now);
	c->repair = repair_new(&conf->repair, &c->server->parts, c->lane, random + 1);
	c->explain = explain_new(c->server->table, &c->server->parts, random + 3);
	c->survey = survey_new();
	if (!c->members || !c->repair || !c->explain || !c->survey)
		return false;
	members_recall(c->members, memory);
	c->epoch = members_epoch(c->members);
	c->view = members_view(c->members);
	if (!c->view)
		return false;
	repair_set_view(c->repair, c->view, now);
	return server_join(c->server, c->seal, c->view, random + 2) == 0;
}

struct cluster *cluster_new(struct server *s, struct seal *seal, const struct cluster_conf *conf,
	uint64_t random, bool has_seeds, struct span memory, const struct now *now)
{
	struct cluster *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->server = s;
	c->seal = seal;
	c->lane = server_cluster_lane(s);
	c->datagram_max = conf->datagram_max < PACKET_MAX ? conf->datagram_max : PACKET_MAX;
	if (init_cluster(c, conf, random, has_seeds, memory, now))
		return c;
	cluster_free(c);
	return NULL;
}

void cluster_free(struct cluster *c)
{
	if (!c)
		return;
	atomic_store(&c->server->view, NULL);
	while (c->retired_count > 0)
		view_free(c->retired[--c->retired_count]);
	view_free((struct view *)(uintptr_t)c->view);
	survey_free(c->survey);
	explain_free(c->explain);
	repair_free(c->repair);
	members_free(c->members);
	free(c);
}

void cluster_configure(struct cluster *c, const struct cluster_conf *conf)
{
	members_configure(c->members, &conf->member);
	repair_configure(c->repair, &conf->repair);
	c->published_us = 0; /* publish at once: a higher quorum must apply without delay */
}

static struct mail mail_for(
	struct cluster *c, const struct now *now, struct outbox *out, size_t left)
{
	size_t max = out->datagram_max < c->datagram_max ? out->datagram_max : c->datagram_max;

	assert(out->capacity - out->count >= left);
	return mail_begin(c->seal, &c->lane->stream, &c->lane->stats, now, out, max, left);
}

static void take_packet(
	struct cluster *c, struct mail *mail, const struct flow *flow, const struct packet *pkt)
{
	struct span rest = pkt->messages, message;

	while (peer_next(&rest, &message)) {
		uint8_t type = message.p[0];
		if (type != PEER_PROVE && type != PEER_PROOF &&
			!members_take(c->members, mail, flow, pkt, message) &&
			!explain_take(c->explain, mail->now, pkt, message) &&
			!survey_take(c->survey, c->view, mail, flow, pkt, message) &&
			!repair_take(c->repair, mail, flow, pkt, message))
			stats_inc(&c->lane->stats, STATS_PEER_MALFORMED);
	}
}

static void take_bare(struct cluster *c, struct mail *mail, enum msg_plane plane,
	const struct flow *flow, struct span bytes)
{
	struct msg m;
	bool has_txid;

	if (msg_decode(bytes.p, bytes.len, plane, &m, &has_txid) == MSG_GOOD)
		members_take_bare(c->members, mail, flow, &m);
	else
		stats_inc(&c->lane->stats, STATS_PEER_MALFORMED);
}

void cluster_input(struct cluster *c, const struct now *now, enum msg_plane plane,
	const struct flow *flow, uint8_t *bytes, size_t len, struct outbox *out)
{
	struct mail mail = mail_for(c, now, out, CLUSTER_OUT_MAX);
	struct packet packet;

	if (len > PACKET_MAX || !ip_is_unicast(&flow->remote.ip) || flow->remote.port == 0)
		stats_inc(&c->lane->stats, STATS_PEER_LENGTH);
	else if (seal_is_bare(c->seal, bytes, len))
		take_bare(c, &mail, plane, flow, (struct span){bytes, len});
	else if (envelope_open(c->seal, now, flow, bytes, len, &mail, &packet))
		take_packet(c, &mail, flow, &packet);
	mail_flush(&mail);
	follow(c, now);
}

void cluster_take(
	struct cluster *c, const struct now *now, const struct queued_packet *p, struct outbox *out)
{
	struct mail mail = mail_for(c, now, out, CLUSTER_OUT_MAX);
	struct span bytes = {.p = p->bytes, .len = p->len};
	struct packet packet = p->packet;

	packet.messages = bytes;
	if (p->bare)
		take_bare(c, &mail, PLANE_PEER, &p->flow, bytes);
	else
		take_packet(c, &mail, &p->flow, &packet);
	mail_flush(&mail);
	follow(c, now);
}

void cluster_tick(struct cluster *c, const struct now *now, struct outbox *out)
{
	struct mail mail = mail_for(c, now, out, MEMBER_OUT);

	members_tick(c->members, &mail);
	mail_flush(&mail);
	follow(c, now);
	mail = mail_for(c, now, out, REPAIR_OUT);
	repair_tick(c->repair, &mail);
	mail_flush(&mail);
	mail = mail_for(c, now, out, EXPLAIN_OUT);
	explain_tick(c->explain, &mail);
	mail_flush(&mail);
	mail = mail_for(c, now, out, SURVEY_OUT);
	survey_tick(c->survey, c->view, &mail);
	mail_flush(&mail);
	settle_members(c);
}

uint64_t cluster_deadline(struct cluster *c)
{
	uint64_t first = earlier(earlier(members_deadline(c->members), repair_deadline(c->repair)),
		earlier(explain_deadline(c->explain), survey_deadline(c->survey)));
	bool waits = members_stirred(c->members) || members_epoch(c->members) != c->epoch;

	return waits && c->retired_count < RETIRED_MAX ? earlier(first, publish_due_us(c)) : first;
}

struct view *cluster_retired_view(struct cluster *c)
{
	return c->retired_count ? c->retired[--c->retired_count] : NULL;
}

const struct view *cluster_view(const struct cluster *c)
{
	return c->view;
}

uint64_t cluster_news(const struct cluster *c)
{
	return c->view->epoch + members_restarts(c->members) + explain_done(c->explain);
}

struct members *cluster_members(struct cluster *c)
{
	return c->members;
}

struct repair *cluster_repair(struct cluster *c)
{
	return c->repair;
}

struct explain *cluster_explain(struct cluster *c)
{
	return c->explain;
}

struct survey *cluster_survey(struct cluster *c)
{
	return c->survey;
}

struct cluster_status cluster_status(struct cluster *c)
{
	return (struct cluster_status){
		.members = c->view->alive,
		.known = c->view->known,
		.settled = members_settled(c->members),
		.leaving = c->leaving,
		.repair = repair_progress(c->repair),
	};
}

void cluster_set_leaving(struct cluster *c, bool leaving)
{
	c->leaving = leaving;
	members_set_leaving(c->members, leaving, true);
}

void cluster_hand_over(struct cluster *c)
{
	c->leaving = true;
	repair_keep_copies(c->repair);
	members_set_leaving(c->members, true, false);
}

bool cluster_drained(struct cluster *c)
{
	return c->leaving && members_epoch(c->members) == c->epoch && repair_emptied(c->repair);
}

static bool say_to_all(struct cluster *c, const struct now *now, struct outbox *out,
	bool (*say)(struct members *m, struct mail *mail))
{
	struct mail mail = mail_for(c, now, out, MEMBER_OUT);
	bool more = say(c->members, &mail);

	mail_flush(&mail);
	return more;
}

bool cluster_part(struct cluster *c, const struct now *now, struct outbox *out)
{
	return say_to_all(c, now, out, members_part);
}

bool cluster_announce_restart(struct cluster *c, const struct now *now, struct outbox *out)
{
	return say_to_all(c, now, out, members_announce_restart);
}
