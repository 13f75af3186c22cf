/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * transfer: one HTTP request, to a provider or a URL, for the bytes that a download still lacks
 * (Range). It adds the response's body to the download.
 *
 * The transfer fails if a provider stays below TRANSFER_SLOW_BYTES per second for TRANSFER_SLOW_MS.
 * Time spent on the file, or waiting for our rate limit, does not count. A provider that has a rate
 * limit only has to keep sending. The calling thread does the work, and blocks meanwhile.
 */
#ifndef DHT_SHARE_DOWNLOAD_TRANSFER_H
#define DHT_SHARE_DOWNLOAD_TRANSFER_H

#include "share/download/ratelimit.h"
#include "share/download/url_request.h"
#include "share/line/protocol.h"
#include "share/peers/peer_request.h"

#define TRANSFER_SLOW_BYTES 100000
#define TRANSFER_SLOW_MS    5000
#define TRANSFER_STEP_MS    100
#define TRANSFER_TEXT_MAX   300

struct transfer {
	/* The caller sets these, and zeros the rest. */
	CURLM *multi; /* keeps the connection for the next transfer */
	struct verify *verify;
	struct ratelimit *limit;
	struct addr from;
	/* the machine that the file is fetched for, which the provider must allow; or NULL */
	const struct ip *client;
	struct url_request *url;        /* download from here instead, with its timeouts; or NULL */
	const struct line_claim *claim; /* our position in a line; or NULL */
	/* refuse a response with another file size; 0: accept any */
	uint64_t expected;
	bool may_wait; /* no speed limit here: step() decides what is too slow */
	/* Called as bytes arrive, and at least every TRANSFER_STEP_MS. Returns false to abort. */
	bool (*step)(void *arg, const struct transfer *t);
	void *arg;

	char name[ORIGIN_URL_NAME_MAX]; /* the provider or URL, for messages */
	bool accepted;  /* the response's headers are valid, and its body is the file */
	uint64_t total; /* the file's size as reported; 0: a URL gave none */
	bool was_cut;   /* the provider closed the connection in the middle of the file */
	struct peer_error failure;    /* why it failed; the kind may be PEER_ERR_NONE */
	char text[TRANSFER_TEXT_MAX]; /* why it failed, as a message; but see url->text */
	const char *refusal;          /* why the size was refused, or NULL */
	int error;                    /* the errno for TRANSFER_BROKEN */

	/* Private to transfer.c. */
	struct peer_request request;
	struct curl_slist *headers;
	uint8_t *block; /* bytes that are not in the file yet */
	size_t block_len;
	bool is_left;                  /* step() has returned false while it waited for the limit */
	bool is_stopped;               /* verify.h has ended the transfer */
	uint64_t skip;                 /* bytes of the body to skip, as the download has them */
	uint64_t since_ms, came_bytes; /* the current measurement of speed */
};

enum transfer_end {
	TRANSFER_WHOLE,  /* the provider has sent all that it has; the hash may be wrong */
	TRANSFER_FAILED, /* try another provider; the received bytes are kept */
	TRANSFER_LEFT,   /* step() returned false */
	TRANSFER_BROKEN, /* the file cannot be written, or out of memory */
};

enum transfer_end transfer_run(struct transfer *t);

#endif
