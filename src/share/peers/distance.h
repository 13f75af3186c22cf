/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * distance: the minimum round-trip time to each machine that this process has recently measured. A
 * machine is called far if that time is long.
 *
 * request.c notes what the kernel has measured for each new connection. Queueing delay can inflate
 * the measurement, so a long round trip must never be a reason to turn delta transfers off.
 *
 * The table has a fixed size, and a new entry overwrites the one in its slot. All functions are
 * thread-safe. There is no lock, so a child process can go on with the table.
 */
#ifndef DHT_SHARE_PEERS_DISTANCE_H
#define DHT_SHARE_PEERS_DISTANCE_H

#include "base/addr.h"

/* A cap, because an untrusted machine can delay its packets at will. */
#define DISTANCE_MAX_MS  1500
#define DISTANCE_KEPT_MS 600000 /* after this time, a longer measurement replaces the minimum */

void distance_note(const struct ip *machine, uint32_t trip_ms);

/* Returns 0 if it is not known. */
uint32_t distance_ms(const struct ip *machine);

/* The time to add to a timeout for this machine. A new connection with TLS needs three round trips
 * for a response. */
static inline uint32_t distance_allowance_ms(const struct ip *machine)
{
	return 3 * distance_ms(machine);
}

#endif
