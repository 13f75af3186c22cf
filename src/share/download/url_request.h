/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * url_request: judges a web server's reply to one request for the rest of a file. transfer.h runs
 * the request, and calls these functions in their order.
 *
 * A web server is less regular than a provider. It may ignore the range, send only a piece of it,
 * give no length, or send a sign-in page with the status 200. So a reply that starts at the first
 * byte is compared with the partial file, and adds to it only if they are equal. If they differ,
 * the reply's own hash decides which of the two is wrong.
 *
 * Without a Content-Length, the file cannot be passed on while it arrives. The other machines of a
 * line then wait up to half an hour for this one to have all of it.
 */
#ifndef DHT_SHARE_DOWNLOAD_URL_REQUEST_H
#define DHT_SHARE_DOWNLOAD_URL_REQUEST_H

#include "share/download/verify.h"
#include "share/peers/origin_url.h"
#include "share/peers/request.h"

#define URL_TEXT_MAX 300
#define URL_PAGE_MAX ((uint64_t)16 << 20) /* a longer reply is a file, and not a web page */

enum url_result {
	URL_FAILED,    /* another request would fail too */
	URL_BUSY,      /* it failed, but a later request may work */
	URL_TOO_MUCH,  /* the server may accept a request for a smaller range */
	URL_PARTLY,    /* the reply was complete, but the file may go on */
	URL_TOO_SHORT, /* the range is beyond the end: ask with `from_start` */
	URL_DIFFERS,   /* the server has a file, and the partial file is not its beginning */
	URL_WHOLE,     /* the download has all of the server's file */
};

struct url_request {
	/* The caller sets these, and zeros the rest. */
	struct origin_hop *hop;
	const struct verify *verify; /* its file is on the disk */
	bool from_start;             /* send no Range */
	uint64_t most;               /* the most bytes to ask for; 0: all the rest */
	uint64_t total;              /* the file's size, from an accepted reply; 0: not known */

	enum url_result result;
	char text[URL_TEXT_MAX]; /* what has gone wrong, as a message */
	uint64_t retry_after_s;  /* with URL_BUSY; 0: the server has not said */
	uint64_t reported;       /* the file's size in this reply; 0: it has none */
	uint64_t had;            /* the download's size at the start */
	bool is_compared; /* the reply has started at the first byte, although `had` is not 0 */

	/* Private to url_request.c. */
	bool is_accepted, differs;
	uint64_t seen;          /* bytes of the body that were not added */
	struct sha256_ctx hash; /* of those bytes */
};

/* Turns a request for a provider into one for the URL. */
void url_request_aim(struct url_request *u, struct peer_ask *ask);

/* Returns true if these `len` bytes are the body of a redirect, which is to be dropped. libcurl
 * tells where it leads only if it is read to its end. */
bool url_request_drops(struct url_request *u, const struct peer_request *r, size_t len);

/* Checks the status and headers. Returns whether the body may be the file, or the next part of it.
 */
bool url_request_accept(struct url_request *u, const struct peer_request *r);

/* Takes the next bytes of the body. Returns how many bytes at their start must not be added to the
 * download, or SIZE_MAX if the request is to be aborted. */
size_t url_request_skip(struct url_request *u, const void *data, size_t len);

/* Call it when parallel range requests (ranges.h) have replaced this request, and have ended. Sets
 * u->result if the file is complete; otherwise prepares u for another request. */
void url_request_replace(struct url_request *u);

/* Call it if the new request after url_request_replace() has failed, and the transfer falls back to
 * the original request, which is still open. */
void url_request_resume(struct url_request *u);

/* Call it when the request has ended. Returns true if it was redirected, and u is prepared for the
 * next request. */
bool url_request_follow(struct url_request *u, const struct peer_request *r);

/* Sets u->result, when the request has ended. Returns whether the download may
 * be complete now. */
bool url_request_end(struct url_request *u, const struct peer_request *r);

#endif
