/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/distance.h"

#include <sys/param.h>

#include "base/checksum.h"
#include "sys/clock.h"

#define SLOTS     1024
#define MINUTE_MS 60000

/* From the top: 32 bits of the address's checksum, 16 for the minute, and 16 for the round trip. */
static _Atomic(uint64_t) slots[SLOTS];

static uint32_t tag_of(const struct ip *machine)
{
	return (uint32_t)checksum64(machine->b, sizeof(machine->b));
}

void distance_note(const struct ip *machine, uint32_t trip_ms)
{
	uint64_t tag = tag_of(machine), known = slots[tag % SLOTS];
	uint16_t minute = (uint16_t)(clock_ms() / MINUTE_MS);
	bool is_fresh = (uint16_t)(minute - (known >> 16)) < DISTANCE_KEPT_MS / MINUTE_MS;

	if (known >> 32 != tag || !is_fresh || trip_ms <= (uint16_t)known)
		slots[tag % SLOTS] = tag << 32 | (uint64_t)minute << 16 |
		                     MIN(trip_ms, DISTANCE_MAX_MS);
}

uint32_t distance_ms(const struct ip *machine)
{
	uint64_t tag = tag_of(machine), known = slots[tag % SLOTS];

	return known >> 32 == tag ? (uint16_t)known : 0;
}
