/* SPDX-License-Identifier: BSD-2-Clause */
#include "selfcheck.h"

#include "core/coordinate/coordinate.h"
#include "core/state/lane.h"

#include "../unit/server/core/coordinate/coordinator_check.h"
#include "../unit/server/core/member/members_check.h"
#include "../unit/server/core/repair/repair_check.h"
#include "../unit/server/core/table/table_check.h"
#include "../unit/server/core/watch/watch_check.h"
#include "oracle.h"
#include "place.h"

#define WAY_US (4 * SIM_SECOND)
/* time for the cluster to settle after a server joins or leaves */
#define STILL_US (15 * SIM_SECOND)
#define DEAF_S   2 /* seconds that a server may take to subscribe at new owners */

/* Records that were loaded from the disk may exceed the limit. */
static bool has_too_many(const struct sim *s, const struct node *n, uint64_t records)
{
	return s->plan.max_records && records > s->plan.max_records && records > n->keep.loaded;
}

void selfcheck(struct sim *s, struct node *n)
{
	struct table_usage table = table_usage(server_table(n->server));
	struct watch_usage watch = server_watch_usage(n->server);

	table_check(server_table(n->server));
	watch_check(n->server->watch);
	members_check(cluster_members(n->cluster));
	repair_check(cluster_repair(n->cluster));
	for (uint32_t i = 0; i < n->lanes; i++)
		coordinator_check(server_lane(n->server, i)->coordinator);
	if (has_too_many(s, n, table.records))
		sim_fail(s, "limit", "server %u has %u records", n->index, (unsigned)table.records);
	if (watch.watchers > WATCH_MAX)
		sim_fail(s, "limit", "server %u has %u watchers", n->index,
			(unsigned)watch.watchers);
}

bool selfcheck_is_still(const struct sim *s, uint64_t since_us)
{
	if (!s->plan.calm || plan_has(&s->plan, FAULT_ADMIN))
		return false;
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		if (n->state == SERVER_LEAVING || n->state_us + STILL_US > since_us)
			return false;
	}
	return true;
}

bool selfcheck_is_full(const struct sim *s, const struct node *n)
{
	return s->plan.max_records &&
	       table_usage(server_table(n->server)).records >= s->plan.max_records;
}

bool selfcheck_is_watched(const struct sim *s, uint32_t hash)
{
	uint32_t p = oracle_key(s, hash).partition;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		const struct view *v = node_is_up(n) ? cluster_view(n->cluster) : NULL;
		if (v && view_owns(v, p, v->self) && watch_any(n->server->watch, p))
			return true;
	}
	return false;
}

/* Whether a client watches a hash at n, which n does not own, while a running owner has no
 * subscription for it. */
static bool is_deaf(const struct sim *s, const struct node *n, uint32_t hash)
{
	struct table_key key = oracle_key(s, hash);
	const struct view *v = cluster_view(n->cluster);
	const uint16_t *row = view_row(v, key.partition);

	if (!watch_any(n->server->watch, key.partition) || view_owns(v, key.partition, v->self) ||
		!watch_look(n->server->watch, &key).by_client)
		return false;
	for (uint32_t i = 0; i < v->replicas && row[i] != RING_NONE; i++) {
		const struct view_member *m = &v->members[row[i]];
		const struct node *owner = &s->fleet->nodes[place_of(&m->id.ip).index];
		if (node_is_up(owner) && seal_start(owner->seal) == m->start &&
			!watch_any(owner->server->watch, key.partition))
			return true;
	}
	return false;
}

void selfcheck_watches(struct sim *s, struct node *n)
{
	if (n->deaf_s > 0 && is_deaf(s, n, n->deaf_hash)) {
		if (++n->deaf_s > DEAF_S)
			sim_fail(s, "deaf", "an owner does not know that server %u watches hash %u",
				n->index, n->deaf_hash);
		return;
	}
	n->deaf_s = 0;
	if (server_watch_usage(n->server).watchers == 0)
		return;
	for (uint32_t hash = 0; hash < s->plan.hashes && n->deaf_s == 0; hash++) {
		n->deaf_hash = hash;
		n->deaf_s = is_deaf(s, n, hash);
	}
}

bool selfcheck_finds(const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider,
	struct record *r)
{
	struct table_key key = oracle_key(s, hash);
	struct addr addr = oracle_provider(s, provider);
	uint64_t now_ms = clock_mono_us(&n->clock, s->now_us) / 1000;

	return node_is_up(n) &&
	       table_find(server_table(n->server), &key, &addr.ip, addr.port, now_ms, r);
}

static void check_copies(struct sim *s, uint32_t hash, uint32_t provider, uint32_t least)
{
	/* What a quorum has just acknowledged may still be on its way to the other owners. */
	uint64_t since_us = s->now_us - (s->now_us < WAY_US ? s->now_us : WAY_US);
	uint32_t copies = 0;

	if (oracle_say(s, hash, provider, since_us, s->now_us, true) != ORACLE_MUST)
		return;
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		struct record r;
		copies += n->state == SERVER_UP && selfcheck_finds(s, n, hash, provider, &r);
	}
	if (copies < least) {
		sim_fail(s, "copies", "hash %u provider %u is on %u servers of %u", hash, provider,
			copies, least);
		oracle_explain(s, hash, provider);
	}
}

void selfcheck_copies(struct sim *s)
{
	uint32_t up = fleet_up(s->fleet);
	uint32_t least = up < s->plan.replicas ? up : s->plan.replicas;

	for (uint32_t hash = 0; hash < s->plan.hashes; hash++)
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
			if (oracle_announced(s, hash, p))
				check_copies(s, hash, p, least);
}

uint64_t selfcheck_version(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider)
{
	const struct node *n = &s->fleet->nodes[server];
	struct table_key key = oracle_key(s, hash);
	struct addr addr = oracle_provider(s, provider);
	uint64_t now_ms = clock_mono_us(&n->clock, s->now_us) / 1000;

	return node_is_up(n)
	               ? table_version(server_table(n->server), &key, &addr.ip, addr.port, now_ms)
	               : 0;
}

bool selfcheck_holds(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider)
{
	return selfcheck_version(s, server, hash, provider) != 0;
}

/* Whether the record is on n's disk. That is required only in mode "sync", so otherwise it is
 * true. */
static bool is_saved(const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider)
{
	struct addr addr = oracle_provider(s, provider);

	return !keep_saves_first(n) || keep_has(n, oracle_hash(s, hash), &addr);
}

uint32_t selfcheck_holders(
	const struct sim *s, uint32_t hash, uint32_t provider, uint64_t since_us, bool saved)
{
	uint32_t holders = 0;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		holders += (!node_is_up(n) && n->state_us >= since_us) || n->start_us >= since_us ||
		           (selfcheck_holds(s, i, hash, provider) &&
				   (!saved || is_saved(s, n, hash, provider)));
	}
	return holders;
}
