/* SPDX-License-Identifier: BSD-2-Clause */
#include "shorten.h"

#include "crowd.h"
#include "fleet.h"
#include "oracle.h"
#include "outage.h"
#include "selfcheck.h"

#define HASH     PLAN_HASHES_MAX /* no client and no probe uses it */
#define PAUSE_US (1600 * SIM_MS) /* too short for the server to notice (REPAIR_LATE_MS) */

/* The first running server that has the record; NULL if there is none. */
static struct node *holder(struct sim *s)
{
	struct record r;

	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (selfcheck_finds(s, &s->fleet->nodes[i], HASH, 0, &r))
			return &s->fleet->nodes[i];
	return NULL;
}

/* Announces the record at the last running server. */
static void announce(struct sim *s, uint32_t ttl_s)
{
	struct ask *r = crowd_new_ask(s, CROWD_AUDITOR, ASK_ANNOUNCE);
	uint32_t server = s->fleet->count - 1;

	while (s->fleet->nodes[server].state != SERVER_UP)
		server--;
	if (!r)
		return;
	r->hash_count = 1;
	r->hashes[0] = HASH;
	r->ttl_s = ttl_s;
	r->stays = true;
	crowd_send(s, r, server);
}

static void judge(struct sim *s, struct event *e)
{
	const struct node *n = holder(s);

	if (n)
		sim_fail(s, "immortality", "server %u keeps a record that was shortened", n->index);
	outage_check(s, e);
}

static void shorten(struct sim *s, struct event *e)
{
	struct node *n = holder(s);

	if (n)
		fleet_stall(s, n, FLEET_THREADS, s->now_us + PAUSE_US);
	announce(s, 1);
	e->fire = judge;
	sim_at(s, e, s->now_us + SIM_SECOND + ORACLE_SLACK_US);
}

/* With several copies, the first holder is not the server that gets the requests. */
void shorten_check(struct sim *s, struct event *e)
{
	if (fleet_up(s->fleet) < 2 || s->plan.replicas < 2 || plan_has(&s->plan, FAULT_FULL)) {
		s->over = true;
		return;
	}
	announce(s, FLEET_TTL_S);
	e->fire = shorten;
	sim_at(s, e, s->now_us + SIM_SECOND);
}
