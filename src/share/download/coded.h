/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * coded: one coded request (coding/format.h), for a window of a file or for many small files. Its
 * caller gets the same bytes as from a plain request.
 *
 *     coded_new() ─▶ peer_pool_run() and coded_advance(), while it is running ─▶ coded_end()
 *
 * It scans the old files, sends the request, and decodes the response. It works in short slices,
 * so that the caller can keep reporting. If all of the sender's coders are taken, it asks again for
 * a while. The functions that only ask accept NULL.
 */
#ifndef DHT_SHARE_DOWNLOAD_CODED_H
#define DHT_SHARE_DOWNLOAD_CODED_H

#include "share/download/old_chunks.h"
#include "share/peers/request.h"

struct coded;

/* The pointers are borrowed. */
struct coded_conf {
	struct peer_pool *pool;
	struct peer_request *request; /* unused; it is started after the scan */
	struct choice *choice;
	struct choice_file *file;
	uint64_t begun_us; /* when the caller began to prepare it */
	bool is_lane;      /* others may run at the same time */
	bool is_ahead;     /* it begins before its turn, and has room for its whole response */
};

/* plain: the request that this one replaces: for a range with an end, or for files (line/bulk.h).
 * Its take() must always have room. Returns NULL if out of memory. */
struct coded *coded_new(const struct coded_conf *conf, const struct peer_ask *plain);

/* Describes the window, or the next of the files. old may be NULL. */
void coded_add(struct coded *c, uint64_t size, bool is_private, const struct old_file *old,
	struct choice_range old_range);

void coded_advance(struct coded *c);

/* In place of that, before its turn: it scans and asks, and only keeps the response. */
void coded_prepare(struct coded *c);

/* Where its range ends; 0 during the scan, which may shorten it. */
uint64_t coded_range_end(const struct coded *c);

/* The bytes of its response that have arrived, and are not decoded yet. */
size_t coded_kept(const struct coded *c);

/* Whether the sender has had no coder for it, and it has yet to ask again. */
bool coded_is_refused(const struct coded *c);

/* Why its bytes so far are no delta; or CHOICE_NO_REASON. */
enum choice_reason coded_miss(const struct coded *c);

bool coded_is_running(const struct coded *c);

/* Whether it has work to do, so that the pool must not wait. */
bool coded_is_busy(const struct coded *c);

/* Whether it is scanning, or sending names. */
bool coded_is_preparing(const struct coded *c);

/* Whether it has timed out as a plain request would have: not while it was sending names, or was
 * waiting for the provider's coder to begin. */
bool coded_has_stalled(const struct coded *c);

/* Tells the choice how a request has done that is no longer running. is_right: the caller has
 * found nothing wrong with the bytes. */
void coded_end(struct coded *c, bool is_right);

/* The same for a scout. Returns whether to code again. */
bool coded_end_scout(struct coded *c);

/* Accepts NULL. The caller ends the request before the pool runs again. */
void coded_free(struct coded *c);

/* Tells the choice of a plain request that has succeeded. */
void coded_note_plain(struct choice *choice, const struct peer_request *r);

#endif
