/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seal_window: a sliding window against replays (RFC 6479). It remembers which sequence numbers of
 * a stream were seen.
 *
 *     top - 2047 ………………………… top         one bit for each; older numbers count as seen,
 *     [word][word] … [word][word][    ]   and a newer one moves the window
 *
 * The words form a ring with one word more than the window needs, so that moving the window clears
 * whole words and shifts nothing. Not thread-safe: a session's lock guards its windows.
 */
#ifndef DHT_CORE_SEAL_SEAL_WINDOW_H
#define DHT_CORE_SEAL_SEAL_WINDOW_H

#include <stdint.h>

#include "core/seal/seal.h"

#define WINDOW_WORDS (SEAL_WINDOW / 64 + 1)

static_assert(SEAL_WINDOW % 64 == 0, "the window must be a whole number of words");

/* A window that is all zero is empty. */
struct window {
	struct window *next; /* the next window in the same chain of its session */
	uint16_t stream;
	uint64_t top; /* the greatest number seen */
	uint64_t bits[WINDOW_WORDS];
};

/* Marks a sequence number (from 1) as seen. Returns false if it was seen before, or is older than
 * the window. */
static inline bool window_take(struct window *w, uint64_t number)
{
	uint64_t word = number / 64, bit = UINT64_C(1) << number % 64;

	if (number == 0 || (number <= w->top && w->top - number >= SEAL_WINDOW))
		return false;
	if (number > w->top) {
		uint64_t fresh = word - w->top / 64;
		for (uint64_t i = 0; i < fresh && i < WINDOW_WORDS; i++)
			w->bits[(word - i) % WINDOW_WORDS] = 0;
		w->top = number;
	}
	bool seen = w->bits[word % WINDOW_WORDS] & bit;
	w->bits[word % WINDOW_WORDS] |= bit;
	return !seen;
}

#endif
