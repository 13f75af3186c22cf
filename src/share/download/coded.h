/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * coded: one request for a coded response, which is compressed or is a delta (coding/format.h). It
 * asks for a window, which is a byte range of a file, or for many small files. Its caller gets the
 * same bytes as from a plain request.
 *
 *     coded_new() ─▶ peer_pool_run() and coded_advance(), while it is running ─▶ coded_end()
 *
 * It scans the old files, sends the request with the names (hashes) of their chunks, and decodes
 * the response. It works in short time slices, so that the caller can keep reporting. If all of the
 * sender's encoders are busy, it retries for a while. coded_is_*() and coded_has_stalled() accept
 * NULL.
 */
#ifndef DHT_SHARE_DOWNLOAD_CODED_H
#define DHT_SHARE_DOWNLOAD_CODED_H

#include "share/download/old_chunks.h"
#include "share/peers/request.h"

struct coded;

/* The pointers are borrowed. */
struct coded_conf {
	struct peer_pool *pool;
	struct peer_request *request; /* an unused request, which is started after the scan */
	struct choice *choice;
	struct choice_file *file;
	uint64_t begun_us; /* when the caller began to prepare it */
	bool is_lane;      /* other windows of the file may be requested at the same time */
	/* It is requested while an earlier window is still arriving, so it gets a buffer for its
	 * whole response. */
	bool is_ahead;
};

/* plain: the request that this one replaces: for a range with an end, or for files (line/bulk.h).
 * Its take() must always have room. Returns NULL if out of memory. */
struct coded *coded_new(const struct coded_conf *conf, const struct peer_ask *plain);

/* Adds the window to the request, or the next of the small files. old: its old version, or NULL.
 * old_range: the part of that to scan. */
void coded_add(struct coded *c, uint64_t size, bool is_private, const struct old_file *old,
	struct choice_range old_range);

void coded_advance(struct coded *c);

/* Call this instead of coded_advance() while an earlier window is still arriving. It scans and
 * sends the request, but only buffers the response. */
void coded_prepare(struct coded *c);

/* Where its range ends; 0 during the scan, which may shorten it. */
uint64_t coded_range_end(const struct coded *c);

/* The bytes of its response that have arrived, and are not decoded yet. */
size_t coded_kept(const struct coded *c);

/* Whether the sender has refused it because no encoder was free, and it is waiting to retry. */
bool coded_is_refused(const struct coded *c);

/* Why the bytes so far did not come as a delta; CHOICE_NO_REASON if they did. */
enum choice_reason coded_miss(const struct coded *c);

bool coded_is_running(const struct coded *c);

/* Whether it has work to do, so that the pool must not wait. */
bool coded_is_busy(const struct coded *c);

/* Whether it is scanning the old files, or sending the names of their chunks. */
bool coded_is_preparing(const struct coded *c);

/* Whether it has timed out in a way in which a plain request would have too. That excludes a
 * timeout while it was sending chunk names, or was waiting for the provider's encoder to begin. */
bool coded_has_stalled(const struct coded *c);

/* Reports the result of a request that has ended to conf.choice (coding/choice.h). is_right: the
 * caller has found nothing wrong with the bytes. */
void coded_end(struct coded *c, bool is_right);

/* Like coded_end(), for a scout: a short coded request that only tests whether coding is faster.
 * Returns whether to go back to coded requests. */
bool coded_end_scout(struct coded *c);

/* Accepts NULL. The caller ends the request before the pool runs again. */
void coded_free(struct coded *c);

/* Reports the speed and the headers of a successful plain request to `choice`. */
void coded_note_plain(struct choice *choice, const struct peer_request *r);

#endif
