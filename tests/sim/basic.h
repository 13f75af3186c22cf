/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * basic: simulates a peer that knows only the base messages of the protocol, in clusters without a
 * key.
 *
 * It sends NEW to a server until it gets YES, and to each server that a NEW_SERV names. It answers
 * NEW and KEEP_ALIVE, and believes DECO. It never stops, so a server that loses contact with it
 * must find it again.
 */
#ifndef DHT_TESTS_SIM_BASIC_H
#define DHT_TESTS_SIM_BASIC_H

#include "net.h"
#include "sim.h"

struct basic;

struct basic *basic_new(struct sim *s);
void basic_free(struct basic *b);
void basic_start(struct sim *s);

/* Takes ownership of p. */
void basic_receive(struct sim *s, struct datagram *p);

#endif
