/* SPDX-License-Identifier: BSD-2-Clause */
/* garbage: sends random datagrams to any port, from unknown addresses or with a server's address.
 * None of them parses as a change, so they must have no effect. */
#ifndef DHT_TESTS_SIM_GARBAGE_H
#define DHT_TESTS_SIM_GARBAGE_H

#include "sim.h"

/* Sends some datagrams to random servers. */
void garbage_send(struct sim *s, struct rng *rng);

#endif
