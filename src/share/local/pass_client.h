/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pass_client: gets passes from this machine's dht share, so that a fetch needs no key.
 *
 *     dht fetch ── connects, and checks whose socket it is ──▶ dht share (local/pass_server.h)
 *               ◀── struct pass_grant, or a refusal ──
 *               ◀── closes the connection when its settings change: the fetch asks again ──
 *
 * The socket is abstract, so each network namespace has its own. It exists only while a dht share
 * with a key runs. Any user can bind its name, so the client sends nothing. It trusts the socket
 * only if that belongs to root, to the client's own user or to the service's user.
 *
 * A socket of any other user is treated as missing. An attacker cannot turn off encryption that
 * way, because dht share refuses to start with a key while the name is taken. Once the client has
 * connected to the real service, a missing socket no longer means plain HTTP: only a grant can then
 * allow plain HTTP.
 *
 * In a user namespace the service's user is not mapped, so the client cannot tell the service from
 * an impostor. With admits_unmapped it takes a pass from such a socket, but no leave to use plain
 * HTTP. No real provider accepts a false pass, so that can only make requests fail or reach a false
 * provider. This suits a command that verifies what it gets, and sends no secret.
 */
#ifndef DHT_SHARE_LOCAL_PASS_CLIENT_H
#define DHT_SHARE_LOCAL_PASS_CLIENT_H

#include <sys/socket.h>
#include <sys/un.h>

#include "share/tls/pass.h"

/* The socket's name has a version number, which must change with this struct. */
struct pass_grant {
	uint32_t lifetime_s; /* 0: there is no pass, and other machines are asked in plain HTTP */
	struct pass pass;
	uint8_t unused[3];
};

#define PASS_REFUSAL_LEN 1 /* the length of the message that refuses a grant */

/* How requests to other machines are made: in plain HTTP, or over TLS with a pass. All later values
 * mean that no request can be made, and give the reason. */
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
	bool expects_service; /* a service should be running, or the client has reached it before */
	bool admits_unmapped; /* the caller may set this */
	bool is_trusted;      /* the socket's user may act as the service */
	int fd;               /* the connection; -1: none */
	bool is_waiting;      /* connected, but the grant has not arrived yet */
	struct pass_grant grant;
	uint64_t granted_ms;  /* by CLOCK_BOOTTIME; 0: there is no grant */
	enum pass_state lack; /* the state to report while there is no valid grant */
	uint64_t again_ms;    /* after a connection has timed out, the earliest time for the next */
};

/* expects_service: the settings say that a service with a key should run. Otherwise a missing
 * socket means plain HTTP. */
void pass_client_init(struct pass_client *c, bool expects_service);

/* Renews the grant if that is due. If the service hangs, one call may block for some seconds, but
 * the calls right after it return at once. With PASS_READY, c->grant has a pass. */
enum pass_state pass_client_renew(struct pass_client *c);

/* Whether the socket exists, and belongs to a user that the client trusts. */
bool pass_client_would_believe(void);

/* Fills in the socket's name, and returns its length. */
socklen_t pass_address(struct sockaddr_un *out);

#endif
