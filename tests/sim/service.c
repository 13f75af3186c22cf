/* SPDX-License-Identifier: BSD-2-Clause */
#include "service.h"

#include <assert.h>

#include "oracle.h"
#include "promises.h"
#include "shell.h"

#define WATCH_US (100 * SIM_MS)      /* polling interval while a server is draining */
#define STOP_US  (3500 * SIM_MS)     /* as LEAVE_MAX_MS of dhtd */
#define DRAIN_US (1800 * SIM_SECOND) /* the longest that a drain may take without faults */

static struct node *node_of(struct event *e)
{
	return (struct node *)(void *)((char *)e - offsetof(struct node, step));
}

/* ---- Stopping ---- */

/* Stops a server cleanly: it flushes to its disk, and notifies the other servers with `say`. */
static void end(struct sim *s, struct node *n, enum server_state after,
	bool (*say)(struct cluster *c, const struct now *now, struct outbox *out))
{
	keep_flush(s, n);
	shell_say(s, n, say);
	fleet_kill(s, n, after);
	if (n->keep.mode != KEEP_OFF && !keep_is_whole(s, n))
		fleet_lose_last(s, n);
}

/* Whether a server has to hand over its records before it stops, as it has no disk for them. */
static bool hands_over(const struct node *n)
{
	return n->keep.mode == KEEP_OFF;
}

/* Stops the server once others have taken over its records, or the time is up. Without a disk,
 * records that were not handed over are lost. */
static void stop_on(struct sim *s, struct event *e)
{
	struct node *n = node_of(e);
	bool drained = !hands_over(n) || cluster_drained(n->cluster);
	bool done = drained || cluster_status(n->cluster).known <= 1;

	if (n->threads[0].stalled || (!done && s->now_us - n->state_us < STOP_US)) {
		sim_at(s, &n->step, s->now_us + WATCH_US);
		return;
	}
	sim_say(s, "server %u: has stopped%s", n->index, drained ? "" : ", not drained");
	end(s, n, SERVER_DOWN, cluster_part);
	if (n->keep.mode == KEEP_OFF && (!drained || fleet_up(s->fleet) < s->plan.quorum))
		oracle_disk_lost(s, n->index, 0, false);
}

void service_stop(struct sim *s, struct node *n)
{
	assert(n->state == SERVER_UP);
	sim_say(s, "server %u: is stopped", n->index);
	if (n->keep.mode != KEEP_OFF)
		promises_stop(s, n);
	node_move(s, n, SERVER_LEAVING);
	sim_count(s, TALLY_STOPS);
	if (hands_over(n))
		cluster_hand_over(n->cluster);
	shell_wake(s, n);
	n->step.fire = stop_on;
	sim_at(s, &n->step, s->now_us);
}

void service_restart(struct sim *s, struct node *n, uint64_t pause_us)
{
	assert(n->state == SERVER_UP && n->keep.mode != KEEP_OFF);
	sim_say(s, "server %u: restarts", n->index);
	promises_stop(s, n);
	sim_count(s, TALLY_STOPS);
	end(s, n, SERVER_DOWN, cluster_announce_restart);
	fleet_start_at(s, n, s->now_us + pause_us);
}

void service_unplug(struct sim *s, struct node *n)
{
	sim_say(s, "server %u: is unplugged", n->index);
	sim_count(s, TALLY_CRASHES);
	n->dark = true;
	fleet_kill(s, n, SERVER_DOWN);
	fleet_lose_last(s, n);
}

/* ---- Draining, and other machines ---- */

static void drain_on(struct sim *s, struct event *e)
{
	struct node *n = node_of(e);

	if (n->threads[0].stalled || !cluster_drained(n->cluster)) {
		if (promises_hold(s) && s->now_us - n->state_us > DRAIN_US)
			sim_fail(s, "unfinished", "server %u is not drained", n->index);
		sim_at(s, &n->step, s->now_us + WATCH_US);
		return;
	}
	sim_say(s, "server %u: is drained, and goes", n->index);
	end(s, n, SERVER_GONE, cluster_part);
	fleet_note_left(s, n, true);
}

void service_drain(struct sim *s, struct node *n)
{
	assert(n->state == SERVER_UP);
	sim_say(s, "server %u: is being drained", n->index);
	node_move(s, n, SERVER_LEAVING);
	sim_count(s, TALLY_LEAVES);
	cluster_set_leaving(n->cluster, true);
	shell_wake(s, n);
	n->step.fire = drain_on;
	sim_at(s, &n->step, s->now_us + WATCH_US);
}

void service_replace_disk(struct sim *s, struct node *n)
{
	assert(!node_is_up(n));
	sim_say(s, "server %u: has a new disk", n->index);
	(void)keep_back(n, KEEP_LOST);
	promises_forget(s, n);
	oracle_disk_lost(s, n->index, 0, false);
}

struct node *service_rename(struct sim *s, struct node *n)
{
	struct node *other = fleet_add(s);

	assert(!node_is_up(n));
	if (!other)
		return NULL;
	sim_say(s, "server %u: is server %u from now on", n->index, other->index);
	other->clock = n->clock;
	other->life = n->life;
	other->dark = n->dark;
	other->conf.member.weight = n->conf.member.weight;
	other->conf.member.zone = n->conf.member.zone;
	keep_move(other, n);
	promises_rename(s, other, n);
	node_move(s, n, SERVER_GONE);
	fleet_start(s, other);
	return other;
}

void service_lose(struct sim *s, struct node *n)
{
	if (node_is_up(n))
		service_unplug(s, n);
	sim_say(s, "server %u: is broken for good", n->index);
	sim_cancel(s, &n->step);
	service_replace_disk(s, n);
	node_move(s, n, SERVER_GONE);
}

/* ---- dhtctl's commands to a running server ---- */

void service_add_peer(struct sim *s, struct node *at, const struct node *n)
{
	sim_say(s, "server %u: add-peer %u", at->index, n->index);
	(void)members_add(cluster_members(at->cluster), &n->conf.member.self);
	shell_wake(s, at);
}

void service_drop_peer(struct sim *s, struct node *at, const struct node *n)
{
	struct now now = node_now(s, at);

	sim_say(s, "server %u: drop-peer %u", at->index, n->index);
	promises_dropped(s);
	(void)members_drop(cluster_members(at->cluster), &n->conf.member.self, &now);
	shell_wake(s, at);
}

void service_reload(struct sim *s, struct node *n)
{
	const struct member_conf *m = &n->conf.member;

	sim_say(s, "server %u: %u of %u replicas, weight %u, zone '%s'", n->index, m->write_quorum,
		m->replicas, m->weight, m->zone);
	if (!node_is_up(n))
		return;
	promises_reload(s, n);
	cluster_configure(n->cluster, &n->conf);
	shell_wake(s, n);
}

bool service_is_well(const struct sim *s)
{
	uint32_t up = fleet_up(s->fleet) + s->plan.basic;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		if (n->state == SERVER_GONE)
			continue;
		if (n->state != SERVER_UP)
			return false;
		struct cluster_status status = cluster_status(n->cluster);
		if (!status.settled || status.members != up || status.repair.partial ||
			status.repair.kept)
			return false;
	}
	return true;
}
