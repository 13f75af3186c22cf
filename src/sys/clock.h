/* SPDX-License-Identifier: BSD-2-Clause */
/* clock: reads the system's clocks, in microseconds. These calls do not enter the kernel. */
#ifndef DHT_SYS_CLOCK_H
#define DHT_SYS_CLOCK_H

#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static inline uint64_t clock_read_us(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

/* CLOCK_BOOTTIME, which goes on while the machine sleeps, so that records expire meanwhile. */
static inline uint64_t clock_now_us(void)
{
	return clock_read_us(CLOCK_BOOTTIME);
}

/* CLOCK_MONOTONIC, which stops while the machine sleeps: for waits and the watchdog. */
static inline uint64_t clock_monotonic_us(void)
{
	return clock_read_us(CLOCK_MONOTONIC);
}

/* The time of day, for people to read. Somebody may set it. */
static inline uint64_t clock_wall_us(void)
{
	return clock_read_us(CLOCK_REALTIME);
}

/* The same as the kernel has it in the stamps of datagrams. The two differ under libfaketime and
 * the like. This call does enter the kernel. */
static inline uint64_t clock_kernel_wall_us(void)
{
	struct timespec t;

	if (syscall(SYS_clock_gettime, CLOCK_REALTIME, &t) != 0)
		return clock_wall_us();
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

#endif
