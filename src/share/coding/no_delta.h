/* SPDX-License-Identifier: BSD-2-Clause */
/* no_delta: explains to the user why files were not transferred as a delta, although this machine
 * has an old version of them. Pure. */
#ifndef DHT_SHARE_CODING_NO_DELTA_H
#define DHT_SHARE_CODING_NO_DELTA_H

#include "share/coding/choice.h"

#define NO_DELTA_MIN ((uint64_t)1 << 20) /* fewer bytes are not reported */

/* Zeros: there is nothing to say. */
struct no_delta {
	uint64_t bytes;
	enum choice_reason reason; /* the main one */
};

/* Sums up one file. bytes[r] is how many of its bytes came with the reason r. Returns zeros unless
 * most of the bytes, and at least NO_DELTA_MIN, came without a delta. */
struct no_delta no_delta_of(const uint64_t bytes[static CHOICE_REASONS]);

void no_delta_add(struct no_delta *sum, struct no_delta more);

/* Returns words that follow "because", or NULL if there is nothing to say. */
const char *no_delta_text(const struct no_delta *n);

#endif
