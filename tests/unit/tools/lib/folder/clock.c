/* SPDX-License-Identifier: BSD-2-Clause */
/* The clock of src/tools/lib/folder in its tests: it moves only when a test says so. Unlike
 * test_clock.h it leaves CLOCK_MONOTONIC alone, by which the kernel ends a wait for a probe. */
#include "rig.h"

#include <stdatomic.h>

static _Atomic(uint64_t) now_ms = 1000000;

int __real_clock_gettime(clockid_t clock, struct timespec *t);
int __wrap_clock_gettime(clockid_t clock, struct timespec *t);

int __wrap_clock_gettime(clockid_t clock, struct timespec *t)
{
	uint64_t ms = atomic_load(&now_ms);

	if (clock != CLOCK_BOOTTIME)
		return __real_clock_gettime(clock, t);
	*t = (struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
	return 0;
}

uint64_t rig_skip(uint64_t ms)
{
	return atomic_fetch_add(&now_ms, ms) + ms;
}
