/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * windows: divides a transfer into plain and coded requests, as coding/choice.h says. They follow
 * each other on one connection. After a coded request has failed, a plain one asks the same source.
 *
 * A far machine may need several connections, and their ranges are plain (ranges.h). So a large
 * file from there is coded only once width.h has found that one connection fills the link.
 */
#ifndef DHT_SHARE_DOWNLOAD_WINDOWS_H
#define DHT_SHARE_DOWNLOAD_WINDOWS_H

#include "share/download/coded.h"
#include "share/download/width.h"

struct windows {
	/* The caller sets these, and zeros the rest. */
	struct choice *choice; /* NULL: one plain request loads all */
	struct choice_file file;
	struct old_file old;

	struct coded *coded; /* the current request; NULL: it is plain */
	bool is_bounded;     /* it is coded, or ends before the file does */
	/* It is plain and for all the rest, so that ranges can take over. From the offset `until`
	 * on, the caller starts the next request if one connection has proved enough. */
	struct wide_request {
		bool is_on;
		uint64_t first, until, begun_us;
	} wide;
	uint64_t old_size; /* 0: the old file has not been opened yet */
};

/* Starts the next request in r, which is unused. It may narrow the range of `ask`. */
void windows_start(struct windows *w, struct peer_request *r, struct peer_pool *pool,
	struct peer_ask *ask, const struct width *width);

/* Call it once when the request has ended, and the file has `size` bytes. Returns whether another
 * request has to follow. */
bool windows_end(struct windows *w, const struct peer_request *r, uint64_t size);

void windows_fini(struct windows *w);

#endif
