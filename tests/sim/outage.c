/* SPDX-License-Identifier: BSD-2-Clause */
#include "outage.h"

#include "core/state/lane.h"

#include "crowd.h"
#include "fleet.h"
#include "oracle.h"
#include "place.h"
#include "selfcheck.h"
#include "service.h"

#define STEPS       8
#define SERVERS_MAX 16 /* a larger cluster shows nothing more, and takes long */
#define PROVIDER    0

static uint32_t hash_of_scene(const struct outage *o)
{
	return ORACLE_HASHES - OUTAGE_SCENES + o->scene;
}

static struct ask *ask_at(struct sim *s, const struct node *n, enum ask_kind kind)
{
	struct ask *r = crowd_new_ask(s, CROWD_AUDITOR, kind);

	if (!r)
		return NULL;
	r->hash_count = 1;
	r->hashes[0] = (uint16_t)hash_of_scene(s->outage);
	r->provider = PROVIDER;
	r->ttl_s = FLEET_TTL_S;
	r->stays = true;
	crowd_send(s, r, n->index);
	return r;
}

static void cut_link(struct sim *s, const struct node *a, const struct node *b)
{
	net_cut(s, a->index, b->index, 1);
	net_cut(s, b->index, a->index, 1);
}

/* Cuts n off from all servers but `except`. */
static void cut_off(struct sim *s, const struct node *n, const struct node *except)
{
	for (const struct node *x = s->fleet->nodes; x < s->fleet->nodes + s->fleet->count; x++)
		if (x != n && x != except)
			cut_link(s, n, x);
}

/* ---- The steps ---- */

static void announce(struct sim *s)
{
	ask_at(s, s->outage->outsider, ASK_ANNOUNCE);
}

static void withdraw(struct sim *s)
{
	ask_at(s, s->outage->outsider, ASK_WITHDRAW);
}

static void withdraw_at_owner(struct sim *s)
{
	ask_at(s, s->outage->owner, ASK_WITHDRAW);
}

static void watch(struct sim *s)
{
	s->outage->waiting = ask_at(s, s->outage->outsider, ASK_WATCH);
}

static void want_at_away(struct sim *s)
{
	s->outage->waiting = ask_at(s, s->outage->away, ASK_WANT);
}

static void cut_away(struct sim *s)
{
	cut_off(s, s->outage->away, NULL);
}

/* Nobody is suspected for this, as the others still reach both. */
static void cut_between(struct sim *s)
{
	cut_link(s, s->outage->away, s->outage->outsider);
}

/* The outsider hears only the owner that was away, whose copy therefore stays incomplete. */
static void cut_both(struct sim *s)
{
	cut_off(s, s->outage->away, s->outage->outsider);
	cut_off(s, s->outage->outsider, s->outage->away);
}

static void stop(struct sim *s)
{
	keep_flush(s, s->outage->away);
	service_unplug(s, s->outage->away);
}

static void start(struct sim *s)
{
	fleet_start(s, s->outage->away);
}

static const struct step {
	void (*act)(struct sim *s); /* NULL: the scene is over */
	uint32_t then_ms;           /* the time until the next step */
} scenes[OUTAGE_SCENES][STEPS] = {
	{{cut_away, 0}, {announce, 4000}, {net_heal, 5000}},
	/* The watch subscribes at the owner before the withdrawal is sent there again. */
	{{announce, 1000}, {cut_away, 0}, {withdraw, 1000}, {watch, 3000}, {net_heal, 5000}},
	/* All tries are lost. */
	{{announce, 1000}, {cut_between, 0}, {withdraw, 6000}, {net_heal, 5000}},
	{{announce, 1000}, {stop, 0}, {withdraw_at_owner, 500}, {cut_both, 0}, {watch, 500},
		{start, 3000}, {net_heal, 5000}},
	{{announce, 1000}, {stop, 0}, {withdraw_at_owner, 1000}, {start, 0}, {want_at_away, 5000}},
};

/* ---- A scene ---- */

static void judge(struct sim *s)
{
	const struct outage *o = s->outage;
	uint32_t hash = hash_of_scene(o);
	enum oracle_say say = oracle_say(s, hash, PROVIDER, s->now_us, s->now_us, true);
	const struct view *v = cluster_view(o->away->cluster);
	uint32_t partition = oracle_key(s, hash).partition;
	struct record r;
	bool has = selfcheck_finds(s, o->away, hash, PROVIDER, &r);

	if (say == ORACLE_MUST_NOT && o->waiting && provider_is_in(o->waiting->found[0], PROVIDER))
		sim_fail(s, "ghost", "server %u reports a withdrawn provider in scene %u",
			o->waiting->server, o->scene);
	if (say == (has ? ORACLE_MUST_NOT : ORACLE_MUST) && view_owns(v, partition, v->self))
		sim_fail(s, "behind", "server %u still lacks the change in scene %u",
			o->away->index, o->scene);
}

static struct node *node_at(struct sim *s, const struct view *v, uint16_t slot)
{
	return &s->fleet->nodes[place_of(&v->members[slot].id.ip).index];
}

/* Chooses the scene's servers. Returns false unless there is a server that owns no copy, and a
 * write needs two of three owners: then one may miss it, and every read quorum has it. */
static bool cast(struct sim *s)
{
	struct outage *o = s->outage;
	const struct node *n = s->fleet->nodes;

	while (n->state != SERVER_UP)
		n++;
	const struct view *v = cluster_view(n->cluster);
	struct table_key key = oracle_key(s, hash_of_scene(o));
	const uint16_t *row = view_row(v, key.partition);
	if (v->replicas != 3 || v->write_quorum != 2 || s->plan.quorum != 2 || row[3] == RING_NONE)
		return false;
	o->away = node_at(s, v, row[0]);
	o->owner = node_at(s, v, row[1]);
	o->outsider = node_at(s, v, row[3]);
	o->waiting = NULL;
	return true;
}

static void play(struct sim *s, struct event *e)
{
	struct outage *o = s->outage;

	if (!scenes[o->scene][o->step].act) {
		judge(s);
		o->scene++;
		o->step = 0;
	}
	if (o->step == 0 && (o->scene == OUTAGE_SCENES || !cast(s))) {
		s->over = true;
		return;
	}
	const struct step *step = &scenes[o->scene][o->step++];
	step->act(s);
	sim_at(s, e, s->now_us + step->then_ms * SIM_MS);
}

void outage_check(struct sim *s, struct event *e)
{
	if (fleet_up(s->fleet) > SERVERS_MAX) {
		s->over = true;
		return;
	}
	/* From here on the run has faults, so the rules of a calm one no longer hold. */
	s->plan.calm = false;
	e->fire = play;
	play(s, e);
}
