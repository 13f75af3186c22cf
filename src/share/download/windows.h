/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * windows: the coded requests of a transfer that are under way, as coding/choice.h plans them.
 *
 *     |=============|###-|##--|#---|----|..............|
 *       in the file   the front is decoded; the others scan, ask, and keep their responses
 *
 * Usually there is only the front. From a far provider, the scans, names and round trips of
 * several windows overlap. If a window brings less than it was asked for, those behind it are
 * dropped. Beside ranges there is no front, but there may be a scout.
 */
#ifndef DHT_SHARE_DOWNLOAD_WINDOWS_H
#define DHT_SHARE_DOWNLOAD_WINDOWS_H

#include "share/download/coded.h"

struct windows {
	/* The caller sets these, and zeros the rest. */
	struct choice *choice; /* NULL: one plain request loads all */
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
	unsigned restraint; /* for so many more windows it uses fewer lanes */
	struct lane scout;
	uint64_t old_size; /* 0: the old file has not been opened yet */
};

/* How to ask for the bytes from the offset `at` on. */
struct choice_plan windows_plan(struct windows *w, uint64_t at);

/* Adds a window for a coded plan, in place of the request `rest` for all the rest. Returns false if
 * out of memory. */
bool windows_add(struct windows *w, const struct choice_plan *plan, const struct peer_ask *rest);

/* Adds a further window behind the last one, if one is due. */
void windows_ask_ahead(struct windows *w, struct peer_ask rest);

/* Starts a scout for a coded plan, at the start of `rest`. */
void windows_scout(struct windows *w, const struct choice_plan *plan, struct peer_ask rest);

/* Call it after each run of the pool, which must not wait while they are busy. */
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

/* Call it once when the front has ended. Returns why it was no delta. */
enum choice_reason windows_end_front(struct windows *w);

/* Frees the front. Returns whether another window is running, and continues a file of this size. */
bool windows_shift(struct windows *w, uint64_t size);

/* Frees the scout if it has ended. Returns whether it says to code again. */
bool windows_end_scout(struct windows *w);

/* Ends all requests. The windows may be used again. */
void windows_drop(struct windows *w);

#endif
