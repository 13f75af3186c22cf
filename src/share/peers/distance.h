/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * distance: the least round trip to each machine, as this process has lately seen it.
 *
 * request.c notes what the kernel has measured for each new connection. A queue can make a machine
 * seem farther than it is, so the distance must never turn deltas off.
 *
 * The table has a fixed size, and a new entry overwrites the one in its slot. All functions are
 * thread-safe. There is no lock, so a child process can go on with the table.
 */
#ifndef DHT_SHARE_PEERS_DISTANCE_H
#define DHT_SHARE_PEERS_DISTANCE_H

#include "base/addr.h"

#define DISTANCE_MAX_MS  1500   /* a stranger can seem as far as it likes */
#define DISTANCE_KEPT_MS 600000 /* after that, a longer round trip replaces the least one */

void distance_note(const struct ip *machine, uint32_t trip_ms);

/* Returns 0 if it is not known. */
uint32_t distance_ms(const struct ip *machine);

/* What a timeout grows by. A new connection with TLS needs three round trips for a response. */
static inline uint32_t distance_allowance_ms(const struct ip *machine)
{
	return 3 * distance_ms(machine);
}

#endif
