/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * request: a request while a lane handles it: who sent it, whether the sender has proven its
 * address, how many bytes it may get, and how to refuse it. reply.h builds the replies.
 */
#ifndef DHT_CORE_REPLY_REQUEST_H
#define DHT_CORE_REPLY_REQUEST_H

#include "core/state/lane.h"
#include "wire/msg.h"
#include "wire/tracker.h"

/* How a source has proven that it receives at its address, the weakest first. */
enum proof {
	PROOF_UNKNOWN, /* not checked yet */
	PROOF_NONE,
	PROOF_NETWORK, /* it is in clients.trusted: good for a reply of one datagram */
	PROOF_GIVEN,   /* it sent a valid cookie */
};

/* What a BitTorrent client wants (serve/tracker.c). */
struct tracker_asker {
	enum tracker_action action; /* 0: it is a client of dht's own protocol */
	bool is_seeder;             /* it has the whole file for sure, and needs no other seeders */
	enum ip_scope scope;        /* the narrowest scope of peers that it can reach */
	uint16_t peers;             /* the most peers that the reply may list */
	struct addr self;           /* the address and port that it announces */
};

/* One datagram while it is checked and handled. */
struct request {
	struct lane *lane;
	struct server *server;
	const struct policy *policy;
	const struct now *now;
	const struct flow *flow;
	struct span datagram;
	struct outbox *out;
	uint64_t now_ms;
	size_t out_start; /* number of items in the outbox before this request */
	bool has_txid;    /* the transaction id was read, so an ERROR reply is possible */
	bool seen_auth;   /* the signature is valid, but was seen before */
	enum proof proof;
	int options_err; /* the error from options_parse() */
	struct options options;
	struct msg msg;
	struct save_point changed; /* when its changes were applied; turn 0: just now */
	const struct ip *about;    /* the provider's address, if the client wants it in DONE */
	struct tracker_asker tracker;
};

/* What is saved of a request in order to reply later. */
struct client {
	struct flow flow;
	size_t request_len;
	uint8_t txid[MSG_TXID_LEN];
	enum msg_type type; /* of the request */
	enum proof proof;
	struct tracker_asker tracker;
};
struct client request_client(struct request *rq);

/* Wraps a datagram in a request, without checking or parsing it. */
struct request request_new(struct lane *l, const struct now *now, const struct flow *flow,
	struct span datagram, struct outbox *out);

/* Rebuilds a request from what was saved of it, in order to reply. */
struct request request_again(
	struct lane *l, const struct client *client, const struct now *now, struct outbox *out);

/* What a check returns when the request has passed it, and there is nothing to count yet. */
#define DISPATCH_NEXT STATS_COUNT

/* One message from another server, while a lane handles it. */
struct peer_request {
	struct lane *lane;
	struct server *server;
	const struct policy *policy;
	const struct view *view;
	const struct now *now;
	uint64_t now_ms;
	const struct packet *packet; /* its sender is authenticated */
	const struct flow *flow;     /* where the answer goes */
	struct mail *mail;           /* collects the replies */
	struct peer_msg msg;
};

enum proof request_proof(struct request *rq);

/* Checks the source address. Returns DISPATCH_NEXT if it may send requests, or else the counter
 * that says why the request is dropped. */
[[nodiscard]] enum stats_id request_check_source(const struct request *rq);

/* Applies the rate limit of the request's source; returns false if it is exceeded. A source that
 * has proven its address has a separate allowance, which requests with a forged address cannot use
 * up. */
bool request_within_rate(const struct request *rq, bool proven);

/* Whether the source has proven its address, so that a reply may be longer than the request. */
[[nodiscard]] bool request_proven(struct request *rq);

/* Whether the request has a valid cookie. Only then may the reply have several datagrams, even for
 * a trusted source: addresses can be forged on a trusted network too. */
bool request_has_cookie(struct request *rq);

/* Whether the source may get this many bytes in reply: no more than it sent, unless it has proven
 * its address. */
[[nodiscard]] bool request_may_send(struct request *rq, size_t bytes);

#define CHALLENGE_LEN (MSG_HEADER_LEN + MSG_TXID_LEN + MSG_COOKIE_LEN)

/* Drops the replies built so far, and sends a CHALLENGE instead. Sends nothing if the CHALLENGE
 * would be longer than a source with an unproven address may get. */
enum stats_id request_challenge(struct request *rq);

/* Sends the one datagram of len bytes that was built in outbox_room(), and returns outcome. Sends a
 * CHALLENGE instead if the source has to prove its address first. */
enum stats_id request_answer(struct request *rq, int len, enum stats_id outcome);

/* Refuses the request, with an ERROR if one may be sent. Returns outcome. */
enum stats_id request_refuse(struct request *rq, enum msg_error_code code, enum stats_id outcome);

/* A fingerprint of the request's body and source. It leaves out the options, so that a retry with a
 * cookie or a new signature has the same fingerprint. */
uint64_t request_fingerprint(const struct request *rq, struct span options);

/* Returns the view of the cluster for this request, as lane_view() does. Returns NULL for the
 * watchdog's requests, which are always answered locally. */
static inline const struct view *request_view(const struct request *rq)
{
	return rq->flow->own ? NULL : lane_view(rq->lane);
}

#endif
