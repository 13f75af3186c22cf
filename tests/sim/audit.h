/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * audit: checks the invariants that hold at any time, and those that must hold some time after all
 * faults have stopped (healing).
 *
 *     heal ── some time ──▶ members agree ── repair ──▶ each server is asked for each hash ──▶
 *     WANT and WATCH at each server, ANNOUNCE and WITHDRAW at some ──▶ chaos_audited()
 *
 * The servers must agree on the members after AUDIT_INTERVALS keep-alive intervals, as the design
 * promises, plus drop_after for servers that stay away, plus AUDIT_GOSSIP_US for gossip. What each
 * server reports about itself gets another AUDIT_GOSSIP_US to spread.
 *
 * Repair then gets two repair intervals. It gets them again when a server that was held down for
 * dying repeatedly becomes an owner again (within AUDIT_HELD_US).
 *
 * The auditor is a client: it sends its requests through the simulated sockets.
 *
 * Each second the audit checks that no server sends too many datagrams unasked. Now and then it
 * runs each module's own consistency check, and checks the limits (selfcheck.h).
 */
#ifndef DHT_TESTS_SIM_AUDIT_H
#define DHT_TESTS_SIM_AUDIT_H

#include "sim.h"

#define AUDIT_INTERVALS 10
#define AUDIT_GOSSIP_US (15 * SIM_SECOND)
#define AUDIT_HELD_US   (1200 * SIM_SECOND)

struct audit *audit_new(struct sim *s);
void audit_free(struct audit *a);

/* Starts the checks of what must hold at any time. */
void audit_watch(struct sim *s);

/* Starts the checks of what must hold after the faults. Call it when they have just stopped. */
void audit_healed(struct sim *s);

/* Checks how much the servers send while there are no clients, and ends the run (shorten.h). */
void audit_quiet(struct sim *s);

#endif
