/* SPDX-License-Identifier: BSD-2-Clause */
/* no_delta: why files that have an old version have come without a delta, for the user. Pure. */
#ifndef DHT_SHARE_CODING_NO_DELTA_H
#define DHT_SHARE_CODING_NO_DELTA_H

#include "share/coding/choice.h"

#define NO_DELTA_MIN ((uint64_t)1 << 20) /* fewer bytes are not worth a word */

/* Zeros: there is nothing to say. */
struct no_delta {
	uint64_t bytes;
	enum choice_reason reason; /* the main one */
};

/* Judges one file by the bytes that have come for each reason. There is something to say if most
 * were no delta. */
struct no_delta no_delta_of(const uint64_t bytes[static CHOICE_REASONS]);

void no_delta_add(struct no_delta *sum, struct no_delta more);

/* Returns words that follow "because", or NULL if there is nothing to say. */
const char *no_delta_text(const struct no_delta *n);

#endif
