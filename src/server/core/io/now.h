/* SPDX-License-Identifier: BSD-2-Clause */
/* now: the time, which the caller passes in with each call. The core has no clock of its own. */
#ifndef DHT_CORE_IO_NOW_H
#define DHT_CORE_IO_NOW_H

#include <stdint.h>

struct now {
	uint64_t mono_us; /* monotonic, includes system suspend; for TTLs */
	uint64_t wall_ms; /* Unix time, may jump; for times that leave the process */
};

static inline uint64_t now_mono_ms(const struct now *n)
{
	return n->mono_us / 1000;
}

static inline uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

#endif
