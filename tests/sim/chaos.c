/* SPDX-License-Identifier: BSD-2-Clause */
#include "chaos.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "audit.h"
#include "basic.h"
#include "chance.h"
#include "crowd.h"
#include "fleet.h"
#include "garbage.h"
#include "net.h"
#include "admin.h"
#include "oracle.h"
#include "promises.h"
#include "visitor.h"

#define RNG_CHAOS  500 /* for sim_rng() */
#define RNG_PHASES 22  /* sim_rng()'s index for c->rng, among those for the faults */

#define CUTS_MAX  8
#define START_US  (2 * SIM_SECOND)  /* the first servers start within this time */
#define CROWD_US  (5 * SIM_SECOND)  /* when clients begin */
#define CALM_US   (40 * SIM_SECOND) /* the same in a calm run */
#define JOINS_MAX 3                 /* most servers that join at once */
#define JOIN_MAX  12                /* most servers that join in a run */
#define BACK_US   SIM_SECOND        /* after healing all servers come back within this */
#define QUIET_US  (60 * SIM_SECOND) /* wait after the clients stop, before checking for quiet */

/* A temporary network partition. */
struct cut {
	struct event event; /* ends it */
	bool active;
	bool to, from; /* the directions that are cut */
	uint8_t group[NET_ENDS];
	/* cuts all servers from each other; otherwise group 1 from group 0, or with `pair` from
	 * group 2 */
	bool all;
	bool pair;
};

struct habit {
	struct event event;
	enum plan_fault fault;
	struct rng rng;
};

struct chaos {
	uint32_t round;
	struct event phase; /* the next change of phase */
	struct rng rng;
	struct habit habits[FAULT_COUNT];
	struct cut cuts[CUTS_MAX];
	uint64_t wiped[PLAN_SERVERS_MAX / 64]; /* servers that lost a disk in this round */
	uint32_t joined;
};

static void end_round(struct sim *s, struct event *e);

struct chaos *chaos_new(struct sim *s)
{
	struct chaos *c = calloc(1, sizeof(*c));

	for (uint32_t f = 0; c && f < FAULT_COUNT; f++) {
		c->habits[f].fault = (enum plan_fault)f;
		sim_rng(s, &c->habits[f].rng, RNG_CHAOS, f + (f >= RNG_PHASES));
	}
	if (c)
		sim_rng(s, &c->rng, RNG_CHAOS, RNG_PHASES);
	return c;
}

void chaos_free(struct chaos *c)
{
	free(c);
}

/* How long a fault lasts. Most are short. */
static uint64_t some_us(const struct sim *s, struct habit *h)
{
	uint64_t most = s->plan.for_us[h->fault];
	uint64_t bound = rng_below(&h->rng, 2) ? most : most / 8;

	return 100 * SIM_MS + rng_u64(&h->rng) % (bound + 1);
}

/* ---- Network faults ---- */

static bool is_cut(const struct cut *c, uint32_t from, uint32_t to)
{
	uint8_t a = c->group[from], b = c->group[to];

	if (from == to)
		return false;
	if (c->all)
		return true;
	if (c->pair)
		return (a == 1 && b == 2 && c->to) || (a == 2 && b == 1 && c->from);
	return (a == 1 && b == 0 && c->to) || (a == 0 && b == 1 && c->from);
}

static void change_cut(struct sim *s, const struct cut *c, int change)
{
	for (uint32_t from = 0; from < NET_ENDS; from++)
		for (uint32_t to = 0; to < NET_ENDS; to++)
			if (is_cut(c, from, to))
				net_cut(s, from, to, change);
}

static void end_cut(struct sim *s, struct event *e)
{
	struct cut *c = (struct cut *)e;

	change_cut(s, c, -1);
	c->active = false;
	sim_say(s, "a cut ends");
}

static void draw_groups(struct sim *s, struct cut *c, struct rng *rng)
{
	uint32_t n = s->fleet->count, one = rng_below(rng, n), other = rng_below(rng, n);

	switch (rng_below(rng, 4)) {
	case 0: c->group[one] = 1; break;
	case 1:
		for (uint32_t i = 0; i < NET_ENDS; i++)
			c->group[i] = (uint8_t)rng_below(rng, 2);
		break;
	case 2:
		c->group[one] = 1;
		c->group[other] = other == one ? 1 : 2;
		c->pair = true;
		break;
	default: c->all = true; break;
	}
}

/* NULL if there are too many cuts. */
static struct cut *free_cut(struct sim *s)
{
	for (struct cut *c = s->chaos->cuts; c < s->chaos->cuts + CUTS_MAX; c++)
		if (!c->active)
			return c;
	return NULL;
}

static void begin_cut(struct sim *s, struct cut *c, uint64_t until_us)
{
	change_cut(s, c, 1);
	c->event.fire = end_cut;
	sim_at(s, &c->event, until_us);
	sim_count(s, TALLY_CUTS);
	sim_say(s, "a cut %s%s",
		c->all    ? "of all"
		: c->pair ? "of a pair"
			  : "of groups",
		c->from ? "" : ", one way");
}

static void cut(struct sim *s, struct habit *h)
{
	struct cut *c = free_cut(s);
	uint64_t until_us = s->now_us + some_us(s, h);

	if (!c)
		return;
	*c = (struct cut){.active = true, .to = true, .from = rng_below(&h->rng, 3) != 0};
	draw_groups(s, c, &h->rng);
	begin_cut(s, c, until_us);
}

/* Splits the servers into halves. Those that have met their seeds lose them, as if the seeds had
 * been replaced long ago. So only the member lists can bring the halves together again. */
static void split(struct sim *s, struct habit *h, uint64_t until_us)
{
	struct cut *c = free_cut(s);
	uint32_t count = s->fleet->count, first = rng_below(&h->rng, count);

	if (!c)
		return;
	*c = (struct cut){.active = true, .to = true, .from = true};
	for (uint32_t i = 0; i < count; i++) {
		struct node *n = &s->fleet->nodes[i];
		const struct view *v = node_is_up(n) ? cluster_view(n->cluster) : NULL;
		c->group[i] = (first + i) % count < count / 2;
		if (v && v->expected == v->known && v->known >= fleet_up(s->fleet))
			members_set_seeds(cluster_members(n->cluster), NULL, 0);
	}
	begin_cut(s, c, until_us);
}

/* Some of the links to and from one server hold back their datagrams, each for a time of its
 * own. */
static void clog_links(struct sim *s, struct habit *h)
{
	uint32_t n = s->fleet->count, one = rng_below(&h->rng, n);

	for (uint32_t other = 0; other < n; other++) {
		if (rng_below(&h->rng, 2))
			net_clog(s, one, other, s->now_us + some_us(s, h));
		if (rng_below(&h->rng, 2))
			net_clog(s, other, one, s->now_us + some_us(s, h));
	}
	sim_say(s, "links of server %u are clogged", one);
}

/* ---- Faults of servers ---- */

/* Whether n may lose its disk. With spare_disks, at most quorum - 1 servers may in one round. */
static bool may_wipe(const struct sim *s, const struct node *n)
{
	const uint64_t *wiped = s->chaos->wiped;
	uint32_t count = 0;

	if (!s->plan.spare_disks || wiped[n->index / 64] >> n->index % 64 & 1)
		return true;
	for (uint32_t i = 0; i < PLAN_SERVERS_MAX / 64; i++)
		count += (uint32_t)__builtin_popcountll(wiped[i]);
	return count + 1 < s->plan.quorum;
}

static void wipe(struct sim *s, struct node *n, uint64_t since_us)
{
	s->chaos->wiped[n->index / 64] |= UINT64_C(1) << n->index % 64;
	oracle_disk_lost(s, n->index, since_us, false);
}

static void die(struct sim *s, struct node *n, enum plan_fault kind, uint64_t back_us)
{
	sim_count(s, TALLY_CRASHES);
	sim_say(s, "server %u: dies (%s) until %.3f", n->index, plan_fault_name(kind),
		(double)back_us / 1e6);
	fleet_kill(s, n, SERVER_DOWN);
	n->has_left = false;
	switch (kind) {
	case FAULT_STALE: wipe(s, n, keep_back(n, KEEP_OLD)); break;
	case FAULT_TORN: wipe(s, n, keep_back(n, KEEP_TORN)); break;
	case FAULT_WIPE: wipe(s, n, keep_back(n, KEEP_LOST)); break;
	default: fleet_lose_last(s, n); break;
	}
	fleet_start_at(s, n, back_us);
}

static void crash(struct sim *s, struct habit *h)
{
	struct node *n = fleet_any(s->fleet, &h->rng);
	uint64_t back_us = s->now_us + some_us(s, h);
	enum plan_fault kind = h->fault;

	if (!n)
		return;
	if (kind != FAULT_CRASH && !may_wipe(s, n))
		kind = FAULT_CRASH;
	die(s, n, kind, back_us);
}

/* A split, or the outage of one server, that lasts until the others may have forgotten it. */
static void outlast(struct sim *s, struct habit *h)
{
	uint64_t until_us = s->now_us + 2 * s->plan.drop_us + s->plan.forget_us + some_us(s, h);
	struct node *n = fleet_any(s->fleet, &h->rng);

	if (!n || s->plan.calm)
		return;
	if (rng_below(&h->rng, 3) == 0)
		die(s, n, FAULT_CRASH, until_us);
	else
		split(s, h, until_us);
}

/* Whether a power cut of all servers would lose no acknowledged change. */
static bool all_save_first(const struct sim *s)
{
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		if (n->state == SERVER_UP && !keep_saves_first(n) && n->keep.mode != KEEP_WHOLE)
			return false;
	}
	return true;
}

/* All servers lose power at once, and so do their machines. */
static void black_out(struct sim *s, struct habit *h)
{
	if (s->plan.spare_disks && !all_save_first(s))
		return;
	sim_count(s, TALLY_BLACKOUTS);
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		struct node *n = &s->fleet->nodes[i];
		if (n->state != SERVER_UP)
			continue;
		n->dark = true;
		die(s, n, FAULT_POWER, s->now_us + some_us(s, h));
	}
}

/* Makes the disk of one server slow, full or broken; or all disks, as servers may share one. */
static void trouble(struct sim *s, struct habit *h)
{
	struct node *one = fleet_any(s->fleet, &h->rng);
	enum keep_trouble what = (enum keep_trouble)rng_below(&h->rng, TROUBLES);
	uint64_t until_us = s->now_us + some_us(s, h);
	bool all = rng_below(&h->rng, 3) == 0;

	for (uint32_t i = 0; i < s->fleet->count && !s->plan.calm; i++) {
		struct node *n = &s->fleet->nodes[i];
		if (n == one || (all && n->state == SERVER_UP))
			keep_trouble(s, n, what, until_us);
	}
}

/* Two times out of three, saves a copy of a server's disk. Otherwise a server dies, and restarts
 * with its saved copy. */
static void stale(struct sim *s, struct habit *h)
{
	struct node *n;

	if (rng_below(&h->rng, 3) == 0) {
		crash(s, h);
		return;
	}
	n = fleet_any(s->fleet, &h->rng);
	if (!n)
		return;
	keep_remember(s, n);
}

static void stand_still(struct sim *s, struct habit *h)
{
	struct node *n = fleet_any(s->fleet, &h->rng);
	uint64_t until_us = s->now_us + some_us(s, h);
	uint32_t thread = h->fault == FAULT_PAUSE ? FLEET_THREADS
	                                          : rng_below(&h->rng, 1 + s->plan.lanes);

	if (!n)
		return;
	sim_count(s, TALLY_PAUSES);
	sim_say(s, "server %u: stands still (%s %u) until %.3f", n->index,
		plan_fault_name(h->fault), thread, (double)until_us / 1e6);
	fleet_stall(s, n, thread, until_us);
}

/* A server leaves. Or one that had left comes back, half of the time with the disk that it had. */
static void leave(struct sim *s, struct habit *h)
{
	struct node *n = fleet_any(s->fleet, &h->rng);
	uint32_t left = rng_below(&h->rng, s->fleet->count);
	struct node *gone = &s->fleet->nodes[left];

	if (gone->state == SERVER_GONE && gone->has_left) {
		gone->has_left = false;
		if (rng_below(&h->rng, 2) == 0)
			(void)keep_back(gone, KEEP_LOST);
		fleet_start(s, gone);
		return;
	}
	if (n && fleet_up(s->fleet) > 2 && (may_wipe(s, n) || s->plan.calm))
		fleet_leave(s, n);
}

static void join(struct sim *s, struct habit *h)
{
	uint32_t count = 1 + rng_below(&h->rng, JOINS_MAX);

	while (count-- > 0 && s->chaos->joined < JOIN_MAX) {
		struct node *n = fleet_add(s);
		if (!n)
			return;
		s->chaos->joined++;
		fleet_start_at(s, n, s->now_us + rng_below(&h->rng, 1000));
	}
}

static void garble(struct sim *s, struct habit *h)
{
	garbage_send(s, &h->rng);
}

/* Advances the key rotation: one server that is not stalled gets the current step's keys. When all
 * have them, the next step begins. */
static void rotate(struct sim *s, struct habit *)
{
	struct fleet *f = s->fleet;
	bool all = true;

	for (uint32_t i = 0; i < f->count; i++) {
		struct node *n = &f->nodes[i];
		if (!node_is_up(n) || n->key_step == f->key_step)
			continue;
		all = false;
		if (n->threads[0].stalled)
			continue;
		fleet_set_keys(s, n, f->key_step);
		sim_say(s, "server %u: keys of step %u", n->index, f->key_step);
		return;
	}
	f->key_step += all;
}

static void (*const deeds[FAULT_COUNT])(struct sim *s, struct habit *h) = {
	[FAULT_CLOG] = clog_links,
	[FAULT_CUT] = cut,
	[FAULT_CRASH] = crash,
	[FAULT_WIPE] = crash,
	[FAULT_STALE] = stale,
	[FAULT_PAUSE] = stand_still,
	[FAULT_STALL] = stand_still,
	[FAULT_LEAVE] = leave,
	[FAULT_JOIN] = join,
	[FAULT_GARBAGE] = garble,
	[FAULT_ROTATE] = rotate,
	[FAULT_DISK] = trouble,
	[FAULT_TORN] = crash,
	[FAULT_POWER] = black_out,
	[FAULT_FORGET] = outlast,
};

/* The mean time between two faults of a class. It is shortened for the key rotation, which needs
 * many steps. */
static uint64_t every_us(const struct sim *s, enum plan_fault f)
{
	return f == FAULT_ROTATE ? s->plan.every_us[f] / (3 * s->plan.servers)
	                         : s->plan.every_us[f];
}

static void do_it(struct sim *s, struct event *e)
{
	struct habit *h = (struct habit *)e;

	deeds[h->fault](s, h);
	sim_at(s, &h->event, s->now_us + chance_wait(&h->rng, every_us(s, h->fault)));
}

/* ---- The phases of a run ---- */

static void begin_round(struct sim *s)
{
	struct chaos *c = s->chaos;

	s->healed = false;
	memset(c->wiped, 0, sizeof(c->wiped));
	for (uint32_t f = 0; f < FAULT_COUNT; f++) {
		struct habit *h = &c->habits[f];
		h->event.fire = do_it;
		if (deeds[f] && plan_has(&s->plan, (enum plan_fault)f))
			sim_at(s, &h->event,
				s->now_us + chance_wait(&h->rng, every_us(s, h->fault)));
	}
	if (plan_has(&s->plan, FAULT_ADMIN)) {
		admin_begin(s);
		return;
	}
	c->phase.fire = end_round;
	sim_at(s, &c->phase, s->now_us + s->plan.chaos_us[c->round]);
}

/* Decides whether a dead server restarts after the faults, or stays away permanently. Clients must
 * not notice either way. */
static void decide(struct sim *s, struct node *n)
{
	bool away = rng_below(&s->chaos->rng, 5) == 0;

	if (away && fleet_up(s->fleet) > 1 && may_wipe(s, n)) {
		sim_cancel(s, &n->step);
		n->state = SERVER_GONE;
		wipe(s, n, 0);
		sim_say(s, "server %u: is gone for good", n->index);
		return;
	}
	fleet_start_at(s, n, s->now_us + rng_below(&s->chaos->rng, BACK_US));
}

static void end_round(struct sim *s, struct event *)
{
	struct chaos *c = s->chaos;

	sim_say(s, "all is healed");
	for (uint32_t f = 0; f < FAULT_COUNT; f++)
		sim_cancel(s, &c->habits[f].event);
	for (uint32_t i = 0; i < CUTS_MAX; i++) {
		sim_cancel(s, &c->cuts[i].event);
		c->cuts[i].active = false;
	}
	net_heal(s);
	s->healed = true;
	s->heal_us = s->now_us;
	s->heal_restamped = fleet_restamped(s->fleet);
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		struct node *n = &s->fleet->nodes[i];
		keep_heal(s, n);
		if (node_is_up(n))
			fleet_resume(s, n);
		else if (n->state == SERVER_DOWN)
			decide(s, n);
	}
	audit_healed(s);
}

void chaos_round_over(struct sim *s)
{
	end_round(s, &s->chaos->phase);
}

static void clients_begin(struct sim *s, struct event *)
{
	crowd_start(s);
	begin_round(s);
}

void chaos_start(struct sim *s)
{
	struct chaos *c = s->chaos;

	for (uint32_t i = 0; i < s->plan.servers; i++)
		(void)fleet_add(s);
	for (uint32_t i = 0; i < s->fleet->count && !admin_sets_up(s); i++)
		fleet_start_at(s, &s->fleet->nodes[i], rng_below(&c->rng, START_US));
	basic_start(s);
	audit_watch(s);
	promises_watch(s);
	visitor_start(s);
	c->phase.fire = clients_begin;
	sim_at(s, &c->phase, s->plan.calm && !promises_hold(s) ? CALM_US : CROWD_US);
}

static void clients_have_gone(struct sim *s, struct event *)
{
	audit_quiet(s);
}

void chaos_audited(struct sim *s)
{
	struct chaos *c = s->chaos;

	oracle_repaired(s);
	c->round++;
	if (c->round < s->plan.rounds) {
		sim_say(s, "round %u", c->round);
		begin_round(s);
		return;
	}
	crowd_stop(s);
	c->phase.fire = clients_have_gone;
	sim_at(s, &c->phase, s->now_us + QUIET_US);
}
