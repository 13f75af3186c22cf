/* SPDX-License-Identifier: BSD-2-Clause */
#include "plan.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/rng.h"

#define SECOND UINT64_C(1000000)
#define MINUTE (60 * SECOND)
#define HOUR   (60 * MINUTE)
#define MS     UINT64_C(1000)

#define PERCENT 10000 /* in millionths */

static const char *const names[FAULT_COUNT] = {
#define X(id, name, help) [FAULT_##id] = name,
	PLAN_FAULTS(X)
#undef X
};

static const char *const helps[FAULT_COUNT] = {
#define X(id, name, help) [FAULT_##id] = help,
	PLAN_FAULTS(X)
#undef X
};

/* Groups of parameters. Each has its own random generator. */
enum group {
	GROUP_FAULT, /* one for each class: GROUP_FAULT + its number */
	GROUP_SIZES = 1000,
	GROUP_KIND,
	GROUP_LOAD,
	GROUP_TIMES,
	GROUP_WIRE,
	GROUP_DISK,
	GROUP_ADMIN,
	GROUP_FORGET,
};

static struct rng group_rng(const struct plan *p, uint32_t group)
{
	struct rng rng;

	rng_init(&rng, p->seed * UINT64_C(0x9e3779b97f4a7c15) + group);
	return rng;
}

static bool one_in(struct rng *rng, uint32_t n)
{
	return rng_below(rng, n) == 0;
}

static uint32_t between(struct rng *rng, uint32_t least, uint32_t most)
{
	return least + rng_below(rng, most - least + 1);
}

static uint64_t between_us(struct rng *rng, uint64_t least, uint64_t most)
{
	return least + rng_u64(rng) % (most - least + 1);
}

/* For each class of faults: the longest mean interval, and the longest duration. */
static const struct {
	uint64_t every_us, for_us;
} habits[FAULT_COUNT] = {
	[FAULT_CLOG] = {30 * SECOND, 5 * SECOND},
	[FAULT_CUT] = {60 * SECOND, 60 * SECOND},
	[FAULT_CRASH] = {120 * SECOND, 60 * SECOND},
	[FAULT_WIPE] = {180 * SECOND, 60 * SECOND},
	[FAULT_STALE] = {180 * SECOND, 60 * SECOND},
	[FAULT_PAUSE] = {60 * SECOND, 120 * SECOND},
	[FAULT_STALL] = {60 * SECOND, 60 * SECOND},
	[FAULT_LEAVE] = {120 * SECOND, 60 * SECOND},
	[FAULT_JOIN] = {120 * SECOND, 0},
	[FAULT_GARBAGE] = {SECOND, 0},
	[FAULT_ROTATE] = {120 * SECOND, 0},
	[FAULT_DISK] = {30 * SECOND, 20 * SECOND},
	[FAULT_TORN] = {240 * SECOND, 60 * SECOND},
	[FAULT_POWER] = {180 * SECOND, 20 * SECOND},
	[FAULT_FORGET] = {90 * SECOND, 60 * SECOND},
};

static void draw_kind(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_KIND);

	p->calm = one_in(&rng, 6);
	p->clear = one_in(&rng, 6);
	p->spare_disks = one_in(&rng, 2);
	p->first_alone = one_in(&rng, 3);
	p->proven = !one_in(&rng, 4);
	p->zones = one_in(&rng, 5);
	p->weights = one_in(&rng, 5);
	p->confirm_misses = !one_in(&rng, 8);
	p->shared = one_in(&rng, 3);
	p->lanes = one_in(&rng, 4) ? 2 : 1;
	p->basic = one_in(&rng, 2) ? 1 : 0;
	if (!p->clear)
		p->basic = 0;
}

static void draw_sizes(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_SIZES);

	p->servers = one_in(&rng, 4) ? between(&rng, 1, 9) : between(&rng, 3, 5);
	if (one_in(&rng, 64))
		p->servers = 64;
	p->replicas = one_in(&rng, 4) ? between(&rng, 1, 3) : 3;
	p->quorum = one_in(&rng, 4) ? between(&rng, 1, p->replicas) : p->replicas / 2 + 1;
}

static void draw_load(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_LOAD);

	p->clients = between(&rng, 1, PLAN_CLIENTS_MAX);
	p->hashes = between(&rng, 20, PLAN_HASHES_MAX);
	p->providers = one_in(&rng, 4) ? PLAN_PROVIDERS_MAX : between(&rng, 1, 20);
	p->ttl_max_s = between(&rng, 5, 600);
	p->rate = between(&rng, 20, 240);
}

static void draw_times(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_TIMES);

	p->rounds = one_in(&rng, 2) ? 1 : between(&rng, 1, PLAN_ROUNDS_MAX);
	for (uint32_t i = 0; i < PLAN_ROUNDS_MAX; i++)
		p->chaos_us[i] = between_us(
			&rng, 30 * SECOND, one_in(&rng, 4) ? 8 * MINUTE : 3 * MINUTE);
	p->interval_us = SECOND;
	p->suspect_us = 5 * SECOND;
	p->drop_us = 10 * SECOND;
	p->forget_us = HOUR;
	p->leave_us = 4 * SECOND;
	p->repair_us = one_in(&rng, 2) ? 30 * SECOND : between_us(&rng, 5 * SECOND, 30 * SECOND);
}

/* Enables only some tasks, so that a bug that one task shows at once does not hide those of the
 * others. Also draws how long the administrator pauses, and whether records outlive his pauses. */
static void draw_admin(struct plan *p)
{
	static const uint64_t pauses_us[] = {
		SECOND, 10 * SECOND, 10 * SECOND, MINUTE, MINUTE, 10 * MINUTE, 5 * HOUR};
	struct rng rng = group_rng(p, GROUP_ADMIN);

	p->calm = !one_in(&rng, 4);
	p->pause_us = pauses_us[rng_below(&rng, countof(pauses_us))];
	if (!p->calm && p->pause_us > MINUTE)
		p->pause_us = MINUTE;
	p->jobs = between(&rng, 1, p->pause_us >= MINUTE ? 4 : 8);
	for (uint32_t task = 0; task < TASK_COUNT; task++)
		p->tasks |= (uint32_t)one_in(&rng, 4) << task;
	p->tasks |= 1u << between(&rng, TASK_STOP, TASK_COUNT - 1);
	/* TASK_UNITE introduces each server only once, so it needs a network without loss. */
	if (!p->calm)
		p->tasks &= ~(1u << TASK_UNITE);
	p->ttl_max_s = one_in(&rng, 3) ? between(&rng, 60, 600) : between(&rng, 1000, 86400);
	p->unlisted = plan_has_task(p, TASK_UNITE) && one_in(&rng, 2);
}

/* Draws a fault's strength. Half of the time it is weak, so that runs also reach states that need
 * many things to succeed. */
static uint32_t strength(struct rng *rng, uint32_t most)
{
	return 1 + rng_below(rng, one_in(rng, 2) ? most : most / 8);
}

static void draw_wire(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_WIRE);

	p->loss = strength(&rng, 30 * PERCENT);
	p->repeat = strength(&rng, 50 * PERCENT);
	p->flip = strength(&rng, PERCENT);
	p->truncate = strength(&rng, PERCENT);
	p->replay = strength(&rng, PERCENT);
	p->delay_us = strength(&rng, (uint32_t)(500 * MS));
	p->clients_loss = strength(&rng, 30 * PERCENT);
	p->clients_repeat = strength(&rng, 50 * PERCENT);
	p->clients_delay_us = strength(&rng, (uint32_t)(500 * MS));
	p->queue_loss = strength(&rng, 20 * PERCENT);
	p->queue_us = strength(&rng, (uint32_t)(50 * MS));
	p->max_records = between(&rng, 20, 2000);
}

/* With spare_disks all servers have storage: otherwise each crash would count as a lost disk. */
static void draw_disks(struct plan *p)
{
	static const enum plan_disks any[] = {DISKS_SYNC, DISKS_SYNC, DISKS_SYNC, DISKS_BATCH,
		DISKS_BATCH, DISKS_MIXED, DISKS_MIXED, DISKS_OFF};
	struct rng rng = group_rng(p, GROUP_DISK);

	p->disks = any[rng_below(&rng, 8)];
	p->disk_us = strength(&rng, (uint32_t)(50 * MS));
	p->disk_every_us = between_us(&rng, 100 * MS, one_in(&rng, 2) ? SECOND : 10 * SECOND);
	if (p->disks == DISKS_OFF && p->spare_disks)
		p->disks = DISKS_SYNC;
	if (p->calm)
		p->disk_us /= 25;
}

static void draw_faults(struct plan *p)
{
	for (uint32_t f = 0; f < FAULT_COUNT; f++) {
		struct rng rng = group_rng(p, GROUP_FAULT + f);
		if (f == FAULT_ADMIN)
			continue;
		if (f == FAULT_FULL ? one_in(&rng, 10) : one_in(&rng, 2) || f == FAULT_DISK)
			p->faults |= UINT32_C(1) << f;
		if (habits[f].every_us)
			p->every_us[f] = between_us(
				&rng, habits[f].every_us / 6, habits[f].every_us);
		if (habits[f].for_us)
			p->for_us[f] = between_us(&rng, habits[f].for_us / 16, habits[f].for_us);
	}
}

/* Makes the rounds long enough for servers to be forgotten. Half of the time it also makes the
 * cluster so large that both sides of a split can forget each other. */
static void draw_forgetting(struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_FORGET);

	p->forget_us = between_us(&rng, 2 * SECOND, 30 * SECOND);
	for (uint32_t i = 0; i < PLAN_ROUNDS_MAX; i++)
		p->chaos_us[i] += p->drop_us + p->forget_us;
	if (one_in(&rng, 2) && p->servers < 2 * p->replicas)
		p->servers = 2 * p->replicas;
}

/* Disables classes of faults that make no sense with the other parameters, or would be too much. */
static void reconcile(struct plan *p)
{
	const uint32_t calm = 1u << FAULT_LEAVE | 1u << FAULT_JOIN | 1u << FAULT_DRIFT |
	                      1u << FAULT_DISK | 1u << FAULT_ADMIN | 1u << FAULT_HASTY |
	                      1u << FAULT_FORGET;
	const uint32_t sealed = 1u << FAULT_HARM | 1u << FAULT_REPLAY | 1u << FAULT_GARBAGE |
	                        1u << FAULT_ROTATE;
	const uint32_t small = 1u << FAULT_JOIN | 1u << FAULT_LEAVE | 1u << FAULT_POWER |
	                       1u << FAULT_ADMIN;

	if (p->calm)
		p->faults &= calm;
	/* Without faults, each step of the administrator must succeed. So no servers join or leave
	 * at random. */
	if (p->calm && plan_has(p, FAULT_ADMIN))
		p->faults &= ~(1u << FAULT_LEAVE | 1u << FAULT_JOIN);
	/* Over hours, a drifting clock would be off by more than the tolerance for expiry. */
	if (p->ttl_max_s >= 1000)
		p->faults &= ~(1u << FAULT_DRIFT);
	/* Without a cluster key, nothing protects the messages against these faults. */
	if (p->clear)
		p->faults &= ~sealed;
	if (p->servers > 16) {
		p->faults &= ~small;
		p->rounds = 1;
		p->chaos_us[0] = MINUTE;
	}
	if (p->calm && p->servers < 2)
		p->servers = 3;
	if (!plan_has(p, FAULT_ADMIN))
		p->tasks = 0;
}

/* Draws whether the run has an administrator. That comes first, because other draws depend on
 * it. */
static uint32_t any_admin(const struct plan *p)
{
	struct rng rng = group_rng(p, GROUP_FAULT + (unsigned)FAULT_ADMIN);

	return one_in(&rng, 2) ? 1u << FAULT_ADMIN : 0;
}

void plan_draw(struct plan *p, const struct plan_options *options)
{
	*p = (struct plan){.seed = options->seed};
	p->faults = (options->with | any_admin(p)) & ~options->without;
	draw_kind(p);
	draw_sizes(p);
	draw_load(p);
	if (plan_has(p, FAULT_ADMIN))
		draw_admin(p);
	draw_times(p);
	draw_wire(p);
	draw_disks(p);
	draw_faults(p);
	reconcile(p);
	p->most = PLAN_SERVERS_MAX;
	p->faults &= ~options->without;
	if (plan_has(p, FAULT_FORGET))
		draw_forgetting(p);
	if (options->servers)
		p->servers = options->servers;
	if (!plan_has(p, FAULT_FULL))
		p->max_records = 0;
	p->until_us = options->until_us ? options->until_us : UINT64_MAX;
}

const char *plan_fault_name(enum plan_fault f)
{
	return names[f];
}

const char *plan_fault_help(enum plan_fault f)
{
	return helps[f];
}

static bool find_fault(const char *name, size_t len, uint32_t *faults)
{
	for (uint32_t f = 0; f < FAULT_COUNT; f++) {
		if (strlen(names[f]) == len && memcmp(names[f], name, len) == 0) {
			*faults |= UINT32_C(1) << f;
			return true;
		}
	}
	return false;
}

bool plan_faults_parse(const char *text, uint32_t *faults)
{
	*faults = 0;
	for (;;) {
		size_t len = strcspn(text, ",");
		if (!find_fault(text, len, faults))
			return false;
		if (text[len] == '\0')
			return true;
		text += len + 1;
	}
}

void plan_format(const struct plan *p, char *to, size_t size)
{
	static const char *const disks[] = {
		"no disks", "disks off", "disks in batches", "disks in sync", "disks mixed"};
	static const char *const tasks[] = {
#define X(id) [TASK_##id] = #id,
		PLAN_TASKS(X)
#undef X
	};
	int n = snprintf(to, size,
		"%u servers, %u of %u replicas, %u lanes, %u clients, %u hashes, %u "
		"rounds%s%s%s%s%s%s, %s:",
		p->servers, p->quorum, p->replicas, p->lanes, p->clients, p->hashes, p->rounds,
		p->calm ? ", calm" : "", p->clear ? ", clear" : "", p->basic ? ", basic" : "",
		p->zones ? ", zones" : "", p->unlisted ? ", seeds unlisted" : "",
		p->weights ? ", weights" : "", disks[p->disks]);

	for (uint32_t f = 0; f < FAULT_COUNT; f++)
		if (plan_has(p, (enum plan_fault)f) && n > 0 && (size_t)n < size)
			n += snprintf(to + n, size - (size_t)n, " %s", names[f]);
	for (uint32_t i = 0; i < TASK_COUNT; i++)
		if (plan_has_task(p, (enum plan_task)i) && n > 0 && (size_t)n < size)
			n += snprintf(to + n, size - (size_t)n, " %s", tasks[i]);
}
