/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * swarms: who shares what, for a load of BitTorrent clients (tracker.c), and whether a UDP tracker
 * (BEP 15) answers them right.
 *
 * There are SWARMS_CLIENTS clients, each with an address and a port of its own. Each is in many
 * swarms. A swarm has 1 to 200 peers, more often few than many; every second one is a seeder. A
 * membership is one client in one swarm. It is the same in each run.
 */
#ifndef DHT_BENCH_SWARMS_H
#define DHT_BENCH_SWARMS_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#define SWARMS_CLIENTS  4096
#define SWARMS_WANTED   50 /* peers that a client asks for */
#define SWARMS_ANNOUNCE 98

struct swarms;

/* size: the peers of each swarm, up to 200; 0: they differ. NULL when there is no memory. */
struct swarms *swarms_new(unsigned count, unsigned size);
void swarms_free(struct swarms *s);

/* How many memberships there are. */
uint32_t swarms_total(const struct swarms *s);

/* The client of a membership, below SWARMS_CLIENTS. */
unsigned swarms_client(const struct swarms *s, uint32_t membership);

/* A client's address, in 127.64.0.0/16. */
struct in_addr swarms_address(unsigned client);

/* Writes the info-hash of a swarm as text. */
void swarms_hash(const struct swarms *s, unsigned swarm, char to[static 41]);

/* Writes the announce of a membership. started: it is the client's first one. */
void swarms_announce(const struct swarms *s, uint32_t membership, uint64_t connection,
	uint32_t txid, bool started, uint8_t to[static SWARMS_ANNOUNCE]);

/* What is wrong with the answer to an announce, once all memberships have been announced; or NULL.
 * It must have the right numbers of seeders and leechers, and enough peers. exact: also looks at
 * each peer, which must be in the swarm, and there once. */
const char *swarms_wrong(
	const struct swarms *s, uint32_t membership, const uint8_t *answer, size_t len, bool exact);

#endif
