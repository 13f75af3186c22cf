/* SPDX-License-Identifier: BSD-2-Clause */
#include "oracle.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/state/lane.h"

#include "chance.h"
#include "crowd.h"
#include "fleet.h"
#include "group.h"
#include "place.h"
#include "promises.h"
#include "selfcheck.h"

#define RNG_HASHES 300 /* for sim_rng() */

/* A little more than the core's OP_WRITE_MS. For so long a server may still give an unanswered
 * request a new version. */
#define WRITE_US  (3500 * SIM_MS)
#define RESUME_US SIM_SECOND
/* A little more than the core's OP_LINGER_MS. For so long a server may still replicate a change
 * that it has answered. */
#define LINGER_US (8 * SIM_SECOND)
/* A version may be ahead of its server's clock by this much. */
#define STAMP_MS 4

#define LOSSES_MAX 1024

struct act {
	struct act *next;
	uint32_t request;
	bool withdraws, acked;
	bool late;     /* a duplicate of a forgotten request: it has no effect, or wins again */
	bool pardoned; /* an audit excused its loss, so it may stay lost */
	/* a later act may have missed it, as their common owners lost their disks */
	bool torn;
	uint32_t quorum; /* how many servers have it when it is acknowledged */
	/* the smallest cluster size that a bootstrapped server of it knew; 0: none */
	uint32_t known;
	uint64_t first_us, last_us, acked_us;
	uint64_t came_us;  /* when the last copy arrived; at last_us it was handled */
	uint64_t known_us; /* once it is acknowledged, each server must know of it from this time */
	uint64_t end_first_us, end_last_us;
	uint64_t wall_ms;      /* the lowest wall clock of its servers when a copy arrived */
	uint64_t clusters;     /* promises_clusters() of its servers */
	struct group servers;  /* the servers that received a copy; each gives it its own version */
	struct group acked_by; /* the servers that have acknowledged it */
	struct group owners;   /* the hash's owners, as its servers saw them */
	struct group held;     /* servers that had a version of its key before it came */
	bool owners_vary;      /* the owners differed between servers, or over time */
};

struct key {
	struct act *acts;
	uint64_t may_us; /* the latest expiry of all announcements */
	/* The first arrival and the latest expiry of announcements that were superseded. */
	uint64_t older_us, older_end_us;
	uint32_t older_quorum;      /* the lowest quorum of the acts that superseded them */
	uint64_t older_pardoned_us; /* until then one of them may come back without a failure */
	bool older_lost; /* the superseding acts were lost with disks, before the last audit */
	uint32_t announced, withdrawn;
};

struct loss {
	uint32_t server;
	uint64_t at_us, since_us;
	bool acked_there; /* the server kept what it had acknowledged */
};

struct oracle {
	struct hash hashes[ORACLE_HASHES];
	struct key keys[ORACLE_HASHES][ORACLE_PROVIDERS];
	struct loss losses[LOSSES_MAX];
	uint32_t loss_count;
	uint32_t replicas; /* as set by the administrator; 0: not set */
	struct act *free;
};

struct oracle *oracle_new(struct sim *s)
{
	struct oracle *o = calloc(1, sizeof(*o));
	struct rng rng;

	if (!o)
		return NULL;
	sim_rng(s, &rng, RNG_HASHES, 0);
	for (uint32_t i = 0; i < ORACLE_HASHES; i++) {
		struct hash *h = &o->hashes[i];
		h->len = (uint8_t)(rng_below(&rng, 2) ? 32 : 4 + rng_below(&rng, HASH_MAX - 3));
		for (uint32_t at = 0; at < h->len; at++)
			h->b[at] = (uint8_t)rng_u64(&rng);
		/* The index makes each hash unique. */
		h->b[0] = (uint8_t)i;
		h->b[1] = (uint8_t)(i >> 8);
	}
	return o;
}

static void forget_acts(struct oracle *o, struct key *k)
{
	while (k->acts) {
		struct act *next = k->acts->next;
		k->acts->next = o->free;
		o->free = k->acts;
		k->acts = next;
	}
}

void oracle_free(struct oracle *o)
{
	if (!o)
		return;
	for (uint32_t h = 0; h < ORACLE_HASHES; h++)
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
			forget_acts(o, &o->keys[h][p]);
	while (o->free) {
		struct act *next = o->free->next;
		free(o->free);
		o->free = next;
	}
	free(o);
}

const struct hash *oracle_hash(const struct sim *s, uint32_t hash)
{
	return &s->oracle->hashes[hash];
}

struct table_key oracle_key(const struct sim *s, uint32_t hash)
{
	return table_key_of(hash_span(oracle_hash(s, hash)));
}

static struct act *act_new(struct oracle *o)
{
	struct act *a = o->free;

	if (a)
		o->free = a->next;
	else
		a = malloc(sizeof(*a));
	assert(a);
	*a = (struct act){};
	return a;
}

static struct act *act_of(struct sim *s, const struct ask *r, struct key *k)
{
	struct act *a;

	for (a = k->acts; a; a = a->next)
		if (a->request == r->number)
			return a;
	a = act_new(s->oracle);
	a->request = r->number;
	a->withdraws = r->kind == ASK_WITHDRAW;
	a->late = r->asked_count > 1;
	a->first_us = a->end_first_us = a->wall_ms = UINT64_MAX;
	a->next = k->acts;
	k->acts = a;
	return a;
}

/* The owners of a hash, as a server sees them. */
static struct group owners_of(const struct sim *s, const struct node *n, uint32_t hash)
{
	const struct view *v = atomic_load(&n->server->view);
	struct table_key key = oracle_key(s, hash);
	const uint16_t *row = view_row(v, key.partition);
	struct group owners = {};

	for (uint32_t i = 0; i < v->replicas && i < v->row_len && row[i] != RING_NONE; i++)
		group_add(&owners, place_of(&v->members[row[i]].id.ip).index);
	return owners;
}

/* The servers that have a version of a key, whether they own it or not. */
static struct group holders_of(const struct sim *s, uint32_t hash, uint32_t provider)
{
	struct group held = {};

	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (selfcheck_holds(s, i, hash, provider))
			group_add(&held, i);
	return held;
}

static void note_owners(
	const struct sim *s, const struct node *n, struct act *a, uint32_t hash, bool first)
{
	struct group owners = owners_of(s, n, hash);

	if (!first && memcmp(&owners, &a->owners, sizeof(owners)) != 0)
		a->owners_vary = true;
	a->owners = owners;
}

/* The highest wall clock that any server has shown until a time. */
static uint64_t highest_ms(const struct sim *s, uint64_t until_us)
{
	uint64_t most = 0;

	for (uint32_t i = 0; i < s->fleet->count; i++) {
		const struct clock *c = &s->fleet->nodes[i].clock;
		uint64_t wall = clock_now(c, until_us).wall_ms;
		most = wall > most ? wall : most;
		if (until_us >= c->step_at_us && c->step_at_us > 0) {
			wall = clock_now(c, c->step_at_us - 1).wall_ms;
			most = wall > most ? wall : most;
		}
	}
	return most;
}

/* The time from which no server can give a copy of the act a new version. */
static uint64_t done_us(const struct sim *s, const struct act *a)
{
	uint64_t done = a->last_us + WRITE_US;

	if (a->acked && group_size(&a->servers) == 1 && a->last_us <= a->acked_us)
		return a->acked_us;
	for (uint32_t i = 0; i < s->fleet->count; i++) {
		uint64_t paused = s->fleet->nodes[i].paused_us;
		if (group_has(&a->servers, i) && paused > a->first_us && paused + RESUME_US > done)
			done = paused + RESUME_US;
	}
	return done;
}

/* How many owners have an acknowledged act: the quorum, or all owners if there are fewer. */
static uint32_t copies(const struct act *a, uint32_t quorum)
{
	uint32_t owners = group_size(&a->owners);

	return quorum < owners ? quorum : owners;
}

/* The least number of servers that are in both acts' quorums. */
static uint32_t common(
	const struct act *a, uint32_t quorum_a, const struct act *b, uint32_t quorum_b)
{
	struct group both = group_both(&a->owners, &b->owners);
	uint32_t sum = copies(a, quorum_a) + copies(b, quorum_b), size = group_size(&both);

	if (a->owners_vary || b->owners_vary)
		return 0;
	return sum > size ? sum - size : 0;
}

/* Whether b's quorum must include an owner of a that had a version of the key when b came. */
static bool held(const struct act *a, const struct act *b, uint32_t quorum_b)
{
	struct group there = group_common(&b->held, &b->owners);

	there = group_common(&there, &a->owners);
	return copies(b, quorum_b) + group_size(&there) > group_size(&b->owners);
}

/* Whether b's servers must have seen the earlier act a, in each version that a was given. */
static bool overlap(const struct act *a, uint32_t quorum_a, const struct act *b, uint32_t quorum_b)
{
	return !a->torn && memcmp(&a->servers, &a->acked_by, sizeof(a->servers)) == 0 &&
	       common(a, quorum_a, b, quorum_b) > 0 && held(a, b, quorum_b);
}

/* Whether one run of one server has handled all copies of a, and then the only copy of b as soon as
 * that arrived. */
static bool arrived_before(const struct sim *s, const struct act *a, const struct act *b)
{
	if (a->last_us >= b->first_us || b->first_us != b->last_us || group_size(&a->servers) != 1)
		return false;
	for (uint32_t i = 0; i < s->fleet->count; i++)
		if (group_has(&a->servers, i) && group_has(&b->servers, i))
			return s->fleet->nodes[i].start_us <= a->first_us;
	return false;
}

static bool surely_before(const struct sim *s, const struct act *a, const struct act *b)
{
	uint64_t done = done_us(s, a);
	uint64_t stamped = earlier(done, a->came_us + WRITE_US);

	if (b->acked && arrived_before(s, a, b))
		return true;
	/* An act in one cluster has no effect on another cluster. */
	if (!b->acked || stamped >= b->first_us || !(a->clusters & b->clusters))
		return false;
	if (highest_ms(s, stamped) + STAMP_MS < b->wall_ms)
		return true;
	return done < b->first_us && a->acked && overlap(a, a->quorum, b, b->quorum);
}

/* Finds an acknowledged act that was surely later than a; NULL if there is none. */
static const struct act *act_after(const struct sim *s, const struct key *k, const struct act *a)
{
	for (const struct act *b = k->acts; b; b = b->next)
		if (b != a && surely_before(s, a, b))
			return b;
	return NULL;
}

/* Records that act a is forgotten because b supersedes it. If a had other owners, and b expires
 * first, no server may be left that knows of b, and a may come back. */
static void note_older(const struct sim *s, struct key *k, const struct act *a, const struct act *b)
{
	if (a->withdraws)
		return;
	if (k->older_end_us < s->now_us) {
		k->older_pardoned_us = 0;
		k->older_lost = false;
		k->older_us = a->first_us;
		k->older_quorum = s->plan.quorum;
	}
	k->older_us = a->first_us < k->older_us ? a->first_us : k->older_us;
	k->older_quorum = b->quorum < k->older_quorum ? b->quorum : k->older_quorum;
	if (a->end_last_us > k->older_end_us)
		k->older_end_us = a->end_last_us;
	if (a->end_last_us > k->older_pardoned_us &&
		(a->pardoned || !overlap(a, s->plan.quorum, b, b->quorum)))
		k->older_pardoned_us = a->end_last_us;
}

/* Whether the disk loss l may have hit data that arrived between two times, for act a (NULL: any
 * act). A server that became an owner later got its records from another owner, at an unknown time.
 * So any of its losses counts, whatever it had acknowledged. */
static bool is_of(const struct loss *l, const struct act *a, uint64_t first_us, uint64_t last_us)
{
	bool owned = a && !a->owners_vary && group_has(&a->owners, l->server);

	if (l->at_us < first_us)
		return false;
	return owned ? !l->acked_there && l->since_us <= last_us + LINGER_US
	             : a || l->since_us <= last_us + LINGER_US;
}

/* How many servers may have lost data that arrived between two times. */
static uint32_t losers(
	const struct sim *s, const struct act *a, uint64_t first_us, uint64_t last_us)
{
	struct group lost = {};

	for (uint32_t i = 0; i < s->oracle->loss_count; i++)
		if (is_of(&s->oracle->losses[i], a, first_us, last_us))
			group_add(&lost, s->oracle->losses[i].server);
	return group_size(&lost);
}

/* Called when b is acknowledged. Marks the acts that b may not have seen, because the servers in
 * both quorums may have lost them. */
static void note_torn(const struct sim *s, struct key *k, const struct act *b)
{
	for (struct act *a = k->acts; a; a = a->next) {
		uint32_t met = common(a, a->quorum, b, b->quorum);
		if (a->acked && met > 0 && losers(s, a, a->first_us, a->acked_us) >= met)
			a->torn = true;
	}
}

static void forget(struct sim *s, struct key *k)
{
	struct act **at = &k->acts;

	while (*at) {
		struct act *a = *at;
		const struct act *b = act_after(s, k, a);
		if (!b) {
			at = &a->next;
			continue;
		}
		note_older(s, k, a, b);
		*at = a->next;
		a->next = s->oracle->free;
		s->oracle->free = a;
	}
}

void oracle_asked(struct sim *s, struct node *n, const struct ask *r, uint64_t came_us)
{
	const struct view *v = atomic_load(&n->server->view);
	uint64_t wall_ms = earlier(clock_now(&n->clock, came_us).wall_ms, node_now(s, n).wall_ms);

	for (uint32_t i = 0; i < r->hash_count; i++) {
		struct key *k = &s->oracle->keys[r->hashes[i]][r->provider];
		struct act *a = act_of(s, r, k);
		bool first = group_size(&a->servers) == 0;
		note_owners(s, n, a, r->hashes[i], first);
		if (first)
			a->held = holders_of(s, r->hashes[i], r->provider);
		a->first_us = earlier(a->first_us, came_us);
		a->end_first_us = earlier(a->end_first_us, came_us + r->ttl_s * SIM_SECOND);
		a->came_us = came_us > a->came_us ? came_us : a->came_us;
		a->last_us = s->now_us;
		a->end_last_us = s->now_us + r->ttl_s * SIM_SECOND;
		a->wall_ms = wall_ms < a->wall_ms ? wall_ms : a->wall_ms;
		if (v->bootstrapped && (a->known == 0 || v->known < a->known))
			a->known = v->known;
		group_add(&a->servers, n->index);
		a->clusters |= promises_clusters(s, n);
		k->withdrawn += a->withdraws;
		k->announced += !a->withdraws;
		if (!a->withdraws && a->end_last_us > k->may_us)
			k->may_us = a->end_last_us;
		if (came_us < s->now_us)
			forget(s, k);
	}
}

/* Checks that an acknowledged change is on a quorum of servers, unless it is about to expire. A
 * tombstone is kept only as long as a copy that the server knows of can live, and a server that
 * lost its disk may know of none. */
static void check_holders(
	struct sim *s, const struct node *n, const struct act *a, uint32_t hash, uint32_t provider)
{
	const struct key *k = &s->oracle->keys[hash][provider];
	/* If the owners changed meanwhile, the new ones need not have it on their disks yet. */
	uint32_t holders = selfcheck_holders(s, hash, provider, a->first_us, !a->owners_vary);
	uint64_t end_us = a->withdraws ? k->may_us : a->end_first_us;

	if (a->withdraws)
		holders += losers(s, NULL, k->older_us, s->now_us);
	if (holders >= a->quorum || s->now_us + SIM_SECOND > end_us)
		return;
	sim_fail(s, "early",
		"server %u acknowledges hash %u provider %u, which is on %u servers of %u",
		n->index, hash, provider, holders, a->quorum);
	oracle_explain(s, hash, provider);
}

void oracle_acked(struct sim *s, struct node *n, const struct ask *r, uint32_t i, uint8_t status)
{
	struct key *k = &s->oracle->keys[r->hashes[i]][r->provider];
	const struct view *v = atomic_load(&n->server->view);
	struct act *a;

	for (a = k->acts; a && a->request != r->number;)
		a = a->next;
	/* A duplicate request may be acknowledged after its act was forgotten. */
	if (!a || a->late)
		return;
	if (status == STATUS_STORED) {
		note_owners(s, n, a, r->hashes[i], false);
		group_add(&a->acked_by, n->index);
	}
	if (a->acked)
		return;
	if (status != STATUS_STORED) {
		sim_count(s, TALLY_NOT_ACKED);
		return;
	}
	sim_count(s, a->withdraws ? TALLY_WITHDRAWN : TALLY_ACKED);
	a->acked = true;
	a->acked_us = s->now_us;
	/* With a quorum of one, a server that has just started may be the only one that has the
	 * change, until it meets the owners. */
	a->known_us = s->now_us;
	if (!v->bootstrapped && v->write_quorum == 1 && v->known != 1 && !promises_hold(s))
		a->known_us += LINGER_US;
	/* Use the smaller cluster size: the server may have reached its quorum before it met
	 * another server, and replied only after the disk write. */
	uint32_t known = v->bootstrapped && (a->known == 0 || v->known < a->known) ? v->known
	                                                                           : a->known;
	a->quorum = known && known < s->plan.quorum ? known : s->plan.quorum;
	if (promises_hold(s))
		a->quorum = promises_quorum(s, n, a->first_us);
	/* If the request arrived more than once, this copy may have been superseded already. */
	if (r->asked_count == 1)
		check_holders(s, n, a, r->hashes[i], r->provider);
	/* Servers that already have the lower setting of replicas drop the extra copies. */
	if (s->oracle->replicas && a->quorum > s->oracle->replicas)
		a->quorum = s->oracle->replicas;
	note_torn(s, k, a);
	forget(s, k);
}

void oracle_disk_lost(struct sim *s, uint32_t server, uint64_t since_us, bool acked_there)
{
	struct oracle *o = s->oracle;

	if (since_us == 0)
		sim_count(s, TALLY_WIPES);
	assert(o->loss_count < LOSSES_MAX);
	o->losses[o->loss_count++] = (struct loss){.server = server,
		.at_us = s->now_us,
		.since_us = since_us,
		.acked_there = acked_there};
}

void oracle_lives_cut(struct sim *s, uint64_t by_us)
{
	for (uint32_t hash = 0; hash < s->plan.hashes; hash++)
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
			for (struct act *a = s->oracle->keys[hash][p].acts; a; a = a->next)
				a->end_first_us -= earlier(by_us, a->end_first_us);
}

/* Whether so many servers have lost their disks that this act may be lost. */
static bool is_excused(const struct sim *s, const struct act *a)
{
	return a->pardoned || losers(s, a, a->first_us, a->acked_us) >= a->quorum;
}

/* Whether enough disks were lost that the acts which superseded the forgotten ones may be gone. */
static bool older_is_lost(const struct sim *s, const struct key *k, uint64_t from_us)
{
	return from_us <= k->older_end_us + ORACLE_SLACK_US &&
	       (k->older_lost || losers(s, NULL, k->older_us, s->now_us) >= k->older_quorum);
}

/* Whether a superseded announcement may come back. It must not if some server has seen both it and
 * the act that superseded it. */
static bool older_is_excused(const struct sim *s, const struct key *k, uint64_t from_us)
{
	return (k->older_pardoned_us && from_us <= k->older_pardoned_us + ORACLE_SLACK_US) ||
	       2 * s->plan.quorum <= s->plan.replicas || older_is_lost(s, k, from_us);
}

static void repaired(const struct sim *s, struct key *k)
{
	if (k->acts && older_is_excused(s, k, s->now_us))
		k->older_pardoned_us = k->older_end_us;
	k->older_lost = older_is_lost(s, k, s->now_us);
	for (struct act *a = k->acts; a; a = a->next)
		a->pardoned = a->acked && is_excused(s, a);
}

void oracle_limit_copies(struct sim *s, uint32_t most)
{
	for (uint32_t hash = 0; hash < ORACLE_HASHES; hash++) {
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++) {
			struct key *k = &s->oracle->keys[hash][p];
			k->older_quorum = k->older_quorum < most ? k->older_quorum : most;
			for (struct act *a = k->acts; a; a = a->next)
				a->quorum = a->quorum < most ? a->quorum : most;
		}
	}
}

void oracle_want_copies(struct sim *s, uint32_t replicas)
{
	s->oracle->replicas = replicas;
	oracle_limit_copies(s, replicas);
}

void oracle_repaired(struct sim *s)
{
	if (s->oracle->loss_count == 0)
		return;
	/* Drained servers are gone, and their copies with them. */
	oracle_limit_copies(s, fleet_up(s->fleet));
	for (uint32_t hash = 0; hash < s->plan.hashes; hash++)
		for (uint32_t p = 0; p < ORACLE_PROVIDERS; p++)
			repaired(s, &s->oracle->keys[hash][p]);
	s->oracle->loss_count = 0;
}

void oracle_told(struct sim *s, struct node *n, uint32_t hash, uint32_t provider, uint64_t life_us)
{
	const struct key *k = &s->oracle->keys[hash][provider];

	sim_count(s, TALLY_PROVIDERS);
	if (k->announced == 0) {
		sim_fail(s, "invention", "server %u tells of hash %u provider %u", n->index, hash,
			provider);
		return;
	}
	uint64_t until_us = k->may_us + ORACLE_SLACK_US;
	if (s->now_us <= until_us && (life_us == SIM_NEVER || s->now_us + life_us <= until_us))
		return;
	sim_fail(s, "immortality",
		"server %u tells of hash %u provider %u, whose end is at %.1f s%s", n->index, hash,
		provider, (double)k->may_us / 1e6, s->now_us <= until_us ? ", with more" : "");
	oracle_explain(s, hash, provider);
}

/* A summary of a record's remaining acts. */
struct summary {
	bool any, acked, excused, announce, withdraw;
	uint64_t end_first_us, end_last_us; /* earliest and latest expiry of the announcements */
	uint64_t known_us;                  /* since when all this holds */
};

static struct summary sum_up(const struct sim *s, const struct key *k)
{
	struct summary sum = {.end_first_us = SIM_NEVER, .excused = true};

	for (const struct act *a = k->acts; a; a = a->next) {
		uint64_t known = a->acked ? a->known_us : a->first_us;
		sum.any = true;
		sum.known_us = known > sum.known_us ? known : sum.known_us;
		sum.acked |= a->acked;
		if (a->acked && !is_excused(s, a))
			sum.excused = false;
		if (a->withdraws) {
			sum.withdraw = true;
			continue;
		}
		sum.announce = true;
		if (a->end_first_us < sum.end_first_us)
			sum.end_first_us = a->end_first_us;
		if (a->end_last_us > sum.end_last_us)
			sum.end_last_us = a->end_last_us;
	}
	return sum;
}

/* Servers round lifetimes down when they send them, and know their clock offsets only roughly. A
 * disk may also lack a refresh that extends a long lifetime only a little. */
uint64_t oracle_early_us(const struct sim *s)
{
	uint64_t life_us = s->plan.ttl_max_s * SIM_SECOND;
	bool little = life_us >= TABLE_LITTLE_LIFE_MS * SIM_MS;

	return ORACLE_SLACK_US + life_us / 50 + (little ? life_us / 4 : 0);
}

/* How long after its acknowledgement an owner may still not know of a withdrawal. */
static uint64_t spread_us(const struct sim *s)
{
	return promises_hold(s) ? SIM_SECOND : WRITE_US;
}

/* Without confirm_misses a server believes a single owner's empty reply. So a change is sure to be
 * found only when all owners have it. */
static uint64_t all_owners_us(const struct sim *s)
{
	return s->plan.confirm_misses ? 0 : WRITE_US;
}

enum oracle_say oracle_say(struct sim *s, uint32_t hash, uint32_t provider, uint64_t from_us,
	uint64_t to_us, bool repaired)
{
	const struct key *k = &s->oracle->keys[hash][provider];
	struct summary sum = sum_up(s, k);
	uint64_t early = oracle_early_us(s);

	if (k->announced == 0 || from_us > k->may_us + ORACLE_SLACK_US)
		return ORACLE_MUST_NOT;
	if (!sum.any || !sum.acked)
		return ORACLE_MAY;
	if (sum.announce && !sum.withdraw && sum.known_us + all_owners_us(s) <= from_us &&
		to_us + early < sum.end_first_us)
		return sum.excused ? ORACLE_EXCUSED : ORACLE_MUST;
	if (!repaired || sum.known_us + spread_us(s) > from_us)
		return ORACLE_MAY;
	if (!sum.announce)
		return sum.excused || older_is_lost(s, k, from_us) ? ORACLE_EXCUSED
		                                                   : ORACLE_MUST_NOT;
	if (from_us <= sum.end_last_us + ORACLE_SLACK_US)
		return ORACLE_MAY;
	return older_is_excused(s, k, from_us) ? ORACLE_EXCUSED : ORACLE_MUST_NOT;
}

uint32_t oracle_spare(const struct sim *s, uint32_t hash, uint32_t provider)
{
	uint32_t least = s->plan.quorum;

	for (const struct act *a = s->oracle->keys[hash][provider].acts; a; a = a->next) {
		uint32_t lost = losers(s, a, a->first_us, a->acked_us);
		uint32_t left = a->quorum > lost ? a->quorum - lost : 0;
		least = a->acked && left < least ? left : least;
	}
	return least;
}

uint32_t oracle_announced(const struct sim *s, uint32_t hash, uint32_t provider)
{
	return s->oracle->keys[hash][provider].announced;
}

uint32_t oracle_withdrawn(const struct sim *s, uint32_t hash, uint32_t provider)
{
	return s->oracle->keys[hash][provider].withdrawn;
}

void oracle_explain(struct sim *s, uint32_t hash, uint32_t provider)
{
	const struct key *k = &s->oracle->keys[hash][provider];

	for (const struct act *a = k->acts; a; a = a->next)
		sim_say(s,
			"  request %u %s: came from %.3f to %.3f, ends %.3f to %.3f, %s %.3f, done "
			"%.3f",
			a->request, a->withdraws ? "withdraws" : "announces",
			(double)a->first_us / 1e6, (double)a->last_us / 1e6,
			(double)a->end_first_us / 1e6, (double)a->end_last_us / 1e6,
			a->acked ? "acknowledged at" : "not acknowledged",
			(double)a->acked_us / 1e6, (double)done_us(s, a) / 1e6);
}
