/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seal_rig: servers that send each other envelopes, under the test's control.
 *
 * A side is one server: its address, its clock and its seal. Sending gives the test a copy of the
 * datagram, which it can deliver as often and as late as it likes.
 */
#ifndef DHT_TESTS_UNIT_CORE_SEAL_RIG_H
#define DHT_TESTS_UNIT_CORE_SEAL_RIG_H

#include "core/seal/seal.h"

#include "unit/unit.h"

#define SIDE_DATAGRAM 1232
#define SECOND_US     UINT64_C(1000000)

struct side {
	struct seal *seal;
	struct seal_stream stream;
	struct now now;
	struct addr id; /* it also sends from this address */
	struct seal_keys keys;
	uint8_t number, restarts;
};

/* A datagram under way. */
struct posted {
	struct addr from;
	size_t len;
	uint8_t bytes[SIDE_DATAGRAM];
};

/* Makes one key for each letter: "ab" gives two keys, "" none. */
struct seal_keys side_keys(const char *letters);

/* Server 10.0.0.NUMBER:8471, with a time of its own. */
void side_init(struct side *x, uint8_t number, const char *keys);
void side_fini(struct side *x);

/* Gives x a new start and an empty seal. Its counters begin at 1. */
void side_restart(struct side *x);

/* Sends an envelope with one message of len bytes, header included. */
struct posted side_send_len(struct side *x, size_t len);
struct posted side_send(struct side *x);

/* Opens a copy of p. */
enum seal_reason side_open(struct side *x, const struct posted *p, struct packet *pkt);

/* Whether x accepts a copy of p: it can open it and knows the sender's start. */
bool side_takes(struct side *x, const struct posted *p);

/* `to` challenges x. Returns x's answer, for its present start and socket. */
struct peer_proof side_challenge(struct side *to, struct side *x);

/* x proves itself to y; returns whether y accepts that. */
bool side_prove(struct side *x, struct side *y);

/* x and y prove themselves to each other. */
void side_meet(struct side *x, struct side *y);

/* Lets time pass for both. */
void sides_wait(struct side *x, struct side *y, uint64_t us);

#endif
