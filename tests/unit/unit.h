/* SPDX-License-Identifier: BSD-2-Clause */
/* unit: includes cmocka, and registers a file of tests with its folder's test program (main.c). */
#ifndef DHT_TESTS_UNIT_H
#define DHT_TESTS_UNIT_H

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdcountof.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "test_clock.h"

/* The timeout against hangs. No other limit on real time may fail a test, except in TIMED(). */
#define HANG_MS 120000
#define HANG_S  (HANG_MS / 1000)

/* Waits until another thread or process makes the condition true. Fails after HANG_MS. */
#define WAIT_UNTIL(condition)                                                                      \
	for (uint64_t wait_end_ms = test_real_ms() + HANG_MS; !(condition); poll(NULL, 0, 1))      \
	assert_true(test_real_ms() < wait_end_ms)

/* Asserts an upper bound on real time, but only if DHT_TIMING is set: that needs an idle
 * machine. */
#define TIMED(what, took_ms, limit_ms)                                                             \
	do {                                                                                       \
		double timed_s = (double)(took_ms) / 1000, limit_s = (double)(limit_ms) / 1000;    \
                                                                                                   \
		if (getenv("DHT_TIMING")) {                                                        \
			print_message("TIME: %s: %.3f s, limit %g s\n", what, timed_s, limit_s);   \
			assert_true(timed_s <= limit_s);                                           \
		}                                                                                  \
	} while (0)

/* How many rounds or items a test takes: the long form if DHT_STRESS is set. */
static inline int test_size(int short_form, int long_form)
{
	return getenv("DHT_STRESS") ? long_form : short_form;
}

struct unit_file {
	const char *path;
	int (*run)(void);
	FILE *failure; /* its output, if it has failed */
	struct unit_file *next;
};

void unit_add(struct unit_file *file);

/* Use this in place of `int main(void)` in a file of tests. */
#define UNIT_MAIN()                                                                                \
	static int unit_run(void);                                                                 \
	[[gnu::constructor]] static void unit_register(void)                                       \
	{                                                                                          \
		static struct unit_file unit_self = {.path = __FILE__, .run = unit_run};           \
                                                                                                   \
		unit_add(&unit_self);                                                              \
	}                                                                                          \
	static int unit_run(void)

/* Skips the rest of a test. tests/report.sh shows the reason. */
#define SKIP(why)                                                                                  \
	do {                                                                                       \
		print_message("SKIP: %s\n", why);                                                  \
		skip();                                                                            \
	} while (0)

/* qemu-user lacks some kernel features. */
#define SKIP_IF_EMULATED(why)                                                                      \
	do {                                                                                       \
		if (getenv("DHT_EMULATED"))                                                        \
			SKIP(why);                                                                 \
	} while (0)

/* Whether this machine has the address ::1. Many containers do not. */
bool test_has_ipv6(void);

#define SKIP_WITHOUT_IPV6()                                                                        \
	do {                                                                                       \
		if (!test_has_ipv6())                                                              \
			SKIP("this machine has no address ::1");                                   \
	} while (0)

#endif
