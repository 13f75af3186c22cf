/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * shorten: a check at the end of a run. A record's TTL is cut to a second while one of its owners
 * is paused for longer than that. The owner must not keep the older version with the long TTL.
 *
 *     announce ─▶ an owner pauses; announce for a second ─▶ the owner resumes ─▶ is it gone there?
 *
 * The oracle cannot demand this of the clients' records: among other faults, the owner may learn of
 * the change only by repair.
 */
#ifndef DHT_TESTS_SIM_SHORTEN_H
#define DHT_TESTS_SIM_SHORTEN_H

#include "sim.h"

/* Makes the check, and then those of outage.h, which end the run. e is an event that nothing else
 * uses any more. */
void shorten_check(struct sim *s, struct event *e);

#endif
