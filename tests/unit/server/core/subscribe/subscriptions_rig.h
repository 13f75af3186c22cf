/* SPDX-License-Identifier: BSD-2-Clause */
/* subscriptions_rig: clients watch hashes that other servers own, in a cluster of four with two
 * owners, 0 and 1. */
#ifndef DHT_TESTS_UNIT_CORE_SUBSCRIPTIONS_RIG_H
#define DHT_TESTS_UNIT_CORE_SUBSCRIPTIONS_RIG_H

#include "core/subscribe/subscriptions.h"
#include "../serve/net_rig.h"

#define ASKED  2 /* a node that owns nothing */
#define OWNERS 2

#define HASH_1 "04 deadbeef"
#define WANT   "02 0004 deadbeef"
#define WANT_2 "02 0002 aabb"
#define PUT    "01 0014" IP_7 "deadbeef"
#define HAVE_7 "03 0010" IP_7
#define PUT_9  "01 0014 00000000000000000000ffff0a000009 deadbeef"
#define WATCH  "16 0012" TXID "0000003c 01" HASH_1
#define STOP   "16 0012 a011223344556677 00000000 01" HASH_1

#define STORED_V ((uint64_t)1 << 20)
#define LIFE_MS  60000
#define TRIP_MS  1 /* a little more than a datagram's way between two nodes */

/* For cmocka. The teardown checks the subscriptions of every lane. */
int subscriptions_setup(void **state);
int subscriptions_teardown(void **state);

/* How many SUBSCRIBEs ASKED has sent. */
uint64_t subscribes(const struct net *net);
/* The number of watchers at a node: clients and servers. */
uint64_t watchers(const struct net *net, unsigned node);

/* Cuts the link between two nodes in both directions, or mends it. */
void cut(struct net *net, unsigned from, unsigned to, bool is);

/* Checks that there is one new answer: the DONE of a WATCH, with this status. */
void expect_done(struct net *net, uint8_t status);

/* hear() gives ASKED a message from a node that it knows; hear_subscribed() gives it a SUBSCRIBED
 * for this id. */
void hear(struct net *net, unsigned node, const struct peer_msg *m);
uint64_t asked_id(const struct net *net);
void hear_subscribed(struct net *net, unsigned node, uint64_t id, uint8_t status);

#endif
