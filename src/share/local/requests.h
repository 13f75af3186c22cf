/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * requests: the requests with which a program of this machine begins at a Unix socket of its
 * `dht share` (session/sharer.h). The sockets keep the boundaries of messages. A request has no
 * header, so only its length says which one it is. The table in requests.c has these lengths.
 *
 * After an upgrade, a running fetch or follower of the previous release talks to the new dht share.
 * So a request keeps its bytes, and a new request needs a length that is still free.
 *
 * Passes come from a socket of their own, which takes no request (pass_client.h).
 */
#ifndef DHT_SHARE_LOCAL_REQUESTS_H
#define DHT_SHARE_LOCAL_REQUESTS_H

#include "share/local/agent_protocol.h"
#include "share/local/lend_protocol.h"

/* With its NUL, this text asks for the channels that dht share knows (channels_list()). */
#define CHANNELS_REQUEST "channels"

/* With its NUL, this text asks for the machine's description (overview_describe()). */
#define MACHINE_REQUEST "machine"

/* The limit for a channel's message, which is JSON (channel/message.h), with its NUL. */
#define LOCAL_MESSAGE_MAX 4096

enum local_kind {
	LOCAL_NONE,      /* the bytes are no request */
	LOCAL_MACHINE,   /* MACHINE_REQUEST */
	LOCAL_CHANNELS,  /* CHANNELS_REQUEST */
	LOCAL_LEND,      /* one hash (lend_protocol.h) */
	LOCAL_MODE,      /* struct agent_mode */
	LOCAL_MESSAGE,   /* a channel's message */
	LOCAL_LEND_MANY, /* LEND_MANY hashes */
	LOCAL_HELLO,     /* struct agent_hello */
};

/* Room for any request. */
union local_request {
	char text[LOCAL_MESSAGE_MAX];
	uint8_t hashes[LEND_MANY_LEN];
	struct agent_mode mode;
	struct agent_hello hello;
};

/* Says which request these len bytes are. For LOCAL_HELLO, the path has a NUL. */
[[nodiscard]] enum local_kind local_kind_of(const union local_request *request, size_t len);

#endif
