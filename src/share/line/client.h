/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * client: a short request for JSON at another machine: to /v1/line/HASH, to join its line (rules.h)
 * or to get its status, or to another route. It has a pool of its own (peers/request.h), so it can
 * run while a transfer does.
 *
 * A response that is longer than LINE_TEXT_MAX bytes, or takes longer than its timeout, is
 * treated as no response.
 */
#ifndef DHT_SHARE_LINE_CLIENT_H
#define DHT_SHARE_LINE_CLIENT_H

#include "share/line/protocol.h"
#include "share/peers/request.h"

#define LINE_CLIENT_MS 1500
/* The timeout of a status poll. It can be long, because nothing waits for a poll. With a short
 * timeout, polls would fail on a congested link, and each would need a new connection. */
#define LINE_STATUS_MS 20000
#define LINE_REACH_MS  2500 /* for the test of /v1/reach/: enough for a lost SYN */

/* Initialize it with zeros. It must not move. */
struct line_client {
	const char *route;   /* replaces "line" in the path, if not NULL */
	uint32_t timeout_ms; /* replaces LINE_CLIENT_MS, if not 0 */

	struct peer_pool pool;
	struct peer_request request;
	long status; /* the HTTP status; 0: no response */
	char text[LINE_TEXT_MAX];
	size_t len;
};

/* Starts a request, and cancels the previous one. body: copied, for a POST; NULL: a GET.
 * claim: the requester's position, for a status poll; or NULL. */
void line_client_start(struct line_client *c, const struct addr *to,
	const uint8_t sha256[static 32], const char *body, const struct line_claim *claim);

bool line_client_is_running(const struct line_client *c);

/* Runs the request for up to wait_ms. Returns true once, when it has ended. */
bool line_client_advance(struct line_client *c, int wait_ms);

/* Makes a request without a claim, and blocks until it has ended. Returns c->status. */
long line_client_call(struct line_client *c, const struct addr *to, const uint8_t sha256[static 32],
	const char *body);

void line_client_cancel(struct line_client *c);
void line_client_fini(struct line_client *c);

#endif
