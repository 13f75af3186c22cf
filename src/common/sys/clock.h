/* SPDX-License-Identifier: BSD-2-Clause */
/* clock: reads the system's clocks, and computes deadlines. Reading makes no system call. */
#ifndef DHT_SYS_CLOCK_H
#define DHT_SYS_CLOCK_H

#include <limits.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define CLOCK_NEVER UINT64_MAX

static inline uint64_t clock_us_of(struct timespec t)
{
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static inline uint64_t clock_read_us(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return clock_us_of(t);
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

/* The wall clock, for times that people read. It jumps when somebody sets it. */
static inline uint64_t clock_wall_us(void)
{
	return clock_read_us(CLOCK_REALTIME);
}

/* Like clock_wall_us(), but asks the kernel by a system call, so that the result is comparable with
 * the timestamps of datagrams. The C library's time differs from it under libfaketime and the
 * like. */
static inline uint64_t clock_kernel_wall_us(void)
{
	struct timespec t;

	if (syscall(SYS_clock_gettime, CLOCK_REALTIME, &t) != 0)
		return clock_wall_us();
	return clock_us_of(t);
}

/* CLOCK_BOOTTIME in milliseconds, for renewing records, which also expire while this machine
 * sleeps. */
static inline uint64_t clock_boot_ms(void)
{
	return clock_now_us() / 1000;
}

/* CLOCK_MONOTONIC in milliseconds, for timeouts and deadlines. */
static inline uint64_t clock_ms(void)
{
	return clock_monotonic_us() / 1000;
}

/* CLOCK_MONOTONIC in nanoseconds, for measuring latency. */
static inline uint64_t clock_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* Returns the timeout for poll() until end_ms, which is a time of clock_ms(): 0 if it has passed,
 * and -1 for CLOCK_NEVER. */
static inline int clock_left_ms(uint64_t end_ms)
{
	uint64_t now = clock_ms();

	if (end_ms == CLOCK_NEVER)
		return -1;
	if (end_ms <= now)
		return 0;
	return end_ms - now > INT_MAX ? INT_MAX : (int)(end_ms - now);
}

/* Returns the time wait_ms from now, as pthread_cond_timedwait() and the like take it. */
static inline struct timespec clock_deadline(clockid_t clock, uint64_t wait_ms)
{
	uint64_t us = clock_read_us(clock) + wait_ms * 1000;

	return (struct timespec){
		.tv_sec = (time_t)(us / 1000000), .tv_nsec = (long)(us % 1000000) * 1000};
}

#endif
