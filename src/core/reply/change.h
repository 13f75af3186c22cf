/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * change: what PUT, ANNOUNCE, WITHDRAW and BitTorrent's announces have in common: one provider has
 * some hashes for a time, or has them no more.
 */
#ifndef DHT_CORE_REPLY_CHANGE_H
#define DHT_CORE_REPLY_CHANGE_H

#include "core/reply/request.h"

struct change {
	struct record record; /* the caller sets IP and port, change_stamp() the rest */
	uint32_t ttl_s;       /* the lifetime to grant; 0 for a withdrawal */
	bool is_leecher;      /* the provider does not have all of it yet (version.h) */
	uint8_t origin;       /* enum table_origin */
	struct hash_list hashes;
};

/* The provider that a request is about if it names none: its source. Over loopback, or from this
 * server's own address, the source is this machine, which other servers know by this server's
 * public address. */
struct ip change_asker(const struct request *rq);

/* Whether an ANNOUNCE may be about this address: CLIMB_ON, or the counter of the reason. own: the
 * client named none. An address that means something only on this machine or link would mislead the
 * rest of a cluster, unless the client named it on purpose. A WITHDRAW may take back any address.
 */
enum stats_id change_may_announce(const struct request *rq, const struct ip *ip, bool own);

/* Gives the record its version and its end. A request of type MSG_WITHDRAW withdraws. */
void change_stamp(const struct request *rq, struct change *c);

/* Whether the request has had to wait (lane_set_arrival()). */
static inline bool change_is_late(const struct request *rq)
{
	return rq->lane->arrival.wall_us != 0;
}

/* Whether a stamped change has waited for longer than its record may live. */
static inline bool change_is_over(const struct request *rq, const struct change *c)
{
	return change_is_late(rq) && c->record.expiry_ms <= rq->now_ms;
}

/* Whether the change is refused for this hash, which the administrator has blocked. Counts that. A
 * withdrawal never is: the record would be back when the block ends. */
bool change_is_blocked(struct lane *l, const struct record *r, const struct table_key *key);

/* Makes the change of one hash in this server's table, for a server that is alone. Returns what
 * lane_apply() does; DHT_EBUSY also for a change that is too late. */
int change_here(struct request *rq, const struct change *c, const struct table_key *key);

#endif
