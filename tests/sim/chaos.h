/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * chaos: schedules the faults, and the phases of a run.
 *
 *     start ─▶ faults ─▶ heal ─▶ audit ─▶ faults ─▶ … ─▶ audit ─▶ clients stop ─▶ is it quiet?
 *
 * Each class of faults has its own exponentially distributed intervals, with a mean from the plan.
 * A cut is a network partition: between one server and the others, two groups, a pair, or all
 * servers, in one direction or both. Cuts may overlap.
 */
#ifndef DHT_TESTS_SIM_CHAOS_H
#define DHT_TESTS_SIM_CHAOS_H

#include "sim.h"

struct chaos *chaos_new(struct sim *s);
void chaos_free(struct chaos *c);

/* Starts the servers and everything else. */
void chaos_start(struct sim *s);

/* The administrator has finished his jobs of this round. */
void chaos_round_over(struct sim *s);

/* The audit is over and has found nothing wrong. */
void chaos_audited(struct sim *s);

#endif
