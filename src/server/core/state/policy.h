/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * policy: the settings that the core needs to handle requests. The daemon builds a policy from its
 * configuration, and a reload replaces the whole policy (server_set_policy()).
 */
#ifndef DHT_CORE_STATE_POLICY_H
#define DHT_CORE_STATE_POLICY_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "core/gate/auth.h"
#include "core/table/hashset.h"
#include "core/table/table.h"

/* The smallest policy.max_datagram: the 576 bytes that every IPv4 host accepts, less the headers.
 * With a smaller size, the reply to a LOOKUP of 255 hashes would not fit in LANE_OUT_MAX
 * datagrams. */
#define LANE_DATAGRAM_MIN 548

/* The settings for handling requests. A policy is immutable while a server uses it. The caller owns
 * its arrays. */
struct policy {
	uint32_t ttl_s;     /* default TTL: for a PUT, and an ANNOUNCE that asks for 0 */
	uint32_t max_ttl_s; /* longer lifetimes are cut to this */
	uint32_t want_ttl_s;
	const struct prefix *allow;
	size_t allow_count;
	const struct prefix *deny; /* takes precedence over `allow` */
	size_t deny_count;
	const struct prefix *trusted;
	size_t trusted_count;
	bool third_party_put;
	bool base_put;
	bool require_auth; /* ANNOUNCE and WITHDRAW need AUTH; PUT is refused */
	const struct auth_key *keys;
	size_t key_count;
	uint32_t rate;       /* requests a second for each source; 0: no limit */
	uint64_t burst;      /* requests at once, for a source that has proven its address */
	size_t max_datagram; /* bytes; from LANE_DATAGRAM_MIN to the outbox's datagram_max */
	const char *name;    /* the server's name in a PONG reply */
	struct addr self;    /* the address and client port by which others know this server */
	struct ip bound;     /* the local address; differs from self behind a NAT */
	/* For BitTorrent clients: the announce interval, the TTL of an announce, and the lifetime
	 * of a connection id (up to CONNECTION_LIFE_MAX_S). */
	uint32_t tracker_interval_s, tracker_ttl_s, connection_life_s;
	struct table_limits limits;
	struct hash_filter filter; /* blocked hashes: never stored or returned */
	/* The memory limit while records are loaded from disk; 0: limits.max_memory plus an
	 * eighth. */
	uint64_t max_restored;
};

/* The longest TTL that a record can have, even a copy from another server: records.max_ttl, plus a
 * minute for clock skew and delays. */
static inline uint64_t policy_life_max_ms(const struct policy *p)
{
	return UINT64_C(1000) * p->max_ttl_s + 60000;
}

#endif
