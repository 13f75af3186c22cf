/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * call: a short HTTP request to /v1/line/HASH at another machine of the chain (rules.h), to join it
 * or to get the machine's status. It can run while a transfer does.
 *
 * Like request.h, it connects only to the given address. A response that is longer than
 * TALK_TEXT_MAX bytes, or takes longer than CALL_MS, is treated as no response.
 */
#ifndef DHT_SHARE_LINE_CALL_H
#define DHT_SHARE_LINE_CALL_H

#include "share/line/talk.h"
#include "share/request.h"

#define CALL_MS 1500

/* Initialize it with zeros. It must not move. */
struct line_call {
	CURLM *multi; /* keeps the connection for the next call */
	struct request request;
	long status; /* the HTTP status; 0: no response */
	char text[TALK_TEXT_MAX];
	size_t len;
};

/* Starts a request, and cancels the previous one. body: copied, for a POST; NULL: a GET. */
void call_start(struct line_call *c, const struct addr *to, const uint8_t sha256[static 32],
	const char *body);

bool call_is_running(const struct line_call *c);

/* Runs the request for up to wait_ms. Returns true once, when it has ended. */
bool call_advance(struct line_call *c, int wait_ms);

void call_cancel(struct line_call *c);
void call_fini(struct line_call *c);

#endif
