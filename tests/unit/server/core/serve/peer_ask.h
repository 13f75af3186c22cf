/* SPDX-License-Identifier: BSD-2-Clause */
/* peer_ask: asks a lane a question of another server, and collects the answer. */
#ifndef DHT_TESTS_UNIT_CORE_PEER_ASK_H
#define DHT_TESTS_UNIT_CORE_PEER_ASK_H

#include "net_rig.h"

#define PEER_ANSWERS 512

/* Asks a node as the next node would; returns the number of messages in the answer. */
size_t peer_ask(struct net *net, unsigned node, const struct peer_msg *m);

/* Answer i of the last peer_ask(). */
const struct peer_msg *peer_answer(size_t i);

/* The number of datagrams that they came in. */
size_t peer_datagrams(void);

#endif
