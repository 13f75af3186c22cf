/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * requester: what a client does, without its sockets and its clock.
 *
 *     requester_start() ─▶ queues ─▶ batches ─▶ requester_output() ─▶ datagrams
 *                                       ▲
 *      requester_take() ◀─ ends, events ┴◀─ requester_input(), _unreachable(), _tick()
 *
 * A *request* is one hash to be looked up, announced, withdrawn, wanted or watched, or one question
 * to a server. Requests wait in a queue for their kind until the window has room. Then as many of
 * the same kind as fit one datagram become a *batch*: one transaction with one TXID. The requester
 * sends a batch, repeats it with pauses that grow by half, hands it to the next server when one is
 * silent, and at last gives it up. So starting ten thousand requests one by one costs no more
 * datagrams than starting them together.
 *
 * What the requester does with servers' answers:
 *
 *  - CHALLENGE gives a cookie. It is kept for that server and goes into every later request.
 *  - RATE_LIMITED halves the window and pauses.
 *  - After SHUTTING_DOWN or 'port unreachable' the next server is asked at once. The request ends
 *    once every server has said so twice.
 *  - After NEXT in PROVIDERS the further pages go to the head of the queue (pages.c).
 *  - After 'not in time' in DONE the same datagram goes out again after a pause.
 *
 * All requests avoid a server for a while that was silent or refused (servers.c). The window is
 * also halved when an answer does not come in time, and grows again answer by answer, so that a
 * full socket buffer does not lose the same datagrams again. Long before that, a lookup that is
 * late goes to another server too (hedge.c). If no server answers for some seconds, the requester
 * takes a new source port (port.c).
 *
 * An answer counts when it carries the TXID of a batch, comes from the address (whatever the port)
 * of a server that this batch was sent to, and is of a type that answers it. Base messages have no
 * TXID, and HAVE names no hash: they go out on *slots* (plain.c), which the caller maps to sockets.
 *
 * The requester is deterministic: the time comes in with each call, and TXIDs, which nobody may
 * guess, are derived from a secret. It makes no system call. Its memory is proportional to the
 * requests that were started and to what they found (PROVIDERS_MAX for each).
 */
#ifndef DHT_CLIENT_REQUESTER_H
#define DHT_CLIENT_REQUESTER_H

#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/bytes.h"
#include "client/dht.h"

#define REQUESTER_SERVERS_MAX  64
#define REQUESTER_SLOTS        65 /* sockets: the shared one (0), and 64 for base messages */
#define REQUESTER_WINDOW_MAX   1024
#define REQUESTER_DATAGRAM_MIN 512
#define REQUESTER_SECRET_LEN   16
#define REQUESTER_KEY_LEN      32
#define REQUESTER_KEY_NAME_MAX 64
#define REQUESTER_PASSWORD_MAX 1024

struct requester;

struct requester_time {
	uint64_t mono_us; /* never goes back */
	uint64_t wall_s;  /* UNIX time, for AUTH */
};

struct requester_server {
	struct addr addr;
	struct ip local; /* our source address towards it, sent in a base PUT; may be :: */
};

/* Like struct dht_options, but without defaults: every value is set, and within the limits
 * above. */
struct requester_config {
	const struct requester_server *servers; /* copied; 1 to REQUESTER_SERVERS_MAX */
	size_t server_count;
	uint32_t timeout_ms;
	uint32_t hedge_ms; /* the least delay before a lookup is hedged; 0: none is */
	uint32_t tries;
	uint32_t window;
	bool base_only;
	size_t max_datagram;
	const char *key_name; /* NULL: no AUTH. Copied. */
	const uint8_t *key;   /* REQUESTER_KEY_LEN bytes. Copied. */
};

/* Creates a requester. secret is random bytes that nobody else knows. Returns NULL when out of
 * memory. */
struct requester *requester_new(
	const struct requester_config *config, const uint8_t secret[static REQUESTER_SECRET_LEN]);
void requester_free(struct requester *r); /* NULL is fine; requests vanish without an outcome */

enum request_kind : uint8_t {
	REQUEST_GET,
	REQUEST_PUT,
	REQUEST_DROP,
	REQUEST_PING,
	REQUEST_SERVERS,
	REQUEST_WATCH,
	REQUEST_UNWATCH, /* internal: ends a watch at its server */
	REQUEST_WANT,    /* always sent in the base protocol */
	REQUEST_EXIT,    /* ends as soon as it is sent */
	REQUEST_LEARN,   /* internal: discovers other servers */
	REQUEST_KINDS,
};

/* Turns discovery on or off: servers that answer are asked for other servers, which are used after
 * the configured ones. Off at first. Has no effect if config.base_only is set, because the base
 * protocol cannot list servers. */
void requester_set_learning(struct requester *r, bool on);

/* The list of servers: first the configured ones, then the discovered ones. requester_input() may
 * change the discovered ones; requester_changes() counts these changes. */
size_t requester_server_count(const struct requester *r);
const struct addr *requester_server(const struct requester *r, size_t i);
uint32_t requester_changes(const struct requester *r);

/* Adds servers to the discovered ones, unless they are known already or the list is full. Returns a
 * bitmap of their positions in the list. */
uint64_t requester_add_servers(
	struct requester *r, const struct requester_server *servers, size_t count);

/* Says which servers were last known to exist, as such a bitmap. When a server fails or is late,
 * these are asked before the others. */
void requester_set_current(struct requester *r, uint64_t servers);

/* Sets our source address for server i. */
void requester_set_local(struct requester *r, size_t i, const struct ip *local);

/* When any server last replied; 0: never. */
uint64_t requester_heard_us(const struct requester *r);

/* Writes len unpredictable bytes, derived from the secret and a counter. */
void requester_derive(struct requester *r, uint8_t *to, size_t len);

struct request_spec {
	enum request_kind kind;
	const struct dht_hash *hash;       /* GET, PUT, DROP, WATCH, WANT; copied */
	const struct dht_put_options *put; /* PUT, DROP; copied; NULL: zeros */
	struct span password;              /* EXIT; copied */
	int server;                        /* index of the only server to ask; -1: any */
	uint32_t tries;                    /* 0: as configured */
	/* GET: if not 0, and the hash has more providers than this or than fit one page, end with
	 * DHT_ERR_PARTIAL and only their number. */
	uint16_t most;
	/* GET: if not 0, return at most so many providers, chosen at random. WATCH: of those that
	 * the hash already has, report only a sample of at least this size. */
	uint16_t sample;
	void *user; /* comes back in the outcomes */
};

struct request;

/* Queues a request. Returns NULL when out of memory, or if the requester is limited to the base
 * protocol (config.base_only) and that protocol lacks this kind of request. */
struct request *requester_start(struct requester *r, const struct request_spec *spec);

/* Ends a request without an outcome. If it is a watch, its server is told. Not for a request that
 * has already ended. */
void requester_cancel(struct requester *r, struct request *q);

enum outcome_kind {
	OUTCOME_END,   /* the request is over and gone */
	OUTCOME_EVENT, /* an event of a watch, which continues */
};

struct outcome {
	enum outcome_kind kind;
	void *user;
	const struct dht_hash *hash; /* valid until the next _take() or _cancel() */
	int error;                   /* enum dht_error */
	uint8_t status;              /* PUT, DROP: enum dht_status */
	uint32_t ttl_s;              /* PUT: the TTL that was granted */
	struct dht_answer answer;    /* GET, WANT, SERVERS. The caller frees answer.providers */
	/* PING: valid as long as `hash`; NULL in the base protocol */
	const struct dht_server_info *info;
	enum dht_event_kind event; /* for OUTCOME_EVENT: what happened to `provider` */
	struct dht_provider provider;
};

/* Fetches the next result or event; returns false if there is none. Changes of a watch that undo
 * each other before they are fetched are not reported. */
bool requester_take(struct requester *r, struct outcome *out);

/* Whether requester_take() might return something. */
bool requester_has_news(const struct requester *r);

/* Ends with this error all PUTs and DROPs that have not been sent yet. */
void requester_fail_writes(struct requester *r, int error);

/* The hash of a request; a view that is valid as long as the request is. */
const struct dht_hash *request_hash_of(const struct request *q);

/* Identifies the socket for a datagram and its replies. Slot 0 carries all extended messages. Every
 * other slot is a socket of its own. When a slot's generation changes, the caller must open a new
 * socket on another port, so that no reply to an earlier request can arrive there. Slot 0 may
 * still use the generation before its newest, so the caller keeps that socket open. */
struct requester_path {
	uint16_t slot;
	uint32_t generation;
};

struct requester_datagram {
	size_t len;
	size_t server; /* the destination: an index for requester_server() */
	struct requester_path path;
};

/* Writes the next datagram that is to be sent now to bytes, which has room for max_datagram; false
 * when there is none now. The caller sends it; if that fails, the datagram counts as lost. */
bool requester_output(struct requester *r, const struct requester_time *now, uint8_t *bytes,
	struct requester_datagram *out);

/* Whether requester_output() has a datagram to send. */
bool requester_has_output(const struct requester *r);

/* A datagram came in on path. The bytes are not kept. */
void requester_input(struct requester *r, const struct requester_time *now,
	struct requester_path path, const struct addr *from, const uint8_t *bytes, size_t len);

/* A datagram that was sent on path did not reach the server: sending failed, or ICMP said that
 * nobody listens or that no route leads there. */
void requester_unreachable(struct requester *r, const struct requester_time *now,
	struct requester_path path, size_t server);

/* Does what is due. Call it at requester_deadline(); calling it at any other time is fine too. */
void requester_tick(struct requester *r, const struct requester_time *now);

/* When to call requester_tick() next, in mono_us; may be early. UINT64_MAX: never. */
uint64_t requester_deadline(const struct requester *r);

/* Server, round-trip time and tries of the last batch. server is SIZE_MAX if there was none. */
struct requester_trip {
	size_t server;
	uint32_t round_trip_us; /* 0: no answer */
	uint32_t tries;
};
struct requester_trip requester_last_trip(const struct requester *r);

/* Our address as the server reported it for the last PUT or DROP that named none; :: if unknown. */
struct ip requester_own_ip(const struct requester *r);

enum dht_refusal requester_last_refusal(const struct requester *r);

#endif
