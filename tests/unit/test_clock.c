/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "test_clock.h"

#include <stdatomic.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Atomic(uint64_t) virtual_us; /* 0: the clock runs */

/* Takes the place of the C library's function, also for shared libraries. */
[[gnu::visibility("default")]] int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	uint64_t us = atomic_load(&virtual_us);

	if (us == 0 || (clock_id != CLOCK_MONOTONIC && clock_id != CLOCK_BOOTTIME))
		return (int)syscall(SYS_clock_gettime, clock_id, tp);
	tp->tv_sec = (time_t)(us / 1000000);
	tp->tv_nsec = (long)(us % 1000000 * 1000);
	return 0;
}

static uint64_t real_us(clockid_t clock_id)
{
	struct timespec t = {};

	syscall(SYS_clock_gettime, clock_id, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

void test_clock_stop(void)
{
	/* CLOCK_BOOTTIME is never behind CLOCK_MONOTONIC, so neither of them goes back. */
	atomic_store(&virtual_us, real_us(CLOCK_BOOTTIME));
}

void test_clock_advance(uint64_t us)
{
	if (atomic_load(&virtual_us) != 0)
		atomic_fetch_add(&virtual_us, us);
}

void test_clock_resume(void)
{
	atomic_store(&virtual_us, 0);
}

uint64_t test_real_ms(void)
{
	return real_us(CLOCK_MONOTONIC) / 1000;
}
