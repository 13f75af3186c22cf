/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/reply/change.h"

#include "base/err.h"
#include "core/state/apply.h"

static uint64_t next_version(const struct request *rq)
{
	if (!change_is_late(rq))
		return version_next(&rq->server->clock, rq->now->wall_ms);
	uint64_t at_us = rq->lane->arrival.wall_us + ARRIVAL_LATE_US;
	uint64_t lead_ms = earlier(atomic_load(&rq->server->clock_lead_ms), at_us / 1000);
	return version_past(&rq->server->clock, at_us - 1000 * lead_ms);
}

/* The remaining TTL, counted from the request's arrival; 0 if it may have run out. */
static uint64_t life_left_ms(const struct request *rq, uint64_t life_ms)
{
	const struct arrival *a = &rq->lane->arrival;

	if (!change_is_late(rq))
		return life_ms;
	if (a->wall_us / 1000 + life_ms <= rq->now->wall_ms)
		return 0;
	return life_ms - earlier(a->waited_us / 1000, life_ms);
}

void change_stamp(const struct request *rq, struct change *c)
{
	uint64_t life_ms = UINT64_C(1000) * c->ttl_s;

	c->record.version = next_version(rq);
	if (c->is_leecher)
		c->record.version = version_leecher(c->record.version);
	if (rq->msg.type == MSG_WITHDRAW) {
		/* The tombstone must outlive every copy of the record that it withdraws. */
		life_ms = policy_life_max_ms(rq->policy);
		c->record.version = version_withdrawal(c->record.version);
	}
	c->record.expiry_ms = rq->now_ms + life_left_ms(rq, life_ms);
}

bool change_is_blocked(struct lane *l, const struct record *r, const struct table_key *key)
{
	if (version_is_withdrawal(r->version) || !table_blocks(l->server->table, key))
		return false;
	stats_inc(&l->stats, STATS_RECORDS_BLOCKED);
	return true;
}

static int apply_here(struct request *rq, const struct change *c, const struct table_key *key)
{
	const struct record *r = &c->record;

	/* This server is alone. If it has the record, there is no other copy, so the tombstone can
	 * expire with the record. In all other cases the tombstone gets the longest TTL: a copy may
	 * still come from a server that joins later, from this server's disk while that is being
	 * read, or from another lane after a pause. */
	if (rq->msg.type == MSG_WITHDRAW && !atomic_load(&rq->server->unread) &&
		!change_is_late(rq) &&
		(!rq->server->seal ||
			table_version(rq->server->table, key, &r->ip, r->port, rq->now_ms)))
		return lane_withdraw(rq->lane, key, &r->ip, r->port, r->version, rq->now_ms);
	return lane_apply_from(rq->lane, key, r, c->origin, rq->now_ms);
}

int change_here(struct request *rq, const struct change *c, const struct table_key *key)
{
	const struct record *r = &c->record;

	if (change_is_over(rq, c))
		return DHT_EBUSY;
	int change = apply_here(rq, c, key);
	if (change != TABLE_UNCHANGED || !change_is_late(rq))
		return change;
	uint64_t there = table_version(rq->server->table, key, &r->ip, r->port, rq->now_ms);
	return version_order(there) > r->version ? DHT_EBUSY : change;
}

struct ip change_asker(const struct request *rq)
{
	const struct ip *from = &rq->flow->remote.ip, *self = &rq->policy->self.ip;
	bool here = ip_is_loopback(from) || ip_equal(from, &rq->policy->bound);

	return here && ip_is_unicast(self) && !ip_is_loopback(self) ? *self : *from;
}

enum stats_id change_may_put(const struct request *rq, const struct ip *ip)
{
	if (!ip_is_unicast(ip))
		return STATS_DROP_BAD_PROVIDER;
	if (rq->policy->third_party_put || ip_equal(ip, &rq->flow->remote.ip))
		return DISPATCH_NEXT;
	const struct ip asker = change_asker(rq);
	return ip_equal(ip, &asker) ? DISPATCH_NEXT : STATS_DROP_POLICY;
}

enum stats_id change_may_announce(const struct request *rq, const struct ip *ip, bool own)
{
	const struct ip *self = &rq->policy->self.ip;

	if (rq->msg.type != MSG_ANNOUNCE)
		return DISPATCH_NEXT;
	if (ip_is_reserved(ip))
		return STATS_DROP_BAD_PROVIDER;
	if (own && rq->server->seal && ip_reach(ip) < ip_reach(self))
		return STATS_DROP_BAD_PROVIDER;
	return DISPATCH_NEXT;
}
