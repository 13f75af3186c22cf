/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * policy: the settings that the core needs to handle requests. The daemon builds a policy from its
 * configuration, and a reload replaces the whole policy (server_set_policy()).
 */
#ifndef DHT_CORE_STATE_POLICY_H
#define DHT_CORE_STATE_POLICY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "core/gate/auth.h"
#include "core/table/hashset.h"
#include "core/table/table.h"

/* The smallest policy.max_datagram: what every IPv4 host accepts (576), less the headers. It is
 * also about the least with which LANE_OUT_MAX datagrams can answer a LOOKUP of 255 hashes. */
#define LANE_DATAGRAM_MIN 548

/* What the configuration says about requests. It never changes once a server has it. Its arrays are
 * borrowed. */
struct policy {
	uint32_t ttl_s;     /* of a PUT, and of an ANNOUNCE that asks for 0 */
	uint32_t max_ttl_s; /* longer lifetimes are cut to this */
	uint32_t want_ttl_s;
	const struct prefix *allow;
	size_t allow_count;
	const struct prefix *deny; /* goes before allow */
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
	size_t max_datagram; /* bytes; LANE_DATAGRAM_MIN to the outbox's */
	const char *name;    /* PONG's NAME */
	struct addr self;    /* the address and client port by which others know this server */
	struct ip bound;     /* the address that it has on its own machine; may differ */
	/* For BitTorrent clients: how often they should announce themselves, how long that is good
	 * for, and how long a connection id is (up to CONNECTION_LIFE_MAX_S). */
	uint32_t tracker_interval_s, tracker_ttl_s, connection_life_s;
	struct table_limits limits;
	struct hash_filter filter; /* hashes that are neither stored nor told */
	/* Replaces limits.max_memory while records are read back; 0: an eighth more than that. */
	uint64_t max_restored;
};

/* The longest lifetime that any record is given, also by other servers: records.max_ttl and a
 * minute, which is more than clocks and delays may add. */
static inline uint64_t policy_life_max_ms(const struct policy *p)
{
	return UINT64_C(1000) * p->max_ttl_s + 60000;
}

#endif
