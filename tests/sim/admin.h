/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * admin: simulates the administrator of the cluster, who does routine operations such as restarts,
 * drains and disk replacements.
 *
 *     a job ─▶ steps: stop 2, wait, stop 0, wait, start 2, … ─▶ the next job ─▶ … ─▶ the round ends
 *
 * The plan (plan.h) says which kinds of jobs there are, and how long the administrator may wait
 * between two steps: not at all, seconds, minutes or hours. He stops a server the way dhtd is
 * stopped, and either waits for it or goes on at once. At the end of a round all servers that he
 * has stopped run again. During a long wait the clients pause too, because they would run out of
 * ports.
 */
#ifndef DHT_TESTS_SIM_ADMIN_H
#define DHT_TESTS_SIM_ADMIN_H

#include "sim.h"

struct admin;

struct admin *admin_new(struct sim *s);
void admin_free(struct admin *a);

/* Whether the administrator starts the first servers. */
bool admin_sets_up(const struct sim *s);

/* Begins a round of jobs, and calls chaos_round_over() after the last one. */
void admin_begin(struct sim *s);

#endif
