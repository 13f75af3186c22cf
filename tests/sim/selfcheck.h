/* SPDX-License-Identifier: BSD-2-Clause */
/* selfcheck: looks into servers: runs each module's own check, and finds who has which record. */
#ifndef DHT_TESTS_SIM_SELFCHECK_H
#define DHT_TESTS_SIM_SELFCHECK_H

#include "fleet.h"

/* Checks the modules of one server, and its limits. */
void selfcheck(struct sim *s, struct node *n);

/* Checks that each record that must be there is on as many servers as are to own it. */
void selfcheck_copies(struct sim *s);

/* Whether the run is calm, without an administrator, and no server has come or gone from some
 * seconds before since_us until now. Then nothing excuses a server. */
bool selfcheck_is_still(const struct sim *s, uint64_t since_us);

/* Whether a server has as many live records as it may. */
bool selfcheck_is_full(const struct sim *s, const struct node *n);

/* Whether a server that owns a hash watches its partition, for a client or another server. */
bool selfcheck_is_watched(const struct sim *s, uint32_t hash);

/* To be called each second where nothing is lost: checks that the owners know of each hash that a
 * client watches at n, also after the owners have restarted or changed. */
void selfcheck_watches(struct sim *s, struct node *n);

/* Finds a live record at a server. False when it has none, or is not up. */
bool selfcheck_finds(const struct sim *s, const struct node *n, uint32_t hash, uint32_t provider,
	struct record *r);

/* The version of a server's record or tombstone; 0: it has neither, or is not up. */
uint64_t selfcheck_version(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider);

/* Whether a server that is up has a record or a tombstone of a key. */
bool selfcheck_holds(const struct sim *s, uint32_t server, uint32_t hash, uint32_t provider);

/* How many servers may have a change that was first asked for at since_us: those with a version of
 * the key, and those that are down or were since. saved: a server that saves before it acknowledges
 * counts only when its disk has it. */
uint32_t selfcheck_holders(
	const struct sim *s, uint32_t hash, uint32_t provider, uint64_t since_us, bool saved);

#endif
