/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * requester_impl: what the files of the requester share; no other part of the library includes it.
 *
 *     servers.c    which server is asked
 *     request.c    one request from its start to its end
 *     batch.c      one transaction: what is in it, when it is tried again, when it fails
 *     hedge.c      a lookup that is late goes to another server too
 *     compose.c    writes a batch as a datagram
 *     answer.c     finds the batch that a datagram answers
 *     pages.c      reads the pages of a hash with many providers, or a sample
 *     watching.c   what a watch knows of its hash
 *     port.c       a new source port after a silence of all servers
 *     plain.c      base messages, on slots
 *     requester.c  the order in which datagrams go out, and deadlines
 *
 * Where a request is:
 *
 *     QUEUE ─▶ BATCH ─▶ END ─▶ taken          its batch was answered or given up
 *                └─▶ HELD ─▶ END              a lookup whose further pages are under way
 *     HELD ─▶ QUEUE                           a want whose own lookup is under way
 *
 * and a batch:
 *
 *     DUE ─▶ FLYING ─▶ (answered, failed)     sent, waits for an answer until its deadline
 *      ▲        │
 *      ├────────┤                             no answer: again, perhaps to the next server
 *      └ PAUSED ┤                             not sent again before its deadline
 *      └ RESTING┘                             a watch that was granted, until it is renewed
 *
 * A cancelled request stays in its batch, so that the others keep their index, and is freed with
 * the batch. A batch never holds requests of two kinds.
 */
#ifndef DHT_CLIENT_REQUESTER_IMPL_H
#define DHT_CLIENT_REQUESTER_IMPL_H

#include "base/hmap.h"
#include "base/link.h"
#include "base/rng.h"
#include "client/providers.h"
#include "client/requester.h"
#include "wire/list.h"

#define US_PER_MS UINT64_C(1000)
#define US_PER_S  UINT64_C(1000000)
#define NEVER_US  UINT64_MAX

#define WATCH_DURATION_S 60
#define WATCH_PAUSE_US   (5 * US_PER_S) /* before a watch that has failed is tried again */

#define TXID_CHAINS 1024
#define SEENS_MAX   256 /* queued acks of events; beyond that the server resends */
#define WINDOW_UNIT 256 /* the window is counted in fractions of a batch */

enum request_place : uint8_t {
	PLACE_QUEUE,
	PLACE_BATCH,
	PLACE_HELD,
	PLACE_END,
};

/* A provider as a watch knows it. */
struct known {
	struct dht_provider provider;
	uint32_t seq;        /* the last event's number */
	uint32_t server;     /* the server that sent that event; each numbers its own */
	uint64_t changed_us; /* when the last event came; 0: known from a lookup only */
	bool present;        /* the server lists it as a provider */
	bool told;           /* `present`, as last reported to the user */
	uint8_t gone;        /* why it is not present: enum dht_event_kind */
};

/* Sorted by address and port. */
struct watching {
	struct known *items;
	size_t count, capacity;
	size_t scan;        /* all changes before this index were reported */
	uint64_t looked_us; /* when the lookup under way was started */
};

struct request {
	struct link link; /* in the queue of its kind */
	struct link news; /* in requester.news, while an outcome can be taken */
	struct link all;  /* in requester.all */
	struct batch *batch;
	struct request *parent; /* the want or watch of this lookup, or the lookup of this page */
	struct request *child;
	void *user;
	int error;
	int server; /* the only server to ask, or -1 for any */
	uint32_t tries;
	enum request_kind kind;
	enum request_place place;
	bool cancelled;
	uint16_t most;    /* GET: as in struct request_spec */
	uint16_t sample;  /* GET, WATCH: likewise */
	bool established; /* WANT: its first lookup has found that nobody has the hash */
	uint8_t status;   /* PUT, DROP: the best status from any server */
	struct dht_hash hash;
	union {
		struct { /* GET; SERVERS and WANT use only `found` */
			struct providers found;
			uint32_t total, pages;
			uint32_t cursor, last; /* the range that this request's page begins */
			struct link ranges;    /* a ring of a lookup and its pages under way */
			uint32_t range_count;
			uint32_t window_start, window; /* of a sample; window 0: all are read */
		};
		struct { /* PUT, DROP */
			struct ip ip;
			uint16_t port;
			uint32_t ttl_s; /* the lifetime that was asked for */
			uint32_t granted_s;
		};
		struct watching watching;
		struct dht_server_info *info; /* PING */
		struct {                      /* EXIT */
			uint8_t *password;
			size_t password_len;
		};
	};
};

enum batch_state : uint8_t {
	BATCH_DUE,
	BATCH_FLYING,
	BATCH_PAUSED,
	BATCH_RESTING,
};

struct batch {
	struct link link;       /* in requester.due or requester.others */
	struct link hedge_link; /* in requester.hedges, until the hedge is sent */
	struct hmap_node by_txid;
	uint64_t deadline_us;
	uint64_t timeout_us;    /* when this try ends; an earlier deadline_us is for a hedge */
	uint64_t first_sent_us; /* 0: not sent yet */
	uint64_t sent_us;
	uint64_t compared_us; /* a watch: when its hashes were last looked up */
	uint64_t asked;       /* bitmap of the servers that the batch was sent to */
	uint64_t hedged;      /* those of `asked` that got it as a hedge */
	uint32_t generation;  /* of the socket from which it was last sent */
	uint32_t hedge_to;    /* the server of the last hedge */
	uint32_t server;      /* the server that is asked now, or that answered */
	uint32_t granted_by;  /* an accepted watch: the server whose events count */
	/* number of this try, from 1; a watch restarts at 1 on each renewal */
	uint32_t tries;
	uint32_t tries_max;
	uint32_t tries_here; /* tries at this server */
	uint32_t sent_count; /* how often it was sent, over its whole life */
	uint32_t refusals;   /* how often servers were unreachable or shutting down */
	int complaint;       /* the error to report if all tries fail; 0: there was only silence */
	enum request_kind kind;
	enum batch_state state;
	uint8_t txid[MSG_TXID_LEN];
	uint8_t challenges;
	uint8_t auth_failures;
	uint8_t hedges;
	uint8_t late; /* how many answers said 'not in time' */
	bool pinned;  /* must not fail over to another server */
	bool aside;   /* a lookup that did not start at the preferred server */
	bool plain;   /* it is sent in the base protocol (plain.c) */
	/* a write that keeps the former source port (port.c) */
	bool on_former_port;
	bool granted;  /* a watch that a server has accepted */
	bool missed;   /* events may be missing: its server was away or ended it */
	uint16_t slot; /* index of its socket; 0: the shared socket */
	/* base protocol: datagrams of this try that were sent already */
	uint16_t step;
	uint16_t count;             /* number of requests, from 1 to 255 */
	uint16_t live;              /* requests that are neither NULL nor cancelled */
	struct request *requests[]; /* NULL: the request has ended or moved on */
};

struct server {
	struct addr addr;
	struct ip local;
	uint64_t avoid_until_us;
	uint8_t failures; /* times that it failed since it was last heard; stops at AVOID_DOUBLED */
	uint8_t silent;   /* hedged lookups that others answered since it was last heard */
	bool has_cookie;
	uint8_t cookie[MSG_COOKIE_LEN];
};

struct slot {
	uint32_t generation;
	struct batch *batch; /* NULL: free */
};

/* The source port of the shared socket (port.c). */
struct port {
	uint64_t silent_us;  /* when the first of the unanswered tries was sent; 0: there is none */
	uint64_t changed_us; /* 0: never */
	/* Until then a server may have our watches under a former port too; 0: there were none. */
	uint64_t leftovers_us;
	/* How often it has changed since a server last answered. */
	uint32_t vain_changes;
	bool is_stale; /* port_check() is to change it */
};

struct seen {
	uint32_t server;
	uint32_t seq;
	uint8_t txid[MSG_TXID_LEN];
};

struct requester {
	struct server servers[REQUESTER_SERVERS_MAX];
	uint32_t server_count;
	uint32_t own_count; /* how many of `servers` the caller configured; they come first */
	uint32_t preferred; /* the server that is asked first */
	uint64_t current;   /* bitmap from requester_set_current(); 0: none */
	bool learning;
	uint32_t learned_from; /* the server that was last asked for other servers */
	uint64_t learned_us;   /* when learned_from was asked; 0: never */
	uint32_t changes;      /* counts changes of servers after the start */
	uint32_t timeout_ms, hedge_ms, tries, window;
	bool base_only;
	size_t max_datagram;
	uint8_t key_name_len; /* 0: no AUTH */
	char key_name[REQUESTER_KEY_NAME_MAX];
	uint8_t key[REQUESTER_KEY_LEN];

	uint8_t secret[REQUESTER_SECRET_LEN];
	uint64_t counter;      /* number of values derived from the secret */
	struct rng rng;        /* for the jitter of timeouts, and to shuffle providers */
	uint32_t window_start; /* of the newest sample */
	struct requester_time now;

	struct link queues[REQUEST_KINDS];
	uint32_t turn; /* the queue that is served next */
	struct link due;
	struct link others; /* batches in every state but DUE */
	struct hmap by_txid;
	struct hmap_node *chains[TXID_CHAINS];
	struct slot slots[REQUESTER_SLOTS];
	struct port port;
	uint32_t slots_used[REQUEST_KINDS]; /* sockets in use by batches of each kind */
	uint32_t active;                    /* batches that count against the send window */
	uint32_t window_now;                /* the send window; WINDOW_UNIT is one batch */
	uint64_t shrunk_us;                 /* when window_now was last halved */
	/* not later than the earliest deadline in the list `others` */
	uint64_t deadline_us;
	uint64_t hold_us;  /* no new batch starts before this; 0: no pause */
	uint64_t heard_us; /* when any server was last heard */

	struct link hedges;   /* batches with a hedge to be sent */
	uint32_t hedge_spent; /* how much of the budget for hedges is used up */
	uint64_t lookup_us;   /* the smoothed round-trip time of lookups; 0: not known yet */

	uint32_t detour;          /* the winner of a hedge, which gets the lookups for a while */
	uint64_t detour_until_us; /* when they return to the preferred server */
	uint64_t detour_us;       /* the last detour's length; 0: that server was heard since */

	struct seen seens[SEENS_MAX];
	uint32_t seen_first, seen_count;
	struct link news;
	struct link all;       /* every request, wherever it is */
	struct request *taken; /* freed at the next call of requester_take() */
	struct requester_trip trip;
	enum dht_refusal refusal;
	struct ip own_ip; /* our address as the last DONE reported it, or :: */
};

/* ---- servers.c ---- */

/* Whether the server is avoided because it failed lately. */
bool servers_avoided(const struct requester *r, uint32_t i);

/* Whether the caller has said which servers are current, and this is none of them. */
bool servers_outdated(const struct requester *r, uint32_t i);

/* Returns a server to fail over to from `from`, one that has not failed recently. Returns `from` if
 * there is none. */
uint32_t servers_better(const struct requester *r, uint32_t from);

/* Like servers_better(), but if all have failed recently, returns the next server anyway. */
uint32_t servers_next(const struct requester *r, uint32_t from);

/* The server that a new batch asks first. */
uint32_t servers_first(const struct requester *r);

/* Marks a server that was silent or refused us as failed, so that it is skipped for a while. */
void servers_avoid(struct requester *r, uint32_t i);

/* Records a reply from the server, which ends its backoff. */
void servers_heard(struct requester *r, uint32_t i);

/* Called after a reply: asks that server for the list of servers, if discovery is due. */
void servers_ask(struct requester *r, uint32_t server);

/* Adds the servers in `list`, a SERVER_LIST reply from the server with index `teller`. */
void servers_learn(struct requester *r, uint32_t teller, struct span list);

/* ---- request.c ---- */

/* Puts the request at the end of its queue, or at the head (first). */
void request_enqueue(struct requester *r, struct request *q, bool first);

/* Ends a request: its parent gets the result, or requester_take() does. The caller has already
 * taken q out of its queue or batch. */
void request_end(struct requester *r, struct request *q, int error);

/* Queues q for requester_take(), because it has a result or an event. */
void request_tell(struct requester *r, struct request *q);

/* Returns a new GET for the hash of `parent`, in no queue yet. NULL when there is no memory. */
struct request *request_child(struct requester *r, struct request *parent);

/* Starts a lookup of q's hash, whose result goes to q. False when there is no memory. */
bool request_look_up(struct requester *r, struct request *q);

/* Ends, with this error, all queued requests that any server could answer, except wants. */
void request_fail_queued(struct requester *r, int error);
void request_free(struct request *q);

/* ---- batch.c ---- */

/* Whether one more batch of this kind may start: the send window has space, and a socket is free if
 * the batch needs its own. */
bool batch_may_start(const struct requester *r, enum request_kind kind);

/* Packs the first requests of a non-empty queue into a new batch, in state BATCH_DUE. When out of
 * memory, fails the first request and returns NULL. */
struct batch *batch_start(struct requester *r, enum request_kind kind);

/* Frees a batch and the cancelled requests in it. It must hold no other requests. */
void batch_free(struct requester *r, struct batch *b);

/* Ends all requests of the batch with this error, and frees it. */
void batch_fail(struct requester *r, struct batch *b, int error);

struct batch *batch_find(const struct requester *r, const uint8_t txid[static MSG_TXID_LEN]);

/* Moves a batch to another state. If the state is BATCH_DUE, finished requests are removed from
 * it. */
void batch_set(struct requester *r, struct batch *b, enum batch_state state, uint64_t deadline_us);

/* Called when the server has accepted a watch. The batch is idle until its renewal at renew_us. */
void batch_grant(struct requester *r, struct batch *b, uint64_t renew_us);

/* Sets whether the batch is on the former port, where it takes no room in the send window. */
void batch_set_former(struct requester *r, struct batch *b, bool on_former_port);

/* The server ended a watch that it had granted: asks again, at another server if there is one. */
void batch_ended(struct requester *r, struct batch *b);

/* Returns the DHT_ERR_… code for a status in a DONE reply. */
int batch_error_of(uint8_t status);

/* Ends each request of the batch with the status that servers gave it, and frees the batch. */
void batch_settle(struct requester *r, struct batch *b);

/* Like batch_settle(), with success for all requests. For messages without an acknowledgement. */
void batch_done(struct requester *r, struct batch *b);

/* Handles a 'not in time' reply: retries after a backoff, or finishes with the statuses so far. */
void batch_late(struct requester *r, struct batch *b);

/* Moves the WATCH and WANT batches that wait at a failing server to another server. */
void batches_leave(struct requester *r, uint32_t server);

/* Called after the UNWATCH batch `farewell` was encoded. An UNWATCH cancels all our watches of its
 * hashes at that server, even those that are still wanted. So this function resends those watches,
 * and they then look up the changes that they missed. */
void batches_watch_again(struct requester *r, const struct batch *farewell);

/* Resends all watches as `missed`, because their servers have to learn of a new source port.
 * Returns whether there are any. */
bool batches_renew_watches(struct requester *r);

/* Called when the batch's last datagram was sent. Starts the timeout. */
void batch_sent(struct requester *r, struct batch *b);

/* Called at the batch's deadline: retries, renews or fails it. */
void batch_due(struct requester *r, struct batch *b);

/* Fails over after DHT_ERR_UNREACHABLE or DHT_ERR_SHUTTING_DOWN, or gives up. */
void batch_refused(struct requester *r, struct batch *b, int error);

/* Handles RATE_LIMITED: halves the window and backs off. */
void batch_rate_limited(struct requester *r, struct batch *b);

/* A server answered the batch: updates the window and requester_last_trip(). */
void batch_heard(struct requester *r, const struct batch *b, uint32_t server);

/* Returns the index of the server that has answered from this address, among those that b was sent
 * to; -1: none. A server may answer from another port. If several servers share the address, b's
 * current server is preferred. */
int batch_asked(const struct requester *r, const struct batch *b, const struct addr *from);

/* Takes request i out of the batch. */
struct request *batch_remove(struct batch *b, size_t i);

/* Whether some requests of the batch were answered, and have left it. */
bool batch_has_gaps(const struct batch *b);

/* Removes answered requests from the batch, so that the retry of a lookup asks only for the
 * rest. */
void batch_close_gaps(struct requester *r, struct batch *b);

/* ---- hedge.c ---- */

/* Returns when a batch in flight is to be hedged next, or its timeout_us if it is not. */
uint64_t hedge_deadline(const struct requester *r, const struct batch *b);

/* Called at that time: hedges the batch, if there is a server for it and the budget allows. */
void hedge_due(struct requester *r, struct batch *b);

/* Has the batch sent to this server, besides its own. */
void hedge_queue(struct requester *r, struct batch *b, uint32_t server);

/* Like requester_output(), for hedges. */
bool hedge_output(struct requester *r, uint8_t *bytes, struct requester_datagram *out);

/* Whether the server got the batch only as a hedge. */
bool hedge_went_to(const struct batch *b, uint32_t server);

/* A server has answered a lookup: updates the budget, the round-trip time and the detour. */
void hedge_heard(struct requester *r, const struct batch *b, uint32_t server);

/* ---- port.c ---- */

/* Called when a try of the batch got no answer, or could not be delivered. */
void port_failed(struct requester *r, const struct batch *b);

/* Called when a server has answered on the shared socket. */
void port_heard(struct requester *r);

/* Takes a new source port, if port_failed() has found that due. It moves batches between lists. */
void port_check(struct requester *r);

/* The generation of the socket from which the batch is to be sent now. */
uint32_t port_generation(const struct requester *r, const struct batch *b);

/* Whether the batch may have failed only because it was kept on the former port. That is ruled out
 * once a new port has got no answer for a whole minute, so a queue still fails in a long outage. */
bool port_may_be_at_fault(const struct requester *r, const struct batch *b);

/* Whether a server may still count our watches from a former port against its limits. */
bool port_has_leftovers(const struct requester *r);

/* ---- compose.c ---- */

/* How many bytes of a datagram of this kind are left for its list of hashes, without the count. */
size_t compose_room(const struct requester *r, enum request_kind kind);

/* Encodes batch b for a server, as one datagram of at most max_datagram bytes. Returns its size. */
size_t compose_batch(
	const struct requester *r, const struct batch *b, uint32_t server, uint8_t *bytes);
size_t compose_seen(const struct requester *r, const struct seen *s, uint8_t *bytes);

/* ---- pages.c ---- */

/* Prepares a new GET. */
void pages_init(struct requester *r, struct request *q);

/* Handles the reply to a lookup or to one of its pages. The caller has taken q out of its batch. */
void pages_take(struct requester *r, struct request *q, const struct section *page);

/* Called when a page has come or failed. After a failure the lookup asks for no further page, and
 * ends with the last of those that are under way. */
void pages_ended(struct requester *r, struct request *lookup, struct request *page);

/* ---- watching.c ---- */

/* Called when a server has accepted q's WATCH: looks up the current providers. anew: the server may
 * have restarted, so its events may be numbered from 1 again. */
void watching_granted(struct requester *r, struct request *q, bool anew);
void watching_looked_up(struct requester *r, struct request *q, struct request *lookup);
void watching_event(
	struct requester *r, struct request *q, uint32_t server, const struct msg_event *event);

/* Fetches the next change that has not been reported to the user; false if there is none. */
bool watching_take(struct request *q, struct outcome *out);

/* ---- plain.c ---- */

/* Whether a socket of its own (a slot) is available for a new batch of this kind. */
bool plain_may_start(const struct requester *r, enum request_kind kind);

/* How many requests go in one batch at most. */
size_t plain_pack(enum request_kind kind);

/* Assign a slot (a socket of its own) to a batch, and release it. */
void plain_take_slot(struct requester *r, struct batch *b);
void plain_give_slot(struct requester *r, struct batch *b);

/* Encodes the batch's next datagram. Returns its size, or 0 if it cannot be built for this server.
 * Sets *more if further datagrams follow. */
size_t plain_compose(const struct requester *r, const struct batch *b, uint8_t *bytes, bool *more);

/* Called at the deadline of a WANT batch, and when its server cannot be reached. */
void plain_want_due(struct requester *r, struct batch *b);
void plain_want_refused(struct requester *r, struct batch *b);

/* Called when the lookup that precedes a WANT has ended. */
void plain_want_looked_up(struct requester *r, struct request *want, struct request *lookup);

/* Handles a HAVE reply that has arrived on the socket `path`. */
void plain_have(struct requester *r, struct requester_path path, const struct addr *from,
	const struct msg_have *have);

/* ---- Inline helpers ---- */

static inline struct dht_provider provider_of(const struct ip *ip, uint16_t port, uint32_t ttl_s)
{
	struct dht_provider p = {.port = port, .ttl_s = ttl_s};

	memcpy(p.ip, ip->b, sizeof(p.ip));
	return p;
}

/* Returns the request after `at` in its queue, or NULL at the end. If `at` is the queue's head,
 * returns the first request. */
static inline struct request *queue_next(
	const struct requester *r, enum request_kind kind, const struct link *at)
{
	return at->next == &r->queues[kind] ? NULL : container_of(at->next, struct request, link);
}

static inline struct request *queue_first(const struct requester *r, enum request_kind kind)
{
	return queue_next(r, kind, &r->queues[kind]);
}

static inline struct batch *batch_of(const struct link *l)
{
	return container_of(l, struct batch, link);
}

static inline struct span request_hash(const struct request *q)
{
	return (struct span){.p = q->hash.bytes, .len = q->hash.len};
}

static inline bool request_is_for(const struct request *q, struct span hash)
{
	return q->hash.len == hash.len && memcmp(q->hash.bytes, hash.p, hash.len) == 0;
}

#endif
