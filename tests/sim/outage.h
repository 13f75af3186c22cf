/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * outage: the last checks of a run. In each of some scenes, one owner of a hash misses a change: it
 * is cut off for too short a time to be suspected, or it restarts with its disk. Then
 *
 * - the owner must have the change 5 s after it is back, also if the server that took the request
 *   is no owner;
 * - no WATCH and no WANT may report the provider that was withdrawn.
 *
 * The oracle says what must be there and what must not. It cannot demand this of the clients'
 * records: among other faults, the servers that know of a change may be out of reach.
 */
#ifndef DHT_TESTS_SIM_OUTAGE_H
#define DHT_TESTS_SIM_OUTAGE_H

#include "sim.h"

#define OUTAGE_SCENES 5

struct ask;
struct node;

/* The scene that is being played. */
struct outage {
	uint32_t scene, step;
	struct node *away;     /* the owner that misses the change */
	struct node *owner;    /* another owner */
	struct node *outsider; /* a server that is no owner */
	struct ask *waiting;   /* the WATCH or WANT; NULL: there is none */
};

/* Plays the scenes if the cluster suits them, and then ends the run. e is an event that nothing
 * else uses any more. */
void outage_check(struct sim *s, struct event *e);

#endif
