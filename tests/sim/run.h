/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * run: executes one run in this process or in a child, executes many runs, and shrinks a failing
 * run.
 *
 * A run in a child process still has an outcome if the core aborts or a sanitizer ends it.
 */
#ifndef DHT_TESTS_SIM_RUN_H
#define DHT_TESTS_SIM_RUN_H

#include "sim.h"

struct outcome {
	struct plan_options options;
	uint64_t trace, sim_us, spent_us;
	uint64_t tally[TALLY_COUNT];
	struct sim_failure failure;
};

/* Runs in this process. trace: print each event's line to standard output. */
void run_here(const struct plan_options *options, bool trace, struct outcome *out);

/* Runs in a process of its own. */
void run_apart(const struct plan_options *options, struct outcome *out);

/* Runs the seeds first to last, each in a process of its own and at most `jobs` at a time, and
 * calls done when one ends. Once that returns false, no more are begun. */
void run_many(const struct plan_options *options, uint64_t first, uint64_t last, unsigned jobs,
	bool (*done)(void *to, const struct outcome *out), void *to);

/* Shrinks a run as long as it still fails: fewer classes of faults, fewer servers, an earlier
 * end. */
void run_shrink(struct outcome *failing);

#endif
