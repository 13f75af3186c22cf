/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/conf/policy.h"

#include <sys/param.h>

#include "base/units.h"
#include "core/serve/server.h"
#include "sys/own_limits.h"

/* Converts milliseconds to seconds, rounding up, because TTLs on the wire are whole seconds. */
static uint32_t seconds(uint64_t ms)
{
	return (uint32_t)((ms + 999) / 1000);
}

/* Derives the tracker's TTL and interval. A peer expires once it has missed an announce. If
 * records.max_ttl is short, the interval is shortened too, so that clients announce in time. */
static void set_tracker(struct policy *p, const struct config *c)
{
	uint32_t interval_s = seconds(c->tracker.interval_ms);
	uint32_t ttl_s = (interval_s > POLICY_SLOW_CLIENT_S ? interval_s : POLICY_SLOW_CLIENT_S) /
	                 2 * 3;

	p->tracker_ttl_s = ttl_s < p->max_ttl_s ? ttl_s : p->max_ttl_s;
	p->tracker_interval_s = p->tracker_ttl_s / 3 * 2 + (p->tracker_ttl_s < 3);
	if (p->tracker_interval_s > interval_s)
		p->tracker_interval_s = interval_s;
	p->limits.max_peers_per_source = (uint32_t)c->tracker.max_peers_per_address;
	p->connection_life_s = seconds(c->tracker.connection_ttl_ms);
}

struct policy policy_of(const struct conf *conf)
{
	const struct config *c = &conf->c;
	uint64_t memory = own_memory();

	struct policy p = {
		.ttl_s = seconds(c->records.ttl_ms),
		.max_ttl_s = seconds(c->records.max_ttl_ms),
		.want_ttl_s = seconds(c->records.want_ttl_ms),
		.allow = c->clients.allow.v,
		.allow_count = c->clients.allow.count,
		.deny = c->clients.deny.v,
		.deny_count = c->clients.deny.count,
		.trusted = c->clients.trusted.v,
		.trusted_count = c->clients.trusted.count,
		.third_party_put = c->clients.third_party_put,
		.base_put = c->clients.base_put,
		.require_auth = c->clients.require_auth,
		.keys = conf->keys,
		.key_count = conf->key_count,
		.rate = (uint32_t)c->clients.rate,
		.burst = c->clients.burst ? c->clients.burst : 60 * c->clients.rate,
		.filter = {conf->blocked, conf->allowed},
		.max_datagram = (size_t)c->listen.max_datagram,
		.name = c->cluster.name,
		.self = conf_self(c).client,
		.bound = c->listen.address.ip,
		.limits =
			{
				.max_records = c->records.max_records,
				.max_memory = own_memory_share(c->records.max_memory, memory),
				.max_providers_per_hash = (uint32_t)
	                                c->records.max_providers_per_hash,
				.grave_ms = c->records.max_ttl_ms,
			},
		/* With the default records.max_memory, loading from disk may use 3/4 of RAM. */
		.max_restored = conf_is_written(conf, "records.max_memory") ? 0 : memory / 4 * 3,
	};
	/* The stored records may be from a version that ignored MemoryHigh=. If a percentage has
	 * shrunk for that reason, nobody has chosen to drop them. */
	if (!p.max_restored && size_percent(c->records.max_memory) && own_memory_is_high())
		p.max_restored = MAX(server_restored_max(&p), memory / 4 * 3);
	set_tracker(&p, c);
	return p;
}
