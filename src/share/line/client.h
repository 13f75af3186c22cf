/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * client: a short HTTP request to /v1/line/HASH at another machine of the line (rules.h), to join
 * it or to get the machine's status. It can run while a transfer does.
 *
 * Like peer_request.h, it connects only to the given address. A response that is longer than
 * LINE_TEXT_MAX bytes, or takes longer than LINE_CLIENT_MS, is treated as no response.
 */
#ifndef DHT_SHARE_LINE_CLIENT_H
#define DHT_SHARE_LINE_CLIENT_H

#include "share/line/protocol.h"
#include "share/peers/peer_request.h"

#define LINE_CLIENT_MS 1500
#define LINE_REACH_MS  2500 /* for the test of /v1/reach/: enough for a lost SYN */

/* Initialize it with zeros. It must not move. */
struct line_client {
	const char *route; /* replaces "line" in the path, if not NULL */
	long timeout_ms;   /* replaces LINE_CLIENT_MS, if not 0 */

	CURLM *multi; /* keeps the connection for the next call */
	struct peer_request request;
	struct curl_slist *headers;
	long status; /* the HTTP status; 0: no response */
	char text[LINE_TEXT_MAX];
	size_t len;
};

/* Starts a request, and cancels the previous one. body: copied, for a POST; NULL: a GET.
 * claim: the requester's position, or NULL. */
void line_client_start(struct line_client *c, const struct addr *to,
	const uint8_t sha256[static 32], const char *body, const struct line_claim *claim);

bool line_client_is_running(const struct line_client *c);

/* Runs the request for up to wait_ms. Returns true once, when it has ended. */
bool line_client_advance(struct line_client *c, int wait_ms);

void line_client_cancel(struct line_client *c);
void line_client_fini(struct line_client *c);

#endif
