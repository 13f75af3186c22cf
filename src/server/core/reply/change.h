/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * change: what PUT, ANNOUNCE, WITHDRAW and BitTorrent's announces have in common. Each one adds a
 * provider to some hashes for a TTL, or removes it.
 */
#ifndef DHT_CORE_REPLY_CHANGE_H
#define DHT_CORE_REPLY_CHANGE_H

#include "core/reply/request.h"

struct change {
	struct record record; /* the caller sets IP and port, change_stamp() the rest */
	uint32_t ttl_s;       /* the lifetime to grant; 0 for a withdrawal */
	bool is_leecher;      /* the provider is still downloading (version.h) */
	enum table_origin origin;
	struct hash_list hashes;
};

/* The provider's address for a request that names none: the request's source address. For a client
 * on this machine it is the server's public address, as loopback is useless to other machines. */
struct ip change_asker(const struct request *rq);

/* Returns DISPATCH_NEXT if the request's source may change the records of this provider. Otherwise
 * returns the counter of the reason for refusing it. A client's own addresses are its source
 * address and change_asker(), which it would also get by naming no address. */
[[nodiscard]] enum stats_id change_may_put(const struct request *rq, const struct ip *ip);

/* Checks the provider's address in an ANNOUNCE. Returns DISPATCH_NEXT, or the counter of the reason
 * for refusing it. `own`: the client named no address. A cluster then refuses a loopback or
 * link-local source address, which other machines could not reach. A WITHDRAW always passes. */
[[nodiscard]] enum stats_id change_may_announce(
	const struct request *rq, const struct ip *ip, bool own);

/* Sets the record's version and expiry time. For a MSG_WITHDRAW the record becomes a tombstone. */
void change_stamp(const struct request *rq, struct change *c);

/* Whether the request waited in its socket during a pause or restart (lane_set_arrival()). */
static inline bool change_is_late(const struct request *rq)
{
	return rq->lane->arrival.wall_us != 0;
}

/* Whether the request waited so long that its record has already expired. Call change_stamp()
 * first. */
static inline bool change_is_over(const struct request *rq, const struct change *c)
{
	return change_is_late(rq) && c->record.expiry_ms <= rq->now_ms;
}

/* Whether the administrator has blocked this hash; if so, counts the refusal. A withdrawal is never
 * blocked, because the record would come back when the block is lifted. */
bool change_is_blocked(struct lane *l, const struct record *r, const struct table_key *key);

/* Applies the change for one hash on a server that has no other servers to write to. Returns what
 * lane_apply() does. Returns DHT_EBUSY if the request was delayed in its socket, and its record has
 * expired or a newer change has arrived meanwhile. */
int change_here(struct request *rq, const struct change *c, const struct table_key *key);

#endif
