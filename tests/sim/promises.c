/* SPDX-License-Identifier: BSD-2-Clause */
#include "promises.h"

#include <assert.h>
#include <stdlib.h>

#include "core/state/authority.h"
#include "core/state/lane.h"
#include "core/table/version.h"

#include "crowd.h"
#include "fleet.h"
#include "oracle.h"
#include "place.h"
#include "selfcheck.h"

#define LOOK_US (100 * SIM_MS)
/* after seeing each other for so long, servers must find each other's records */
#define COUNT_US SIM_SECOND

/* A live record that a server had when it was stopped. */
struct had {
	uint64_t version, end_us;
};

typedef struct had all_had[ORACLE_HASHES][ORACLE_PROVIDERS];

struct promises {
	struct event event;
	uint64_t since_us[PROMISES_SERVERS][PROMISES_SERVERS]; /* since when two see each other;
	                                                        * SIM_NEVER: they do not */
	/* when two first met, or SIM_NEVER */
	uint64_t met_us[PROMISES_SERVERS][PROMISES_SERVERS];
	/* a bitmap of each server's seeds at its last start */
	uint64_t seeds[PROMISES_SERVERS];
	uint64_t moved_seeds[PROMISES_SERVERS]; /* the new addresses of seeds that have moved */
	uint32_t lives[PROMISES_SERVERS];       /* each server's node.life at the last poll */
	uint64_t clusters[PROMISES_SERVERS];    /* promises_clusters() */
	uint64_t news_us[PROMISES_SERVERS];     /* when a server last met another */
	uint64_t reloaded_us[PROMISES_SERVERS]; /* when a server last reloaded its settings */
	uint8_t old_quorum[PROMISES_SERVERS];   /* its write quorum before that */
	uint64_t stirred_us;
	/* The records of stopped servers. Every start reads its entry, also in a large fleet. */
	all_had *had[PLAN_FLEET_MAX];
};

/* What a lookup's reply must contain, from the records of the reachable servers when it arrives. */
struct demand {
	/* the reachable servers, and the server itself */
	uint64_t seen;
	/* providers whose newest version is live; is withdrawn */
	provider_set there[ASK_HASHES], gone[ASK_HASHES];
	/* providers whose newest version only the server itself has */
	provider_set own[ASK_HASHES];
	/* providers whose announcement may not have been sent to an owner yet */
	provider_set unsent[ASK_HASHES];
};

struct promises *promises_new(struct sim *)
{
	struct promises *p = calloc(1, sizeof(*p));

	for (uint32_t i = 0; p && i < PROMISES_SERVERS; i++) {
		p->clusters[i] = UINT64_C(1) << i;
		for (uint32_t j = 0; j < PROMISES_SERVERS; j++)
			p->since_us[i][j] = p->met_us[i][j] = SIM_NEVER;
	}
	return p;
}

void promises_free(struct promises *p)
{
	for (uint32_t i = 0; p && i < PLAN_FLEET_MAX; i++)
		free(p->had[i]);
	free(p);
}

/* ---- Who sees whom ---- */

/* A bitmap of the servers that n considers alive. */
static uint64_t taken_for_alive(const struct node *n)
{
	uint64_t alive = 0;

	if (!node_is_up(n))
		return 0;
	const struct view *v = cluster_view(n->cluster);
	for (uint32_t i = 0; i < v->slots; i++) {
		const struct view_member *m = &v->members[i];
		struct place p = place_of(&m->id.ip);
		bool counts = m->id.port != 0 && m->speaks && p.kind == PLACE_SERVER;
		if (counts && (m->state == PEER_ALIVE || m->state == PEER_LEAVING))
			alive |= UINT64_C(1) << p.index;
	}
	return alive;
}

/* Two clusters have become one. */
static void unite(struct promises *p, uint32_t i, uint32_t j)
{
	uint64_t both = p->clusters[i] | p->clusters[j];

	for (uint32_t k = 0; k < PROMISES_SERVERS; k++)
		if (p->clusters[k] & both)
			p->clusters[k] = both;
}

/* Records whether two servers see each other. one_sees: at least one of them sees the other. */
static void note_pair(struct sim *s, uint32_t i, uint32_t j, bool see, bool one_sees)
{
	struct promises *p = s->promises;

	if (one_sees && (!see || p->since_us[i][j] == SIM_NEVER))
		p->news_us[i] = p->news_us[j] = s->now_us;
	if (see == (p->since_us[i][j] != SIM_NEVER))
		return;
	p->since_us[i][j] = p->since_us[j][i] = see ? s->now_us : SIM_NEVER;
	p->stirred_us = s->now_us;
	if (see && p->met_us[i][j] == SIM_NEVER)
		p->met_us[i][j] = p->met_us[j][i] = s->now_us;
	if (see)
		unite(p, i, j);
}

uint64_t promises_clusters(const struct sim *s, const struct node *n)
{
	uint64_t met = n->index < PROMISES_SERVERS ? s->promises->clusters[n->index] : 1;

	if (plan_has_task(&s->plan, TASK_UNITE))
		return met;
	if (!promises_hold(s) || !s->plan.first_alone)
		return 1;
	/* The first server has no seeds, and is a cluster of its own until it meets the others. */
	return n->index == 0 ? met : met | ~UINT64_C(1);
}

static void look(struct sim *s)
{
	struct promises *p = s->promises;
	uint32_t count = s->fleet->count;
	uint64_t alive[PROMISES_SERVERS];

	for (uint32_t i = 0; i < count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		alive[i] = taken_for_alive(n);
		for (uint32_t j = 0; p->lives[i] != n->life && j < count; j++)
			note_pair(s, i, j, false, false);
		p->lives[i] = n->life;
	}
	for (uint32_t i = 0; i < count; i++) {
		for (uint32_t j = 0; j < i; j++) {
			bool up = node_is_up(&s->fleet->nodes[i]) &&
			          node_is_up(&s->fleet->nodes[j]);
			bool one = alive[i] >> j & 1, other = alive[j] >> i & 1;
			note_pair(s, i, j, one && other, up && (one || other));
		}
	}
}

static void look_again(struct sim *s, struct event *e)
{
	look(s);
	sim_at(s, e, s->now_us + LOOK_US);
}

void promises_watch(struct sim *s)
{
	if (!promises_hold(s))
		return;
	s->promises->event.fire = look_again;
	sim_at(s, &s->promises->event, s->now_us);
}

uint64_t promises_stirred_us(const struct sim *s)
{
	return s->promises->stirred_us;
}

/* The servers that n reaches, and n itself. */
static uint64_t seen_by(const struct sim *s, const struct node *n)
{
	const struct promises *p = s->promises;
	uint64_t seen = UINT64_C(1) << n->index;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *other = &s->fleet->nodes[i];
		uint64_t since_us = p->since_us[n->index][i];
		if (node_is_up(other) && other->life == p->lives[i] && since_us != SIM_NEVER &&
			since_us + COUNT_US <= s->now_us)
			seen |= UINT64_C(1) << i;
	}
	return seen;
}

/* Removes the servers that have met another server in the last second. Records that a newcomer has
 * brought them get the same grace period as at the newcomer itself. */
static uint64_t steady(const struct sim *s, uint64_t servers)
{
	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (s->promises->news_us[i] + COUNT_US > s->now_us)
			servers &= ~(UINT64_C(1) << i);
	return servers;
}

/* ---- Lookups ---- */

/* The newest version that any of these servers has. */
static uint64_t newest(const struct sim *s, uint64_t servers, uint32_t hash, uint32_t provider)
{
	uint64_t most = 0;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		uint64_t version = servers >> i & 1 ? selfcheck_version(s, i, hash, provider) : 0;
		if (version_order(version) > version_order(most))
			most = version;
	}
	return most;
}

/* Whether n owns a hash. An owner must return its own records at once. Another server relies on the
 * owners, which get a second to pull the records that it has brought. */
static bool owns(const struct sim *s, const struct node *n, uint32_t hash)
{
	const struct view *v = atomic_load(&n->server->view);

	return view_owns(v, oracle_key(s, hash).partition, v->self);
}

/* Of the servers that n sees, those whose records of the hash n must return. */
static uint64_t sources_of(const struct sim *s, const struct node *n, uint64_t seen, uint32_t hash)
{
	return steady(s, seen) | (uint64_t)owns(s, n, hash) << n->index;
}

/* Whether one of these servers has this version, and it does not expire soon. A server that reaches
 * no newer version cannot know of a later expiry. */
static bool lasts(
	const struct sim *s, uint64_t servers, uint32_t hash, uint32_t provider, uint64_t version)
{
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		struct record r;
		if (servers >> i & 1 && selfcheck_finds(s, n, hash, provider, &r) &&
			r.version == version &&
			clock_sim_us(&n->clock, r.expiry_ms * 1000) > s->now_us + ORACLE_SLACK_US)
			return true;
	}
	return false;
}

/* Whether n owns a hash, and takes its copy of the partition for complete. */
static bool has_all(const struct sim *s, const struct node *n, uint32_t hash)
{
	const struct view *v = atomic_load(&n->server->view);

	return authority_has_all(server_parts(n->server), v, oracle_key(s, hash).partition);
}

/* Those of these servers that answer for a hash alone, though another of them does not count them
 * as owners. */
static uint64_t passed_over(const struct sim *s, uint64_t servers, uint32_t hash)
{
	uint32_t partition = oracle_key(s, hash).partition;
	uint64_t found = 0;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *owner = &s->fleet->nodes[i];
		if (!(servers >> i & 1) || !has_all(s, owner, hash))
			continue;
		for (uint32_t j = 0; j < s->fleet->count; j++) {
			if (!(servers >> j & 1))
				continue;
			const struct view *v = atomic_load(&s->fleet->nodes[j].server->view);
			if (!view_owns(v, partition, view_find(v, &owner->conf.member.self)))
				found |= UINT64_C(1) << i;
		}
	}
	return found;
}

/* Whether one of these owners lacks a record that was announced after it last met a server. It must
 * have those from before, because the two have compared their partitions. */
static bool is_unsent(struct sim *s, uint64_t owners, uint32_t hash, uint32_t provider)
{
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		struct record r;
		if (!(owners >> i & 1) ||
			selfcheck_finds(s, &s->fleet->nodes[i], hash, provider, &r))
			continue;
		uint64_t met_us = s->promises->news_us[i];
		if (oracle_say(s, hash, provider, met_us, s->now_us, true) != ORACLE_MUST)
			return true;
	}
	return false;
}

/* Whether n has a record, and needs no other server to list it. */
static bool lists_itself(
	const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider)
{
	struct record r;

	return has_all(s, n, hash) && selfcheck_finds(s, n, hash, provider, &r);
}

void promises_asked(struct sim *s, const struct node *n, struct ask *r)
{
	if (!promises_hold(s) || r->kind != ASK_LOOKUP || r->demand || r->finished)
		return;
	struct demand *d = r->demand = calloc(1, sizeof(*d));
	assert(d);
	look(s);
	d->seen = seen_by(s, n);
	for (uint32_t i = 0; i < r->hash_count; i++) {
		uint64_t asked = sources_of(s, n, d->seen, r->hashes[i]);
		uint64_t neighbours = asked & ~(UINT64_C(1) << n->index);
		uint64_t left_out = passed_over(s, d->seen, r->hashes[i]);
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++) {
			if (!oracle_announced(s, r->hashes[i], p))
				continue;
			if (is_unsent(s, left_out, r->hashes[i], p) &&
				!lists_itself(s, n, r->hashes[i], p))
				provider_put_in(d->unsent[i], p);
			uint64_t version = newest(s, asked, r->hashes[i], p);
			if (version != newest(s, neighbours, r->hashes[i], p))
				provider_put_in(d->own[i], p);
			if (version && version_is_withdrawal(version))
				provider_put_in(d->gone[i], p);
			else if (version && lasts(s, asked, r->hashes[i], p, version))
				provider_put_in(d->there[i], p);
		}
	}
}

/* How many servers outside this set may have records: those that have run, and are not gone. */
static uint32_t others(const struct sim *s, uint64_t servers)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *n = &s->fleet->nodes[i];
		count += n->life > 0 && n->state != SERVER_GONE && !(servers >> i & 1);
	}
	return count;
}

/* Explains a failure: prints the servers that could have been asked, and their versions. */
static void explain(struct sim *s, const struct ask *r, uint32_t hash, uint32_t provider)
{
	oracle_explain(s, hash, provider);
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		uint64_t since_us = s->promises->since_us[r->server][i];
		uint64_t version = selfcheck_version(s, i, hash, provider);
		if (i != r->server && since_us == SIM_NEVER)
			continue;
		sim_say(s, "  server %u, %s %.3f: %llx%s", i,
			i == r->server ? "asked at" : "seen since",
			(double)(i == r->server ? r->start_us : since_us) / 1e6,
			(unsigned long long)version, version_is_withdrawal(version) ? "W" : "");
	}
}

static void compare(struct sim *s, const struct ask *r, uint32_t i, uint32_t provider, bool known)
{
	uint32_t hash = r->hashes[i];
	bool found = provider_is_in(r->found[i], provider);
	enum oracle_say wrong = found ? ORACLE_MUST_NOT : ORACLE_MUST;

	if (!known || oracle_say(s, hash, provider, r->start_us, s->now_us, true) != wrong)
		return;
	if (found)
		sim_fail(s, "resurrection", "server %u tells of hash %u provider %u, which is over",
			r->server, hash, provider);
	else
		sim_fail(s, "miss", "server %u does not find hash %u provider %u", r->server, hash,
			provider);
	explain(s, r, hash, provider);
}

/* Whether the newest version among all servers that n sees is a tombstone. Servers that have just
 * appeared count too, as they may know of a withdrawal or of a newer version. */
static bool has_ended(const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider)
{
	uint64_t reached = UINT64_C(1) << n->index;

	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (s->promises->since_us[n->index][i] != SIM_NEVER)
			reached |= UINT64_C(1) << i;
	return version_is_withdrawal(newest(s, reached, hash, provider));
}

static bool lists_somebody(const struct ask *r, uint32_t i)
{
	for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
		if (provider_is_in(r->found[i], p))
			return true;
	return false;
}

static void judge(struct sim *s, const struct ask *r, const struct node *n, const struct demand *d)
{
	look(s);
	uint64_t seen = d->seen & seen_by(s, n);
	uint32_t away = others(s, seen);
	for (uint32_t i = 0; i < r->hash_count; i++) {
		/* n may have met the owners during the lookup. Then it relies on them, not on its
		 * own table. */
		bool is_source = sources_of(s, n, seen, r->hashes[i]) >> n->index & 1;
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++) {
			bool found = provider_is_in(r->found[i], p);
			if (!found && provider_is_in(d->unsent[i], p) && lists_somebody(r, i))
				continue;
			bool told = seen == d->seen &&
			            (is_source || !provider_is_in(d->own[i], p)) &&
			            provider_is_in(found ? d->gone[i] : d->there[i], p) &&
			            found == has_ended(s, n, r->hashes[i], p);
			if (oracle_announced(s, r->hashes[i], p))
				compare(s, r, i, p,
					told || away < oracle_spare(s, r->hashes[i], p));
		}
	}
}

void promises_answered(struct sim *s, struct ask *r)
{
	const struct node *n = &s->fleet->nodes[r->server];
	struct demand *d = r->demand;

	r->demand = NULL;
	if (d && r->answered && !r->asked_several && node_is_up(n) && n->life == r->live)
		judge(s, r, n, d);
	free(d);
}

/* ---- Acknowledgements ---- */

void promises_seeds(struct sim *s, const struct node *n, const struct addr *seeds, size_t count)
{
	if (!promises_hold(s))
		return;
	s->promises->seeds[n->index] = s->promises->moved_seeds[n->index] = 0;
	for (size_t i = 0; i < count; i++)
		s->promises->seeds[n->index] |= UINT64_C(1) << place_of(&seeds[i].ip).index;
}

void promises_left(struct sim *s, const struct node *n)
{
	struct promises *p = s->promises;

	for (uint32_t i = 0; promises_hold(s) && i < PROMISES_SERVERS; i++) {
		p->met_us[i][n->index] = p->met_us[n->index][i] = SIM_NEVER;
		p->seeds[i] &= ~(UINT64_C(1) << n->index);
		p->moved_seeds[i] &= ~(UINT64_C(1) << n->index);
	}
}

void promises_dropped(struct sim *s)
{
	for (uint32_t i = 0; promises_hold(s) && i < PROMISES_SERVERS; i++)
		s->promises->moved_seeds[i] = 0;
}

static bool has_seed(const struct promises *p, uint32_t server, uint32_t seed)
{
	return (p->seeds[server] | p->moved_seeds[server]) >> seed & 1;
}

void promises_reload(struct sim *s, const struct node *n)
{
	if (!promises_hold(s))
		return;
	s->promises->reloaded_us[n->index] = s->now_us;
	s->promises->old_quorum[n->index] = members_conf(cluster_members(n->cluster))->write_quorum;
}

uint32_t promises_quorum(const struct sim *s, const struct node *n, uint64_t since_us)
{
	uint32_t others = 0, quorum = n->conf.member.write_quorum;
	uint32_t old = s->promises->old_quorum[n->index];

	if (old && old < quorum && since_us <= s->promises->reloaded_us[n->index])
		quorum = old;
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct node *other = &s->fleet->nodes[i];
		bool met = s->promises->met_us[n->index][i] <= since_us;
		bool is_seed = has_seed(s->promises, n->index, i);
		others += other != n && other->state != SERVER_GONE && (is_seed || met);
	}
	return others + 1 < quorum ? others + 1 : quorum;
}

/* ---- Stops ---- */

void promises_stop(struct sim *s, const struct node *n)
{
	all_had **had = &s->promises->had[n->index];

	if (!promises_hold(s))
		return;
	free(*had);
	*had = calloc(1, sizeof(**had));
	assert(*had);
	for (uint32_t hash = 0; hash < s->plan.hashes; hash++) {
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++) {
			struct record r;
			if (oracle_announced(s, hash, p) && selfcheck_finds(s, n, hash, p, &r))
				(**had)[hash][p] = (struct had){
					.version = r.version,
					.end_us = clock_sim_us(&n->clock, r.expiry_ms * 1000),
				};
		}
	}
}

/* Whether a server still has a record that it had, or a newer version. Also true if the record is
 * about to expire. */
static bool is_kept(const struct sim *s, const struct node *n, const struct had *had, uint32_t hash,
	uint32_t provider)
{
	struct record r;

	return had->end_us <= s->now_us + oracle_early_us(s) ||
	       selfcheck_finds(s, n, hash, provider, &r) ||
	       version_order(selfcheck_version(s, n->index, hash, provider)) >
	               version_order(had->version);
}

void promises_rename(struct sim *s, const struct node *n, const struct node *from)
{
	struct promises *p = s->promises;
	all_had **had = p->had;

	unite(p, n->index, from->index);
	for (uint32_t i = 0; i < PROMISES_SERVERS; i++)
		p->moved_seeds[i] |= (uint64_t)has_seed(p, i, from->index) << n->index;
	free(had[n->index]);
	had[n->index] = had[from->index];
	had[from->index] = NULL;
}

void promises_forget(struct sim *s, const struct node *n)
{
	free(s->promises->had[n->index]);
	s->promises->had[n->index] = NULL;
}

void promises_back(struct sim *s, const struct node *n)
{
	all_had **had = &s->promises->had[n->index];

	for (uint32_t hash = 0; *had && hash < s->plan.hashes; hash++) {
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
			if (!is_kept(s, n, &(**had)[hash][p], hash, p))
				sim_fail(s, "forgotten",
					"server %u had hash %u provider %u when it was stopped",
					n->index, hash, p);
	}
	promises_forget(s, n);
}
