/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * net: the network between servers and clients.
 *
 *     net_send() ─▶ cut? lost? ─▶ twice? harmed? ─▶ delay, clog ─▶ fleet_receive() or
 *                        │                                         crowd_receive()
 *                        └─▶ some are recorded, and come again much later
 *
 * Each direction of a link between servers has its own loss (up to the plan's), cuts (counted, so
 * that they may overlap) and clogs. Between clients and servers there is loss, delay and
 * repetition. After healing there is only a delay of a fraction of a millisecond, and new cuts.
 *
 * Datagrams come from a pool. When SIM_EVENTS events wait, further datagrams are lost and counted.
 */
#ifndef DHT_TESTS_SIM_NET_H
#define DHT_TESTS_SIM_NET_H

#include "base/addr.h"

#include "sim.h"

#define NET_DATAGRAM_MAX 1280
#define NET_BASIC        4 /* most peers that know only the base messages */
/* most endpoints of links in a seeded run */
#define NET_ENDS (PLAN_SERVERS_MAX + NET_BASIC)

/* State that all duplicates of one datagram share. */
struct twin {
	struct twin *next; /* in the list of free ones */
	uint32_t copies;
	uint64_t taken_by; /* start id of the server that accepted a copy; 0: none yet */
};

struct datagram {
	struct event event;
	struct datagram *next; /* for a queue, or the free list */
	struct addr from, to;
	struct twin *twin; /* NULL: there are no copies */
	uint64_t queued_us;
	uint32_t request; /* number of the client's request that it belongs to; 0: none */
	bool harmed;      /* its bytes were corrupted on the way */
	bool strange;     /* its source address was forged */
	uint16_t len;
	uint8_t bytes[NET_DATAGRAM_MAX];
};

struct net *net_new(struct sim *s);
void net_free(struct net *n);

/* Sends a copy of a datagram's bytes; request as in struct datagram. */
void net_send(struct sim *s, const struct addr *from, const struct addr *to, const uint8_t *bytes,
	size_t len, uint32_t request);

/* Gives a datagram back to the pool. */
void net_release(struct sim *s, struct datagram *p);

/* Adds (1) or removes (-1) a cut of the link from one endpoint to the other. An endpoint is a
 * server's index, or plan.most plus a basic peer's index. */
void net_cut(struct sim *s, uint32_t from, uint32_t to, int change);

/* Clogs a link: datagrams that are sent on it before until_us are held back until then. */
void net_clog(struct sim *s, uint32_t from, uint32_t to, uint64_t until_us);

/* Sets the loss rate of all links between servers, in millionths. The plan must have FAULT_LOSS. */
void net_lose(struct sim *s, uint32_t loss);

/* Removes cuts and clogs, and forgets recorded datagrams. */
void net_heal(struct sim *s);

#endif
