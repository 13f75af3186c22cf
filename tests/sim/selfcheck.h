/* SPDX-License-Identifier: BSD-2-Clause */
/* selfcheck: inspects the servers' internal state. It runs each module's consistency check, and
 * finds which server has which record. */
#ifndef DHT_TESTS_SIM_SELFCHECK_H
#define DHT_TESTS_SIM_SELFCHECK_H

#include "fleet.h"

/* Checks the modules of one server, and its limits. */
void selfcheck(struct sim *s, struct node *n);

/* Checks that each record that must exist has its full number of replicas. */
void selfcheck_copies(struct sim *s);

/* Whether the cluster has been stable since some seconds before since_us: no faults, no
 * administrator, and no server has joined or left. Then no failure is excused. */
bool selfcheck_is_still(const struct sim *s, uint64_t since_us);

/* Whether a server has reached max_records. */
bool selfcheck_is_full(const struct sim *s, const struct node *n);

/* Whether a server that owns a hash watches its partition, for a client or another server. */
bool selfcheck_is_watched(const struct sim *s, uint32_t hash);

/* Checks that the owners know of each hash that a client watches at n, even after they have
 * restarted or changed. Call it each second, in runs without packet loss. */
void selfcheck_watches(struct sim *s, struct node *n);

/* Finds a live record at a server. False when it has none, or is not up. */
bool selfcheck_finds(const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider,
	struct record *r);

/* The version of a server's record or tombstone; 0: it has neither, or is not up. */
uint64_t selfcheck_version(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider);

/* Whether a server that is up has a record or a tombstone of a key. */
bool selfcheck_holds(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider);

/* How many servers may have a change whose request first arrived at since_us: those that have a
 * version of the record, and those that have been down since. saved: a server in mode "sync" counts
 * only if the record is on its disk. */
uint32_t selfcheck_holders(
	const struct sim *s, uint32_t hash, uint32_t provider, uint64_t since_us, bool saved);

#endif
