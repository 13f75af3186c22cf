/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * crowd: the simulated clients. The auditor (audit.h) and the visitor (visitor.h) are two more.
 *
 *     new ─▶ sent ─▶ (CHALLENGE ─▶ sent with the cookie) ─▶ answered ─▶ finished
 *              └──▶ no answer: retried at the same server, then at others, then given up
 *
 * Each request has its own source port for the whole run. So the port identifies the request of a
 * reply, even if the reply has no transaction id and comes very late. A request's number consists
 * of its client and its port.
 *
 * A LOOKUP asks for up to ASK_HASHES at once, and then pages through each hash that has more
 * providers. The transaction id contains the page, so that a reply shows which page it is for.
 */
#ifndef DHT_TESTS_SIM_CROWD_H
#define DHT_TESTS_SIM_CROWD_H

#include "wire/msg.h"

#include "net.h"
#include "oracle.h"
#include "sim.h"

#define ASK_HASHES 4
#define ASK_TRIES  6
#define PAGE_ALL   0xff /* a LOOKUP's first datagram, which asks for all its hashes */

/* Numbered after the plan's clients: the auditor, and the visitor (visitor.h). */
#define CROWD_AUDITOR PLAN_CLIENTS_MAX
#define CROWD_VISITOR (PLAN_CLIENTS_MAX + 1)
#define CROWD_COUNT   (PLAN_CLIENTS_MAX + 2)

enum ask_kind {
	ASK_GET,
	ASK_PUT,
	ASK_WANT,
	ASK_LOOKUP,
	ASK_ANNOUNCE,
	ASK_WITHDRAW,
	ASK_WATCH,
	ASK_PING,
	ASK_SERVERS,
	ASK_KINDS,
};

/* The events that a WATCH has received for one (hash, provider) since the faults last stopped. */
struct told_key {
	uint64_t since_us;             /* sim.heal_us + 1 when these counts began */
	uint32_t announced, withdrawn; /* changes that came before its first event */
	uint32_t times[EVENT_EXPIRED + 1];
};

struct told {
	uint32_t seq;
	struct told_key keys[ASK_HASHES][ORACLE_PROVIDERS];
};

typedef uint64_t provider_set[(ORACLE_PROVIDERS + 63) / 64];

struct ask {
	struct event event; /* the next retry, or giving up */
	uint32_t number;
	uint8_t client, kind, hash_count, tries;
	bool stays; /* never retried at another server */
	bool answered, finished;
	uint16_t hashes[ASK_HASHES];
	uint32_t provider;
	uint32_t ttl_s; /* the requested TTL, also of a WATCH */
	uint16_t page_max;
	uint64_t start_us;
	uint32_t server; /* the server that it is sent to now */
	uint32_t live;   /* that server's node.life when it was sent */
	uint8_t txid[MSG_TXID_LEN];
	bool has_cookie;
	uint8_t cookie[MSG_COOKIE_LEN];
	uint16_t plain_len; /* the datagram's length without the cookie */

	/* LOOKUP */
	uint8_t page; /* the hash that it pages through, or PAGE_ALL */
	uint8_t seen; /* bit i: the first reply for hashes[i] has arrived */
	uint32_t next[ASK_HASHES];

	/* From the replies: the providers found for each hash, and each hash's status. */
	provider_set found[ASK_HASHES];
	uint32_t haves; /* HAVEs that named a provider */
	uint8_t statuses[ASK_HASHES];
	struct told *told;     /* WATCH */
	struct demand *demand; /* LOOKUP: what the answer must have (promises.h) */

	/* Counts of this request's datagrams into and out of servers, kept by witness.c. */
	uint32_t asked_count, asked_bytes, told_bytes, told_haves;
	uint32_t asked_server, asked_life; /* the first server that received it */
	uint64_t cut_off_epoch; /* that server's view, if it was cut off then; otherwise 0 */
	bool asked_proven, asked_several;

	/* NULL, or called when it is answered or given up. */
	void (*done)(struct sim *s, struct ask *r);
};

struct crowd *crowd_new(struct sim *s);
void crowd_free(struct crowd *c);

/* The clients begin to send requests, or stop sending new ones. */
void crowd_start(struct sim *s);
void crowd_stop(struct sim *s);

/* Gives a datagram to a client. Takes ownership of p. */
void crowd_receive(struct sim *s, struct datagram *p);

/* The request with a number; NULL when there is none. */
struct ask *crowd_find(const struct sim *s, uint32_t number);

/* The number of the request that a reply to this address belongs to. */
uint32_t crowd_number(const struct sim *s, const struct addr *to);

/* Makes a request, which the caller fills in. NULL when the client has no port left. */
struct ask *crowd_new_ask(struct sim *s, uint32_t client, enum ask_kind kind);

/* Sends a request for the first time, to this server. */
void crowd_send(struct sim *s, struct ask *r, uint32_t server);

/* Ends a request without calling its done(). */
void crowd_end(struct sim *s, struct ask *r);

static inline bool provider_is_in(const provider_set set, uint32_t provider)
{
	return set[provider / 64] >> provider % 64 & 1;
}

static inline void provider_put_in(provider_set set, uint32_t provider)
{
	set[provider / 64] |= UINT64_C(1) << provider % 64;
}

/* ask.c: encodes the request's next datagram. Returns its size. */
size_t ask_write(const struct sim *s, struct ask *r, uint8_t *to, size_t size);

/* Handles a reply to the request. */
void ask_heard(struct sim *s, struct ask *r, const struct addr *from, const struct msg *m);

/* Returns the index in r->hashes that a section of a reply is about, from the reply's transaction
 * id and the section's index; ASK_HASHES if there is none. */
uint32_t ask_hash_of(const struct ask *r, const uint8_t *txid, uint32_t index);

#endif
