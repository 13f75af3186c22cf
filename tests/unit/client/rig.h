/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * rig: a requester, with the test as its network.
 *
 * The rig collects and decodes what the requester sends. The test writes what it receives. The
 * clock stands still until rig_wait(). Server i is 192.0.2.(1 + i):8470.
 */
#ifndef DHT_TESTS_UNIT_CLIENT_RIG_H
#define DHT_TESTS_UNIT_CLIENT_RIG_H

#include "client/providers.h"
#include "client/requester.h"
#include "wire/msg.h"

#include "unit/unit.h"

#define RIG_SENT_MAX   512
#define RIG_DATAGRAM   1232
#define RIG_START_US   UINT64_C(1000000000)
#define RIG_WALL_S     UINT64_C(1700000000)
#define RIG_TIMEOUT_MS 100

struct rig_sent {
	struct requester_datagram out;
	struct msg m; /* views bytes */
	uint8_t bytes[RIG_DATAGRAM];
};

struct rig {
	struct requester_config config;
	struct requester_server servers[8];
	struct requester *r;
	struct requester_time now;
	struct rig_sent *sent; /* by the last rig_send() or rig_wait() */
	size_t count;
};

/* rig_init() fills in a configuration. The test may change it before rig_start() uses it. */
void rig_init(struct rig *rig, size_t servers);
void rig_start(struct rig *rig);
void rig_stop(struct rig *rig);

/* Collects what the requester wants to send now; returns the number of datagrams. */
size_t rig_send(struct rig *rig);

/* Lets time pass, and collects what the requester sends at each of its deadlines. Returns the
 * number of all datagrams; the last RIG_SENT_MAX of them are kept. */
size_t rig_wait(struct rig *rig, uint32_t ms);

/* Waits until the requester sends something, for a minute at most; returns the number of
 * datagrams. */
size_t rig_wait_sent(struct rig *rig);

/* Copies sent datagram i, so that later ones do not overwrite it. */
void rig_keep(const struct rig *rig, size_t i, struct rig_sent *copy);

/* Sends m as the server's answer to a datagram, with the same TXID. */
void rig_answer(struct rig *rig, const struct rig_sent *to, const struct msg *m);

/* Sends m from any address to any slot, with the TXID that it has. */
void rig_input(
	struct rig *rig, struct requester_path path, const struct addr *from, const struct msg *m);

/* Answer a datagram: PROVIDERS with a section for each of its hashes, which has the port `port` at
 * 10.0.0.1, and next; DONE with this status for each hash; ERROR; CHALLENGE; HAVE with n addresses
 * from 10.0.0.1 on. */
void rig_providers(struct rig *rig, const struct rig_sent *to, uint16_t port, uint32_t next);
void rig_done(struct rig *rig, const struct rig_sent *to, uint8_t status);
void rig_error(struct rig *rig, const struct rig_sent *to, uint16_t code);
void rig_challenge(struct rig *rig, const struct rig_sent *to, uint8_t fill);
void rig_have(struct rig *rig, const struct rig_sent *to, size_t n);
void rig_event(
	struct rig *rig, const struct rig_sent *to, uint32_t seq, uint8_t kind, uint16_t port);
void rig_server_list(
	struct rig *rig, const struct rig_sent *to, const struct addr *servers, size_t n);
void rig_unreachable(struct rig *rig, const struct rig_sent *to);

/* The number of hashes in a sent request. */
size_t rig_hashes(const struct rig_sent *sent);

/* A hash made from text. */
struct dht_hash rig_hash(const char *text);

/* Starts a request for rig_hash(text), with text as its user pointer. */
struct request *rig_request(struct rig *rig, enum request_kind kind, const char *text);

/* Starts n requests for hashes of 32 bytes; their user pointer is NULL. */
void rig_requests(struct rig *rig, enum request_kind kind, size_t n);

/* Checks that the next outcome is the end of the request for text, with this error. Frees the
 * answer's providers and returns how many they were. */
size_t rig_end(struct rig *rig, const char *text, int error);

/* Checks that there are exactly n outcomes, all of them ends with this error. */
void rig_ends(struct rig *rig, size_t n, int error);

/* Checks that the next outcome is this event, for this port of 10.0.0.1. */
void rig_told(struct rig *rig, enum dht_event_kind kind, uint16_t port);

/* Checks that there is no outcome to take. */
void rig_quiet(struct rig *rig);

/* Providers come in any order; this sorts them. */
static inline void rig_sort(struct dht_answer *a)
{
	providers_sort(a->providers, a->provider_count);
}

#endif
