/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * transfer: asks one machine or one URL for the bytes that a download still lacks, and adds them to
 * the download. If a single connection to a web server, or to a machine with high latency, is too
 * slow, parallel range requests (ranges.h) replace the first request. When their number is back to
 * one, a new request downloads the rest.
 *
 * If a machine offers coded responses, coding/choice.h picks the kind of each request.
 *
 * transfer_url.c and transfer_machine.c have the two loops, with their states. The calling thread
 * does the work, and blocks meanwhile.
 */
#ifndef DHT_SHARE_DOWNLOAD_TRANSFER_H
#define DHT_SHARE_DOWNLOAD_TRANSFER_H

#include "share/download/ranges.h"
#include "share/download/url_request.h"
#include "share/download/windows.h"
#include "share/line/protocol.h"
#include "share/peers/request.h"

#define TRANSFER_STEP_MS  100
#define TRANSFER_TEXT_MAX 300

struct transfer {
	/* The caller sets these, and zeros the rest. */
	struct peer_pool *pool;
	struct verify *verify;
	struct width *width; /* what is known about this server */
	struct addr from;
	/* the machine that the file is fetched for, which the provider must allow; or NULL */
	const struct ip *client;
	struct url_request *url;        /* download from here instead, with its timeouts; or NULL */
	const struct line_claim *claim; /* our position in a line; or NULL */
	/* A file is refused if its size is not `size`, or is above size_max. 0: no such check. */
	uint64_t size, size_max;
	/* Apply the minimum speed even if the provider says that it has a rate limit. */
	bool doubts_limit;
	bool may_wait; /* no minimum speed applies: step() decides what is too slow */
	struct windows windows;
	/* Called as bytes arrive, and at least every TRANSFER_STEP_MS. Returns false to abort. */
	bool (*step)(void *arg, const struct transfer *t);
	void *arg;

	char name[ORIGIN_URL_NAME_MAX]; /* the provider or URL, for messages */
	uint64_t begun_ms;
	bool accepted;  /* the response's headers are valid, and its body is the file */
	uint64_t total; /* the file's size as reported; 0: a URL gave none */
	bool was_coded; /* some of the bytes came in a coded response */
	/* The bytes received from a machine, by the reason why they did not come as a delta. */
	uint64_t reasons[CHOICE_REASONS];
	bool was_slow;
	bool was_cut; /* the provider closed the connection in the middle of the file */
	struct peer_error failure; /* why it failed; the kind may be PEER_ERR_NONE */
	/* Why it failed, as a message. For a URL the message is in url->text instead, unless
	 * `refusal` or is_stopped is set. */
	char text[TRANSFER_TEXT_MAX];
	const char *refusal; /* why the size was refused, or NULL */
	int error;           /* the errno for TRANSFER_BROKEN */
	bool is_stopped;     /* verify.h has ended the transfer */

	/* Private to transfer.c. */
	uint8_t *block; /* bytes that are not in the file yet */
	size_t block_len;
};

enum transfer_end {
	TRANSFER_WHOLE,  /* the provider has sent all that it has; the hash may be wrong */
	TRANSFER_FAILED, /* try another provider; the received bytes are kept */
	TRANSFER_LEFT,   /* step() returned false */
	TRANSFER_BROKEN, /* the file cannot be written, or out of memory */
};

enum transfer_end transfer_run(struct transfer *t);

#endif
