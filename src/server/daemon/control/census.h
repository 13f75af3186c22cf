/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * census: a copy of this server's knowledge of the cluster at one moment, for status output.
 *
 * The cluster thread is blocked only while the copy is made, not while JSON, health texts or log
 * lines are built from it. Only the main thread uses this module. It reads no clock itself.
 */
#ifndef DHT_DAEMON_CONTROL_CENSUS_H
#define DHT_DAEMON_CONTROL_CENSUS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "core/cluster/cluster.h"
#include "core/seal/rejected.h"
#include "daemon/control/health.h"

#define CENSUS_CLOCK_MS UINT64_C(30000) /* a larger clock skew makes the server degraded */
#define CENSUS_SEEDS    MEMBER_HINTS

struct census {
	uint64_t now_ms, wall_ms;
	struct addr self;
	struct cluster_status status;
	unsigned known;   /* status.known, plus the members that speak only the base protocol */
	unsigned storing; /* status.members without those, because they store no records */
	uint32_t backlog; /* partitions that are out of sync (repair_backlog()) */
	struct addr backlog_with; /* one of the members whose copies differ from ours */
	uint64_t changes;         /* grows when a member restarts, or the cluster view changes */
	bool drained;
	bool starting;                  /* this server is still looking for the others (member.h) */
	uint8_t replicas, write_quorum; /* the values that the cluster uses */
	uint8_t own_replicas;           /* cluster.replicas in this server's configuration */
	uint16_t keepalive_port;        /* as in this server's configuration */
	bool clear;                     /* there is no cluster key, so traffic is unencrypted */
	uint16_t expected;              /* known servers, plus seeds that have never answered */
	struct member_info *all;        /* the other members; has space for RING_SLOTS */
	size_t count;
	struct rejected_sender rejected[REJECTED_MAX];
	size_t rejected_count;
	struct addr seeds[CENSUS_SEEDS]; /* seeds with a known address */
	size_t seed_count;
	struct member_seed silent[MEMBER_HINTS]; /* seeds that have not answered for a long time */
	size_t silent_count;
	struct addr unmet[MEMBER_HINTS]; /* seeds that have never answered */
	size_t unmet_count;
};

/* Initializes c to describe a server that is alone and owns all partitions. The caller may then set
 * fields. Returns 0 or DHT_ENOMEM. */
int census_init(struct census *c);
void census_fini(struct census *c);

/* Copies the cluster's state into c. The caller holds the cluster's lock. The ages of members and
 * of unknown senders are measured up to `now`. */
void census_take(
	struct census *c, struct cluster *cluster, struct seal *seal, const struct now *now);

/* Counts the other live members that are draining or drained. */
unsigned census_leaving(const struct census *c);

/* Counts of the servers that store records: those that are up, and those that are dead. */
struct census_muster {
	unsigned up, dead;
	unsigned wanted;                   /* replicas per record if all these servers were up */
	const struct member_info *missing; /* one of the dead servers, to name in messages */
};

struct census_muster census_muster(const struct census *c);

/* Whether a member stores records, or would if it were up. A member stores none if it supports only
 * the base protocol without the extensions, is drained, or has weight 0. The result is true for a
 * dead member even if only its address is known. It is also true for a member that handed over its
 * records when it stopped, because it owns its partitions again when it returns. */
bool census_keeps_records(const struct member_info *m);

/* Whether a member is up, but reports that it is still copying its records (not settled, see
 * member.h). */
bool census_catches_up(const struct member_info *m);

/* How the wall clocks of the other live members compare with ours, and for how many that is
 * known. */
struct census_clocks {
	unsigned known, unknown;
	/* The least by which any of their clocks is ahead of ours; negative if one is behind. */
	int64_t ahead_ms;
};

struct census_clocks census_clocks(const struct census *c);

/* Writes a message for each kind of cluster problem (enum health_trouble, from HEALTH_STARTING on)
 * into told[kind]. An empty string means that there is no such problem. */
void census_troubles(const struct census *c, char told[HEALTH_TROUBLES][HEALTH_FAULT_MAX]);

/* Writes a note that names dead members whose records have enough replicas elsewhere, or "" if
 * there are none. */
void census_note(const struct census *c, char note[static HEALTH_FAULT_MAX]);

/* Writes a note that names the seeds that have never answered, or "" if there are none. It is also
 * "" while this server knows no other member. */
void census_note_unmet(const struct census *c, char note[static HEALTH_FAULT_MAX]);

/* The name of a state, such as "alive". */
const char *census_state_name(enum peer_state state);

/* Build the reply to ListPeers, and the field `partitions` of GetStatus. Both return a new
 * reference, or NULL when out of memory. */
json_t *census_peers(const struct census *c);
json_t *census_partitions(const struct census *c);

#endif
