/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * windows: the running coded requests of a transfer, as coding/choice.h plans them. Each asks for a
 * window, which is a byte range of the file. The first window is called the front.
 *
 *     |=============|###-|##--|#---|----|..............|
 *       in the file   the front is decoded; the others scan, ask, and keep their responses
 *
 * Usually there is only the front. If the latency to the provider is high, several windows run at
 * once, so that their scans, uploads of chunk names and round trips overlap. If a window delivers
 * less than was asked for, the later windows are dropped.
 *
 * While plain range requests (ranges.h) download the file, there is no front. There may then be a
 * scout: a short coded request that only tests whether coding would be faster.
 */
#ifndef DHT_SHARE_DOWNLOAD_WINDOWS_H
#define DHT_SHARE_DOWNLOAD_WINDOWS_H

#include "share/download/coded.h"

struct windows {
	/* The caller sets these, and zeros the rest. */
	struct choice *choice; /* NULL: one plain request downloads everything */
	struct choice_file file;
	struct old_file old;
	struct peer_pool *pool;
	bool is_closing; /* the caller may set it at any time: no more windows are asked ahead */

	/* Private to windows.c. */
	struct lane {
		struct coded *coded;
		struct peer_request request;
		enum choice_reason reason;
		bool was_refused;
	} lanes[CHOICE_LANES]; /* a ring */
	size_t front, count;
	unsigned restraint; /* after a refusal: fewer lanes are used for this many windows */
	struct lane scout;
	uint64_t old_size; /* 0: the old file has not been opened yet */
};

/* How to ask for the bytes from the offset `at` on. */
struct choice_plan windows_plan(struct windows *w, uint64_t at);

/* Adds a window for a coded plan. rest: the plain request for the rest of the file, which the
 * window replaces. Returns false if out of memory. */
bool windows_add(struct windows *w, const struct choice_plan *plan, const struct peer_ask *rest);

/* Adds a further window behind the last one, if one is due. */
void windows_ask_ahead(struct windows *w, struct peer_ask rest);

/* Starts a scout for a coded plan, at the start of `rest`. */
void windows_scout(struct windows *w, const struct choice_plan *plan, struct peer_ask rest);

/* Call windows_advance() after each run of the pool. While windows_are_busy() is true, run the pool
 * without waiting. */
void windows_advance(struct windows *w);
bool windows_are_busy(const struct windows *w);

/* About how many bytes of the file have arrived for the windows behind the front. */
uint64_t windows_kept(const struct windows *w);

/* The window whose bytes come now. Its `coded` is NULL if there is none. */
static inline const struct lane *windows_front(const struct windows *w)
{
	return &w->lanes[w->front];
}

static inline bool windows_have_scout(const struct windows *w)
{
	return w->scout.coded != NULL;
}

/* Call it once when the front has ended. Returns why its bytes did not come as a delta, or
 * CHOICE_NO_REASON. */
enum choice_reason windows_end_front(struct windows *w);

/* Frees the front, so that the next window becomes the front. size: the bytes that the file has
 * now. Returns whether that window is running, and begins exactly there. */
bool windows_shift(struct windows *w, uint64_t size);

/* Frees the scout if it has ended. Returns true if it has shown that coded requests are faster. */
bool windows_end_scout(struct windows *w);

/* Ends all requests. The windows may be used again. */
void windows_drop(struct windows *w);

#endif
