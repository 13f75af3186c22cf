/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * spy: a debugging aid that shows which servers have one record. It prints a line for each second
 * in which that changes, and for each request that changes the record.
 *
 *     0:C [1 0 3|2] 2a40003@302.7   server 0 has all of the partition (C; P: perhaps a part;
 *                                   -: nothing; u: it is not settled), takes 1, 0 and 3 for the
 *                                   owners and 2 for the next, and has this version until 302.7 s
 *                                   (W: withdrawn)
 */
#ifndef DHT_TESTS_SIM_SPY_H
#define DHT_TESTS_SIM_SPY_H

#include "sim.h"

struct ask;
struct node;

/* Prints the key's state if it has changed. Influences neither the run nor its trace. */
void spy(struct sim *s);

/* A request that changes the key has come to a server (status < 0), or was answered. */
void spy_change(struct sim *s, const struct node *n, const struct ask *r, uint32_t i, int status);

#endif
