/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * transfer: one HTTP request, to a provider or a URL, for the bytes that a download still lacks
 * (Range). It adds the response's body to the download. If one connection is too slow for a web
 * server or a far machine, ranges (ranges.h) take the request's place. When one
 * connection is left, a new request loads the rest.
 *
 * A web server may refuse that request, because of a quota or because the URL has expired. So the
 * first request stays open beside the ranges, as the fallback, and is read just enough that the
 * server does not close it. If it has to go on, it skips what the ranges have brought. It also goes
 * on if it is only a little behind, because a proxy may load all the rest anew for each request.
 *
 * If the provider offers coded responses, several requests may follow each other (windows.h).
 *
 * The calling thread does the work, and blocks meanwhile.
 *
 * The fallback wastes some traffic: one socket buffer at the start, and usually a megabyte every
 * five seconds. A proxy may read further ahead for it, as nginx does by up to 1 GiB. Because of the
 * socket buffers a server does not notice each read, so an idle timeout below 20 s may still close
 * it.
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
	uint64_t size, size_max;        /* as in struct peer_ask */
	bool doubts_limit;              /* likewise */
	bool may_wait;                  /* no speed limit here: step() decides what is too slow */
	struct windows windows;
	/* Called as bytes arrive, and at least every TRANSFER_STEP_MS. Returns false to abort. */
	bool (*step)(void *arg, const struct transfer *t);
	void *arg;

	char name[ORIGIN_URL_NAME_MAX]; /* the provider or URL, for messages */
	uint64_t begun_ms;
	bool accepted;  /* the response's headers are valid, and its body is the file */
	uint64_t total; /* the file's size as reported; 0: a URL gave none */
	bool was_coded; /* some of the bytes that it has added */
	bool was_slow;
	bool was_cut; /* the provider closed the connection in the middle of the file */
	struct peer_error failure;    /* why it failed; the kind may be PEER_ERR_NONE */
	char text[TRANSFER_TEXT_MAX]; /* why it failed, as a message; but see url->text */
	const char *refusal;          /* why the size was refused, or NULL */
	int error;                    /* the errno for TRANSFER_BROKEN */

	/* Private to transfer.c. */
	struct peer_request requests[2], *request;
	struct peer_request *fallback; /* the former `request`, until the new one is accepted */
	char header[LINE_HEADER_MAX];
	bool is_considered;    /* whether to use ranges */
	struct ranges *ranges; /* NULL: it keeps to one connection */
	bool is_replaced;      /* they have taken the place of `request` */
	uint64_t woken_ms;     /* when `request` last stopped resting, or was replaced */
	uint64_t to_read;      /* at most, until it rests again */
	uint64_t behind; /* bytes that they have brought, and the first request has yet to skip */
	uint8_t *block;  /* bytes that are not in the file yet */
	size_t block_len;
	unsigned repaired; /* pieces, before this transfer */
	bool is_stopped;   /* verify.h has ended the transfer */
};

enum transfer_end {
	TRANSFER_WHOLE,  /* the provider has sent all that it has; the hash may be wrong */
	TRANSFER_FAILED, /* try another provider; the received bytes are kept */
	TRANSFER_LEFT,   /* step() returned false */
	TRANSFER_BROKEN, /* the file cannot be written, or out of memory */
};

enum transfer_end transfer_run(struct transfer *t);

#endif
