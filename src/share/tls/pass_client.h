/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pass_client: gets passes from this machine's dht share, so that a fetch needs no key.
 *
 *     dht fetch ── connects, and checks whose socket it is ──▶ dht share (tls/pass_server.h)
 *               ◀── struct pass_grant, or a refusal ──
 *               ◀── closes the connection when its settings change: the fetch asks again ──
 *
 * The socket is abstract, so each network namespace has its own. It exists only while a dht share
 * with a key runs. Any user can bind its name, so the client sends nothing, and believes only root,
 * its own user and the service's. Another user's socket counts as none, which gains him nothing:
 * dht share does not start with a key while he has it. Once the client has met the service, only a
 * grant can make it use plain HTTP.
 */
#ifndef DHT_SHARE_TLS_PASS_CLIENT_H
#define DHT_SHARE_TLS_PASS_CLIENT_H

#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "share/tls/pass.h"

/* The socket's name has a version number, which must change with this struct. */
struct pass_grant {
	uint32_t lifetime_s; /* 0: there is no pass, and other machines are asked in plain HTTP */
	struct pass pass;
	uint8_t unused[3];
};

#define PASS_REFUSAL_LEN 1 /* of the message that is sent in place of a grant */

/* How other machines can be asked. After the first two: not at all, and why. */
enum pass_state {
	PASS_PLAIN,
	PASS_READY,
	PASS_NO_SERVICE,
	PASS_NO_ANSWER,
	PASS_FALSE_SERVICE,
	PASS_REFUSED, /* this user is not in share.users */
	PASS_NO_TLS,  /* there is a pass, but this libcurl cannot use it (peer_tls.h) */
};

struct pass_client {
	bool expects_service; /* or has met it */
	int fd;               /* the connection; -1: none */
	bool is_waiting;      /* for its grant */
	struct pass_grant grant;
	uint64_t granted_ms;  /* by CLOCK_BOOTTIME; 0: there is no grant */
	enum pass_state lack; /* the state while there is no grant, or it has expired */
	uint64_t again_ms;    /* after a connection has timed out, the earliest time for the next */
};

/* expects_service: the settings say that a service with a key should run. Otherwise a missing
 * socket means plain HTTP. */
void pass_client_init(struct pass_client *c, bool expects_service);

/* Renews the grant if that is due. It may block for some seconds if the service hangs, but not
 * again and again. With PASS_READY, c->grant has a pass. */
enum pass_state pass_client_renew(struct pass_client *c);

/* Whether the socket exists, and its user is one that is believed. */
bool pass_client_would_believe(void);

/* Fills in the socket's name, and returns its length. */
socklen_t pass_address(struct sockaddr_un *out);

#endif
