/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * control_client: one connection of the control socket: bytes in, calls, bytes out.
 *
 *     recv ─▶ in ─▶ varlink_parse ─▶ control_service ─▶ out ─▶ send
 *                                          └─▶ stream ─┘
 *
 * It owns its socket, but has no event loop. The caller runs control_client_step(), which returns
 * what the next step waits for. Steps are small, so that the caller can serve many clients in turn.
 *
 * Replies come in the order of the calls, because the steps have a fixed priority: send the rest of
 * `out`, then a stream until it ends, then handle the next call. That also gives backpressure: a
 * client that does not read is not read from, and `out` holds at most one message.
 */
#ifndef DHT_DAEMON_CONTROL_CONTROL_CLIENT_H
#define DHT_DAEMON_CONTROL_CONTROL_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "daemon/control/control.h"
#include "daemon/control/control_service.h"

/* What a client's next step waits for. */
enum client_next {
	CLIENT_AGAIN,  /* nothing: call again at once */
	CLIENT_READS,  /* the socket becoming readable */
	CLIENT_WRITES, /* the socket becoming writable */
	CLIENT_WAKES,  /* control_wake(), or the peer hanging up */
	CLIENT_GONE,   /* no next step: the peer has closed the connection */
	CLIENT_CUT,    /* no next step: the client broke a rule, or memory ran out */
};

struct control_client {
	struct control_peer peer;
	int fd;

	char *in;
	size_t in_at, in_len, in_size; /* bytes from in_at to in_len are not handled yet */
	size_t in_seen;                /* the search for a message's NUL resumes here */
	bool in_ended;                 /* the peer will send nothing more */

	char *out; /* NULL: nothing to send */
	size_t out_at, out_len;

	struct control_stream stream; /* the active stream; none if its next is NULL */
	bool single;                  /* the stream ends with its first item */
	bool flows;                   /* out holds an item of a bulk stream */
	bool hung_up;                 /* set by the caller when the peer has hung up */
	uint64_t active_ms;           /* time of the last progress */
};

/* Takes ownership of fd, a connected, non-blocking stream socket. */
void control_client_init(
	struct control_client *cl, int fd, const struct control_peer *peer, uint64_t now_ms);

/* Sends as much pending output as the socket accepts, and closes it. */
void control_client_fini(struct control_client *cl);

enum client_next control_client_step(
	struct control_client *cl, struct control_service *s, uint64_t now_ms);

/* Returns the time at which the client times out and has to be disconnected; UINT64_MAX: never. */
uint64_t control_client_deadline_ms(const struct control_client *cl);

#endif
