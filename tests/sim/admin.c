/* SPDX-License-Identifier: BSD-2-Clause */
#include "admin.h"

#include <assert.h>
#include <stdlib.h>

#include "chaos.h"
#include "crowd.h"
#include "oracle.h"
#include "promises.h"
#include "service.h"

#define RNG_ADMIN 600 /* for sim_rng() */

#define STEPS_MAX   (8 * PROMISES_SERVERS)
#define SERVERS_MAX 10 /* the administrator grows the cluster up to this size */
/* polling interval while the administrator waits for something */
#define LOOK_US  (100 * SIM_MS)
#define BACK_US  2000000            /* the longest pause of a restart */
#define LONG_US  (600 * SIM_SECOND) /* the clients pause during waits longer than this */
#define EARLY_US (10 * SIM_SECOND)  /* they resume this long before the wait ends */
/* without faults, the cluster must be healthy within this */
#define WELL_US (1800 * SIM_SECOND)
/* with faults, the administrator stops waiting after this */
#define HOPE_US (60 * SIM_SECOND)

enum deed {
	DEED_START,
	DEED_STOP,
	DEED_RESTART,
	DEED_UNPLUG,
	DEED_ADD,
	DEED_DRAIN,
	DEED_REPLACE_DISK,
	DEED_RENAME,
	DEED_LOSE,
	DEED_ADD_PEER,
	DEED_DROP_PEER,
	DEED_CONFIGURE,
	DEED_AWAIT, /* wait until the cluster is healthy */
};

struct step {
	enum deed deed;
	uint32_t server;
	uint64_t wait_us; /* before this step */
};

struct admin {
	struct event event;
	struct rng rng;
	uint32_t jobs; /* left in this round */
	bool has_set_up;
	bool is_away;
	bool patient;              /* he waits until a server that he stops is down */
	bool careful;              /* he waits for a healthy cluster before the next server */
	uint32_t replicas, quorum; /* as in his configuration files */
	uint64_t step_us;          /* when the next step is due */
	uint32_t next, count;
	struct step steps[STEPS_MAX];
};

static void turn(struct sim *s, struct event *e);

struct admin *admin_new(struct sim *s)
{
	struct admin *a = calloc(1, sizeof(*a));

	if (!a)
		return NULL;
	sim_rng(s, &a->rng, RNG_ADMIN, 0);
	a->event.fire = turn;
	return a;
}

void admin_free(struct admin *a)
{
	free(a);
}

bool admin_sets_up(const struct sim *s)
{
	return plan_has_task(&s->plan, TASK_SET_UP) || plan_has_task(&s->plan, TASK_UNITE);
}

/* ---- Planning a job ---- */

static bool coin(struct sim *s)
{
	return rng_below(&s->admin->rng, 2);
}

/* Draws the administrator's wait before a step: often none, mostly short. */
static uint64_t draw_wait(struct sim *s)
{
	struct rng *rng = &s->admin->rng;
	uint64_t most = s->plan.pause_us;
	uint64_t any = rng_u64(rng);

	switch (rng_below(rng, 4)) {
	case 0: return 0;
	case 1: return any % SIM_SECOND;
	case 2: return any % (most / 8 + 1);
	default: return any % (most + 1);
	}
}

static void add(struct sim *s, enum deed deed, uint32_t server)
{
	struct admin *a = s->admin;

	assert(a->count < STEPS_MAX);
	a->steps[a->count++] = (struct step){deed, server, draw_wait(s)};
}

/* In half of the jobs, the administrator waits here until the cluster is healthy. */
static void add_await(struct sim *s)
{
	if (s->admin->careful)
		add(s, DEED_AWAIT, 0);
}

/* Servers in random order. */
struct order {
	uint32_t count, servers[PROMISES_SERVERS];
};

static struct order shuffled(struct sim *s)
{
	struct order o = {};

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		if (s->fleet->nodes[i].state == SERVER_GONE)
			continue;
		uint32_t at = rng_below(&s->admin->rng, ++o.count);
		o.servers[o.count - 1] = o.servers[at];
		o.servers[at] = i;
	}
	return o;
}

/* One or more random servers, at most `most`; none when there is none. */
static struct order some(struct sim *s, uint32_t most)
{
	struct order o = shuffled(s);

	if (o.count > 0 && most > 0)
		o.count = 1 + rng_below(&s->admin->rng, o.count < most ? o.count : most);
	else
		o.count = 0;
	return o;
}

/* The chosen servers go down one after the other, and come back in another order. */
static void off_and_on(struct sim *s, enum deed off, const struct order *chosen)
{
	uint64_t has = 0;

	for (uint32_t i = 0; i < chosen->count; i++) {
		add(s, off, chosen->servers[i]);
		has |= UINT64_C(1) << chosen->servers[i];
	}
	struct order back = shuffled(s);
	for (uint32_t i = 0; i < back.count; i++)
		if (has >> back.servers[i] & 1)
			add(s, DEED_START, back.servers[i]);
}

static void set_up(struct sim *s)
{
	struct order o = shuffled(s);

	for (uint32_t i = 0; i < o.count; i++)
		add(s, DEED_START, o.servers[i]);
}

/* Starts separate servers, introduces all to the one that was started first, and waits until they
 * have met. If that server were lost earlier, the others could not find each other. */
static void unite(struct sim *s)
{
	struct order o = shuffled(s);

	set_up(s);
	for (uint32_t i = 0; i < o.count; i++)
		if (o.servers[i] != s->admin->steps[0].server)
			add(s, DEED_ADD_PEER, o.servers[i]);
	add(s, DEED_AWAIT, 0);
}

static void stop_some(struct sim *s)
{
	struct order o = some(s, UINT32_MAX);

	off_and_on(s, DEED_STOP, &o);
}

static void stop_all(struct sim *s)
{
	struct order o = shuffled(s);

	off_and_on(s, DEED_STOP, &o);
}

static void unplug(struct sim *s)
{
	struct order o = coin(s) ? shuffled(s) : some(s, UINT32_MAX);

	off_and_on(s, DEED_UNPLUG, &o);
}

/* Restarts all servers one after the other, as an upgrade does. Where dhtd keeps no records, a
 * restart is a stop and a start. */
static void restart_each(struct sim *s)
{
	struct order o = shuffled(s);

	for (uint32_t i = 0; i < o.count; i++) {
		if (s->fleet->nodes[o.servers[i]].keep.mode != KEEP_OFF) {
			add(s, DEED_RESTART, o.servers[i]);
			continue;
		}
		add(s, DEED_STOP, o.servers[i]);
		add(s, DEED_START, o.servers[i]);
	}
}

static void grow(struct sim *s)
{
	uint32_t count = shuffled(s).count;

	for (uint32_t i = count; i < SERVERS_MAX && (i == count || coin(s)); i++)
		add(s, DEED_ADD, 0);
}

static void shrink(struct sim *s)
{
	struct order o = some(s, shuffled(s).count - 1);

	for (uint32_t i = 0; i < o.count; i++)
		add(s, DEED_DRAIN, o.servers[i]);
}

static void replace_disks(struct sim *s)
{
	struct order o = some(s, 3);

	for (uint32_t i = 0; i < o.count; i++) {
		add(s, DEED_STOP, o.servers[i]);
		add(s, DEED_REPLACE_DISK, o.servers[i]);
		add(s, DEED_START, o.servers[i]);
		add_await(s);
	}
}

static void rename_some(struct sim *s)
{
	struct order o = some(s, 3);

	for (uint32_t i = 0; i < o.count; i++) {
		add(s, DEED_STOP, o.servers[i]);
		add(s, DEED_RENAME, o.servers[i]);
		add(s, DEED_DROP_PEER, o.servers[i]);
		add_await(s);
	}
}

static void lose_one(struct sim *s)
{
	struct order o = shuffled(s);

	if (o.count < 2)
		return;
	add(s, DEED_LOSE, o.servers[0]);
	add(s, DEED_DROP_PEER, o.servers[0]);
	add_await(s);
}

/* Changes the settings of all servers in turn. Meanwhile only the lower quorum is guaranteed. */
static void configure_all(struct sim *s)
{
	struct admin *a = s->admin;
	struct order o = shuffled(s);
	bool live = coin(s);

	if (coin(s)) {
		a->replicas = 1 + rng_below(&a->rng, 3);
		a->quorum = 1 + rng_below(&a->rng, a->replicas);
	}
	if (a->quorum < s->plan.quorum)
		s->plan.quorum = a->quorum;
	oracle_want_copies(s, a->replicas);
	for (uint32_t i = 0; i < o.count; i++) {
		if (!live)
			add(s, DEED_STOP, o.servers[i]);
		add(s, DEED_CONFIGURE, o.servers[i]);
		if (!live)
			add(s, DEED_START, o.servers[i]);
	}
	add(s, DEED_AWAIT, 0);
}

static void (*const tasks[TASK_COUNT])(struct sim *s) = {
	[TASK_SET_UP] = set_up,
	[TASK_UNITE] = unite,
	[TASK_STOP] = stop_some,
	[TASK_RESTART] = restart_each,
	[TASK_OFF] = stop_all,
	[TASK_UNPLUG] = unplug,
	[TASK_GROW] = grow,
	[TASK_SHRINK] = shrink,
	[TASK_REPLACE] = replace_disks,
	[TASK_RENAME] = rename_some,
	[TASK_LOSE] = lose_one,
	[TASK_CONFIGURE] = configure_all,
};

/* Draws the next task from those that the plan enables. Setting the cluster up always comes
 * first. */
static enum plan_task draw_task(struct sim *s)
{
	struct admin *a = s->admin;
	enum plan_task task;

	if (admin_sets_up(s) && !a->has_set_up)
		return plan_has_task(&s->plan, TASK_UNITE) ? TASK_UNITE : TASK_SET_UP;
	do
		task = (enum plan_task)(TASK_STOP + rng_below(&a->rng, TASK_COUNT - TASK_STOP));
	while (!plan_has_task(&s->plan, task));
	return task;
}

static void begin_job(struct sim *s)
{
	struct admin *a = s->admin;
	enum plan_task task = draw_task(s);

	a->jobs--;
	a->next = a->count = 0;
	a->patient = coin(s);
	a->careful = coin(s);
	a->has_set_up |= task == TASK_SET_UP || task == TASK_UNITE;
	tasks[task](s);
}

/* ---- Executing the steps ---- */

/* Another running server; NULL: there is none. */
static struct node *neighbour(struct sim *s, const struct node *n)
{
	struct order o = shuffled(s);

	for (uint32_t i = 0; i < o.count; i++) {
		struct node *other = &s->fleet->nodes[o.servers[i]];
		if (other != n && other->state == SERVER_UP)
			return other;
	}
	return NULL;
}

/* Starts a server that was drained before, or a new one. */
static void add_server(struct sim *s)
{
	struct admin *a = s->admin;
	struct node *n = NULL;

	for (uint32_t i = 0; i < s->fleet->count && coin(s); i++)
		if (s->fleet->nodes[i].state == SERVER_GONE && s->fleet->nodes[i].has_left)
			n = &s->fleet->nodes[i];
	if (!n)
		n = fleet_add(s);
	if (!n)
		return;
	n->has_left = false;
	n->conf.member.replicas = (uint8_t)a->replicas;
	n->conf.member.write_quorum = (uint8_t)a->quorum;
	fleet_start(s, n);
}

static void configure(struct sim *s, struct node *n)
{
	static const char *const zones[] = {"", "a", "b", "c"};
	struct admin *a = s->admin;

	n->conf.member.replicas = (uint8_t)a->replicas;
	n->conf.member.write_quorum = (uint8_t)a->quorum;
	if (coin(s))
		n->conf.member.weight = (uint8_t)(1 + rng_below(&a->rng, 4));
	if (coin(s))
		n->conf.member.zone = zones[rng_below(&a->rng, 4)];
	service_reload(s, n);
}

/* Called when the cluster is healthy. Each record has all its copies, and all servers have the
 * administrator's replicas and quorum, except for servers that chaos.c has added with older
 * settings. */
static void find_well(struct sim *s)
{
	sim_say(s, "all is well");
	s->plan.replicas = s->admin->replicas;
	s->plan.quorum = s->admin->quorum;
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		/* Where there are faults, a server that has left may come back with its old
		 * configuration. */
		bool counts = n->state != SERVER_GONE || !s->plan.calm;
		if (counts && n->conf.member.write_quorum < s->plan.quorum)
			s->plan.quorum = n->conf.member.write_quorum;
	}
	oracle_repaired(s);
}

static void do_to_running(struct sim *s, struct node *n, enum deed deed)
{
	struct node *first = &s->fleet->nodes[s->admin->steps[0].server];

	switch (deed) {
	case DEED_STOP: service_stop(s, n); break;
	case DEED_RESTART: service_restart(s, n, rng_below(&s->admin->rng, BACK_US)); break;
	case DEED_UNPLUG: service_unplug(s, n); break;
	case DEED_DRAIN:
		if (neighbour(s, n))
			service_drain(s, n);
		break;
	case DEED_LOSE: service_lose(s, n); break;
	case DEED_ADD_PEER:
		if (first->state == SERVER_UP)
			service_add_peer(s, first, n);
		break;
	default: break;
	}
}

static void do_to_stopped(struct sim *s, struct node *n, enum deed deed)
{
	/* A server that is restarting comes back by itself. */
	if (deed == DEED_RESTART || deed == DEED_DRAIN || deed == DEED_ADD_PEER)
		return;
	/* Only the administrator starts a server that he has stopped. */
	sim_cancel(s, &n->step);
	switch (deed) {
	case DEED_START: fleet_start(s, n); break;
	case DEED_REPLACE_DISK: service_replace_disk(s, n); break;
	case DEED_RENAME: (void)service_rename(s, n); break;
	case DEED_LOSE: service_lose(s, n); break;
	default: break;
	}
}

static void do_step(struct sim *s, const struct step *step)
{
	struct node *n = &s->fleet->nodes[step->server], *other;

	switch (step->deed) {
	case DEED_ADD: add_server(s); break;
	case DEED_CONFIGURE: configure(s, n); break;
	case DEED_AWAIT: find_well(s); break;
	case DEED_DROP_PEER:
		other = neighbour(s, n);
		if (other && n->state == SERVER_GONE)
			service_drop_peer(s, other, n);
		break;
	default:
		if (n->state == SERVER_UP)
			do_to_running(s, n, step->deed);
		else if (n->state == SERVER_DOWN)
			do_to_stopped(s, n, step->deed);
	}
}

/* ---- Waiting ---- */

/* Waits before the next step. The clients stop during a long wait. */
static void wait(struct sim *s, uint64_t wait_us)
{
	struct admin *a = s->admin;

	a->step_us = s->now_us + wait_us;
	a->is_away = wait_us > LONG_US;
	if (a->is_away)
		crowd_stop(s);
	sim_at(s, &a->event, a->step_us - (a->is_away ? EARLY_US : 0));
}

static bool is_busy(const struct sim *s, const struct step *step)
{
	return s->fleet->nodes[step->server].state == SERVER_LEAVING;
}

static bool any_is_busy(const struct sim *s)
{
	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (s->fleet->nodes[i].state == SERVER_LEAVING)
			return true;
	return false;
}

/* Whether the job's last step drains a server that still hands over its records. The next job has
 * to wait for that. */
static bool is_draining(const struct sim *s)
{
	const struct admin *a = s->admin;
	const struct step *last = a->count > 0 ? &a->steps[a->count - 1] : NULL;

	return last && last->deed == DEED_DRAIN && is_busy(s, last);
}

static void go_on(struct sim *s)
{
	struct admin *a = s->admin;

	if (a->next == a->count && is_draining(s)) {
		sim_at(s, &a->event, s->now_us + LOOK_US);
		return;
	}
	while (a->next == a->count && a->jobs > 0)
		begin_job(s);
	if (a->next < a->count)
		wait(s, a->steps[a->next].wait_us);
	else if (any_is_busy(s))
		sim_at(s, &a->event, s->now_us + LOOK_US);
	else
		chaos_round_over(s);
}

/* Whether the next step has to wait for what was done before. */
static bool must_wait(struct sim *s)
{
	struct admin *a = s->admin;
	const struct step *step = &a->steps[a->next], *last = step - 1;
	uint64_t since_us = s->now_us - a->step_us;

	if (is_busy(s, step))
		return true;
	if (a->next > 0 && is_busy(s, last) && (a->patient || last->deed == DEED_DRAIN))
		return true;
	if (step->deed != DEED_AWAIT || service_is_well(s))
		return false;
	if (promises_hold(s) && since_us > WELL_US)
		sim_fail(s, "unfinished", "all is not well after half an hour");
	return promises_hold(s) || since_us < HOPE_US;
}

static void turn(struct sim *s, struct event *e)
{
	struct admin *a = s->admin;

	if (a->is_away) {
		a->is_away = false;
		crowd_start(s);
		sim_at(s, e, a->step_us);
		return;
	}
	if (a->next == a->count) {
		go_on(s);
		return;
	}
	if (must_wait(s)) {
		sim_at(s, e, s->now_us + LOOK_US);
		return;
	}
	do_step(s, &a->steps[a->next++]);
	go_on(s);
}

void admin_begin(struct sim *s)
{
	struct admin *a = s->admin;

	if (a->replicas == 0) {
		a->replicas = s->plan.replicas;
		a->quorum = s->plan.quorum;
	}
	a->jobs = s->plan.jobs;
	go_on(s);
}
